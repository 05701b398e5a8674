# shellcheck shell=bash disable=SC2154
# Installs Debian packages, or unpacks them without installing them.

# Ignores shell builtins such as kill, because Java can only start real programs.
has() { type -P "$1" >/dev/null; }

can_install() { [ "$(id -u)" = 0 ] && has apt-get; }

# Runs at most once. Errors are ignored, because the other apt sources still work if one is broken.
update_apt() {
  if [ -z "${apt_updated:-}" ] && can_install; then apt-get update -qq || true; fi
  apt_updated=1
}

has_candidate() {
  # Avoid a pipe: grep -q may exit before apt-cache has finished writing, which pipefail treats as a failure.
  [[ $(LC_ALL=C apt-cache policy "$1" 2>/dev/null) == *'Candidate: '[^\(]* ]]
}

# tools COMMAND:PACKAGE...: installs those that are missing.
tools() {
  local tool missing=()
  for tool in "$@"; do has "${tool%:*}" || missing+=("${tool#*:}"); done
  [ ${#missing[@]} -eq 0 ] || install_packages "${missing[@]}"
}

# Use this only for packages that start no daemon. It never removes a package or restarts a service.
install_packages() {
  can_install || die "these packages are missing: $*
Install them (sudo apt install $*), or on Debian run this command with sudo to install them automatically."
  say "dev: installing $*"
  update_apt
  DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install -y -qq --no-install-recommends --no-remove --no-upgrade "$@" >/dev/null \
    || die "apt-get could not install these packages without changing other packages: $*"
}

# extract DIRECTORY PACKAGE...: extracts the packages and their missing dependencies. This does not need root.
extract() {
  local directory=$1 plan package packages
  shift
  say "dev: unpacking $* into ${directory#"$root"/}"
  update_apt
  plan=$(apt-get install --simulate --no-install-recommends "$@") || die "apt-get cannot find an installable version of $*; run sudo apt-get update and try again"
  mapfile -t packages < <({ printf '%s\n' "$@" && sed -n 's/^Inst \([^ ]*\) (.*/\1/p' <<<"$plan"; } | sort -u)
  rm -rf "$directory" "$directory.new"
  mkdir -p "$directory.new"
  (cd "$directory.new" && apt-get download -qq -o APT::Sandbox::User="$(id -un)" "${packages[@]}") || die "apt-get could not download $*"
  for package in "$directory.new"/*.deb; do
    dpkg-deb -x "$package" "$directory.new" || die "could not unpack $package"
    rm "$package"
  done
  mv "$directory.new" "$directory"
}

# unpack PACKAGE PROGRAM...: makes the programs available in $lab_bin without installing the package, which would start
# a daemon or replace another package.
unpack() {
  local directory=$root/lab/target/tools/$1 name program libraries fonts=''
  [ -d "$directory" ] || extract "$directory" "$1"
  mkdir -p "$lab_bin"
  # The wrapper scripts use paths relative to their own location, so that the clone can be moved.
  libraries=$(cd "$directory" && find . -name 'lib*.so*' -printf '$top/%h\n' | sort -u | paste -sd:)
  [ ! -e "$directory/etc/fonts/fonts.conf" ] || fonts='FONTCONFIG_SYSROOT=$top '
  for name in "${@:2}"; do
    # Search usr/lib first, because a launcher in usr/bin would look for the installed program.
    for program in "$directory"/{usr/lib*/*,usr/sbin,usr/bin,sbin,bin}/"$name"; do
      [[ -f $program && -x $program ]] || continue
      rm -f "$lab_bin/$name"
      if [[ $(ldd "$program" 2>&1) == *'not found'* ]]; then
        printf '#!/bin/sh\ntop=${0%%/bin/*}/tools/%s\n%sLD_LIBRARY_PATH=%s exec "$top%s" "$@"\n' "$1" "$fonts" "$libraries" "${program#"$directory"}" >"$lab_bin/$name"
        chmod 755 "$lab_bin/$name"
      else
        ln -sr "$program" "$lab_bin/$name"
      fi
      break
    done
  done
  [ -x "$lab_bin/$2" ] || die "the package $1 does not contain $2"
}
