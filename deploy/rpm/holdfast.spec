# The files are ready. Nothing may strip or repack them, because the start cache checks their sizes and times.
%global __os_install_post %{nil}
%global _build_id_links none
%global debug_package %{nil}
%global _buildhost holdfast
%global use_source_date_epoch_as_buildtime 1

Name: holdfast
Version: %{holdfast_version}
Release: 1
Summary: One IP address that always points to a healthy server
License: Apache-2.0
# The Java inside is private: its libraries satisfy no other package.
AutoReqProv: no
Requires: %{holdfast_requires}

%description
A small agent runs on every host. It speaks VRRP, works beside keepalived and
reads its configuration. It also heals a Docker Swarm that has lost its quorum.

%install
cp -a %{holdfast_root}/. %{buildroot}/

%pre
[ "$1" -gt 1 ] || exit 0
/usr/lib/holdfast/lib/setup before-upgrade || :
# rpm runs no script after a failed upgrade. So if rpm ends and the agent still waits for its start, systemd starts it.
ran=/run/holdfast.ran
[ ! -e $ran ] || systemd-run --quiet --collect --description='Start Holdfast again if its upgrade fails' /bin/sh -c \
  "while [ -e $ran ] && [ -d /proc/$PPID ]; do sleep 0.1; done; if [ -e $ran ]; then rm $ran; systemctl start holdfast.service; fi" || :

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
/usr/share/holdfast
/usr/lib/firewalld/services/holdfast.xml
/usr/share/bash-completion/completions/holdfast
%doc /usr/share/doc/holdfast
%doc /usr/share/man/man1/holdfast.1.gz
