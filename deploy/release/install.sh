#!/bin/sh
# Installs or upgrades Holdfast: curl -fsSL @URL@/install.sh | sh
# It uses apt or dnf if the host has one, and otherwise the .tar.gz. Every download is checked against the key below.
set -eu
url='@URL@'
version='@VERSION@'

key() {
  cat <<'KEY'
@KEY@
KEY
}

die() {
  echo "install.sh: $*" >&2
  exit 1
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

write() {
  cat >"$work/file"
  as_root install -D -m 644 "$work/file" "$1"
}

with_apt() {
  [ "$(dpkg --print-architecture)" = "$arch" ] || die "this host has a 32-bit userland, but Holdfast requires a 64-bit system"
  list=/etc/apt/sources.list.d/holdfast.list
  key | write /etc/apt/keyrings/holdfast.asc
  echo "deb [signed-by=/etc/apt/keyrings/holdfast.asc] $url apt/" | write "$list"
  # Update only this repository, so that an outage of another one cannot fail the installation.
  as_root apt-get update -qq --error-on=any -o Dir::Etc::SourceList="$list" -o Dir::Etc::SourceParts=- -o APT::Get::List-Cleanup=0
  as_root apt-get install -y -q -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold holdfast
}

with_dnf() {
  key | write /etc/pki/rpm-gpg/RPM-GPG-KEY-holdfast
  printf '[holdfast]\nname=Holdfast\nbaseurl=%s/rpm\ngpgcheck=1\nrepo_gpgcheck=1\nskip_if_unavailable=0\ngpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-holdfast\n' "$url" \
    | write /etc/yum.repos.d/holdfast.repo
  as_root dnf install -y --refresh --best holdfast
}

with_tar() {
  command -v gpgv >/dev/null || die "gpgv is required to verify the download; install GnuPG"
  command -v curl >/dev/null || die "curl is required to download Holdfast"
  name=holdfast-$version-linux-$arch
  cd "$work"
  curl -fsSL -O "$url/SHA256SUMS" -O "$url/SHA256SUMS.asc" -O "$url/$name.tar.gz"
  key | grep -v '^[-=]' | base64 -d >key.gpg
  gpgv --quiet --keyring ./key.gpg SHA256SUMS.asc SHA256SUMS || die "signature verification failed; nothing was installed"
  grep -qxF "$(sha256sum "$name.tar.gz")" SHA256SUMS || die "checksum verification failed; nothing was installed"
  # Like apt and dnf, skip a version that is already installed, to avoid restarting the agent.
  installed=/usr/lib/holdfast/lib/archive.sha256
  if [ "$(cat $installed 2>/dev/null)" = "$(sha256sum "$name.tar.gz")" ]; then
    echo "Holdfast $version is already installed."
    return
  fi
  tar -xzpf "$name.tar.gz"
  as_root sh "$name/install.sh"
  sha256sum "$name.tar.gz" | write $installed
}

# Nothing runs until the last line, so a truncated download of this script has no effect.
main() {
  usage="Usage: curl -fsSL $url/install.sh | sh"
  case $* in
    '') ;;
    -h | --help) echo "$usage"; exit ;;
    *) echo "$usage" >&2; exit 2 ;;
  esac
  case $(uname -sm) in
    'Linux x86_64') arch=amd64 ;;
    'Linux aarch64') arch=arm64 ;;
    *) die "Holdfast requires 64-bit Linux (x86_64 or aarch64), but this host runs $(uname -sm)" ;;
  esac
  [ "$(id -u)" = 0 ] || command -v sudo >/dev/null || die "run this script as root, or install sudo"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  if command -v apt-get >/dev/null; then
    with_apt
  elif command -v dnf >/dev/null; then
    with_dnf
  else
    with_tar
  fi
}

{ main "$@" </dev/null; }
