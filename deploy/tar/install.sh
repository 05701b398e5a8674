#!/bin/sh
# Installs or upgrades Holdfast from this directory, on a host with systemd. An existing configuration is kept.
# Usage: sudo ./install.sh [--remove]
set -eu
cd "$(dirname -- "$0")"
home=/usr/lib/holdfast
config=/etc/holdfast/holdfast.conf

die() {
  echo "install.sh: $*" >&2
  exit 1
}

other_files() {
  find usr -path "${home#/}" -prune -o ! -type d -print
}

usage='Usage: sudo ./install.sh [--remove]'
case $* in
  '' | --remove) ;;
  -h | --help) echo "$usage"; exit ;;
  *) echo "$usage" >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || die "this script must be run as root; use sudo"
command -v systemctl >/dev/null || die "this script requires systemd. To use another init system, copy usr/lib/holdfast from the archive with cp -a, and have it run bin/holdfast run -c FILE"
if dpkg-query --search "$home/bin/holdfast" >/dev/null 2>&1 || rpm --query holdfast >/dev/null 2>&1; then
  die "Holdfast is already installed as a package; use apt or dnf to upgrade or remove it"
fi
# Take a lock, because a concurrent run would delete this one's files. Only root can open the lock file, so that other
# users cannot block the installation.
umask 077
exec 9>/run/holdfast-install.lock
umask 022
flock -n 9 || die "another install.sh is already running"
if [ "${1:-}" = --remove ]; then
  [ -e "$home" ] || die "Holdfast is not installed"
  "$home/lib/setup" before-remove
  systemctl --quiet disable holdfast.service || true
  other_files | while read -r file; do rm -f "/$file"; done
  rm -rf "$home" /usr/share/holdfast /usr/share/doc/holdfast
  systemctl daemon-reload || true
  echo 'Removed Holdfast. The configuration in /etc/holdfast and the state in /var/lib/holdfast were kept.'
  exit 0
fi

if dpkg-query --search /etc/needrestart/conf.d/holdfast.conf >/dev/null 2>&1; then
  die "the holdfast package was removed but not purged, and purging it later would delete your configuration. Back up /etc/holdfast and /var/lib/holdfast, run apt purge holdfast, restore both directories, and try again"
fi

# Copy and test the new version first, so that a full disk or an outdated C library does not stop a running agent.
rm -rf "$home.new"
trap 'rm -rf "$home.new"' EXIT
cp -R --preserve=mode,timestamps ".$home" "$home.new"
# A restrictive umask may have made the files unreadable when the archive was unpacked.
chmod -R go+rX,go-w "$home.new"
[ ! -e /sys/fs/selinux/enforce ] || chcon -t java_exec_t "$home.new/runtime/bin/java" 2>/dev/null || true
"$home.new/bin/holdfast" version >/dev/null || die "this build does not run on this host; it requires a different CPU architecture or a newer C library"
other_files | while read -r file; do
  mkdir -p "/${file%/*}"
  cp -P --remove-destination "$file" "/$file"
  [ -L "$file" ] || chmod go+r,go-w "/$file"
done
[ -e "$config" ] || [ -L "$config" ] || install -D -m 644 etc/holdfast/holdfast.conf "$config"
# Finish even if the terminal goes away, because the handover ends any SSH session to the VIP.
trap '' HUP INT PIPE
step=after-install
[ ! -x "$home/lib/setup" ] || step=after-upgrade
rm -rf "$home"
mv "$home.new" "$home"
! command -v restorecon >/dev/null || restorecon -R "$home" 9>&-
[ "$step" = after-upgrade ] || systemctl --quiet enable holdfast.service
"$home/lib/setup" "$step"
