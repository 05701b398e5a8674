#!/bin/sh
# Installs or upgrades Holdfast from this folder, on a host with systemd. The configuration stays as it is.
# usage: sudo ./install.sh [--remove]
set -eu
cd "$(dirname -- "$0")"
home=/usr/lib/holdfast
umask 022

die() {
  echo "install.sh: $*" >&2
  exit 1
}

other_files() {
  find usr -path "${home#/}" -prune -o ! -type d -print
}

[ "$(id -u)" = 0 ] || die "run it with sudo"
command -v systemctl >/dev/null || die "this host has no systemd. Copy usr/lib/holdfast from the .tar.gz with cp -a, and let your init system run bin/holdfast run -c FILE"
if dpkg-query --search "$home/bin/holdfast" >/dev/null 2>&1 || rpm --query holdfast >/dev/null 2>&1; then
  die "Holdfast is installed as a package here; use apt or dnf"
fi
case ${1:-} in
  '') ;;
  --remove)
    [ -e "$home" ] || die "Holdfast is not installed"
    "$home/lib/setup" before-remove
    systemctl --quiet disable holdfast.service || true
    other_files | while read -r file; do rm -f "/$file"; done
    rm -rf "$home" /usr/share/doc/holdfast
    systemctl daemon-reload || true
    echo 'Holdfast is removed. /etc/holdfast and /var/lib/holdfast are still there.'
    exit 0
    ;;
  *) die "the only option is --remove" ;;
esac

if dpkg-query --search /etc/needrestart/conf.d/holdfast.conf >/dev/null 2>&1; then
  die "a purge of the removed package would delete the configuration. Save /etc/holdfast and /var/lib/holdfast, run apt purge holdfast, and put them back"
fi

# Copy and try it first: a full disk or a C library that is too old must not stop a running agent.
rm -rf "$home.new"
trap 'rm -rf "$home.new"' EXIT
cp -R --preserve=mode,timestamps ".$home" "$home.new"
"$home.new/bin/holdfast" version >/dev/null || die "this build does not run here: it needs another processor or a newer C library"
other_files | while read -r file; do
  mkdir -p "/${file%/*}"
  cp -P --remove-destination "$file" "/$file"
done
[ -e /etc/holdfast/holdfast.conf ] || install -D -m 644 etc/holdfast/holdfast.conf /etc/holdfast/holdfast.conf
# Finish whatever happens to the terminal: the hand-over ends an SSH session to the virtual address.
trap '' HUP INT PIPE
step=after-install
if [ -x "$home/lib/setup" ]; then
  step=after-upgrade
  systemctl daemon-reload || true
  "$home/lib/setup" before-upgrade
fi
rm -rf "$home"
mv "$home.new" "$home"
! command -v restorecon >/dev/null || restorecon -R "$home"
[ "$step" = after-upgrade ] || systemctl --quiet enable holdfast.service
"$home/lib/setup" "$step"
