# The files are prebuilt. Do not strip or repack them, because the AOT cache checks their sizes and timestamps.
%global __os_install_post %{nil}
%global _build_id_links none
%global debug_package %{nil}
%global _buildhost holdfast
%global use_source_date_epoch_as_buildtime 1

Name: holdfast
Version: %{holdfast_version}
Release: 1
Summary: High-availability agent for Docker Swarm
License: Apache-2.0
# The bundled Java runtime is private, so its libraries must not satisfy the dependencies of other packages.
AutoReqProv: no
Requires: %{holdfast_requires}
Requires: iproute

%description
Holdfast runs on every host of a Docker Swarm. It uses VRRP to keep a virtual
IP on one healthy host, and recovers the Swarm when it loses its quorum.

Holdfast can import a keepalived configuration and take part in the same
election as keepalived, so hosts can be migrated one at a time. Virtual IP
failover also works without Docker.

%install
cp -a %{holdfast_root}/. %{buildroot}/

%post
if [ "$1" -eq 1 ]; then
  systemctl --quiet enable holdfast.service || :
  /usr/lib/holdfast/lib/setup after-install || :
else
  /usr/lib/holdfast/lib/setup after-upgrade || :
fi

%preun
if [ "$1" -eq 0 ]; then
  /usr/lib/holdfast/lib/setup before-remove || :
  systemctl --quiet disable holdfast.service || :
fi

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%files
%defattr(-,root,root,-)
%dir /etc/holdfast
%config(noreplace) /etc/holdfast/holdfast.conf
/usr/bin/holdfast
/usr/lib/holdfast
/usr/lib/systemd/system/holdfast.service
/usr/lib/systemd/system/holdfast-quarantine.service
/usr/lib/systemd/system/holdfast-shutdown.target
/usr/lib/systemd/system/multi-user.target.wants/holdfast-quarantine.service
/usr/lib/systemd/system/docker.service.wants
/usr/share/holdfast
/usr/share/bash-completion/completions/holdfast
%doc /usr/share/doc/holdfast
%doc /usr/share/man/man1/holdfast.1.gz
