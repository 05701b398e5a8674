# shellcheck shell=bash disable=SC2034,SC2154
# Unpacks the Docker Engines of other Debian releases for the soak tests.

require_release() {
  [[ ${2:-} == trixie || ${2:-} == sid ]] || usage_error "$1 takes trixie or sid, not '${2:-}'"
}

# select_engine [RELEASE]: sets $engine_root, which is empty for the installed engine.
select_engine() {
  engine_root=''
  [ -z "$1" ] || engine_root=$(engine_root "$1") || die "could not get the Docker Engine of $1; see the errors above"
}

# engine_version ROOT: prints the version of $DOCKERD, of the engine in that root directory, or of the installed one.
engine_version() {
  if [ -n "${DOCKERD:-}" ]; then "$DOCKERD" --version; else ${1:+chroot "$1"} dockerd --version; fi \
    | sed 's/^Docker version \([0-9.]*\).*/\1/'
}

# Prints the root directory of a Debian release with its Docker Engine, and unpacks it first if necessary.
engine_root() {
  local directory=$root/lab/target/engines/$1
  if [ ! -x "$directory/usr/sbin/dockerd" ]; then
    say "dev: unpacking the Docker engine of $1"
    unpack_debian "$1" "$directory" docker.io,iptables,ca-certificates || return 1
  fi
  printf '%s\n' "$directory"
}

# unpack_debian RELEASE DIRECTORY PACKAGE,... [DEBOOTSTRAP-OPTION...]
unpack_debian() {
  local release=$1 directory=$2 packages=$3 mirror
  tools debootstrap:debootstrap
  mirror=$(sed -n -e 's/^deb\( \[[^]]*\]\)\? *\(http[^ ]*debian\)\/* .*/\2/p' -e 's/^URIs: *\(http[^ ]*debian\)\/*.*/\1/p' \
    /etc/apt/sources.list /etc/apt/sources.list.d/* 2>/dev/null | head -n 1)
  rm -rf "$directory" "$directory.new"
  mkdir -p "$directory.new"
  # Use a separate mount namespace, because debootstrap may leave file systems mounted.
  if ! unshare --mount debootstrap --variant=minbase --include="$packages" "${@:4}" \
    "$release" "$directory.new" ${mirror:+"$mirror"} >"$soak_logs/debootstrap.$release.log" 2>&1; then
    tail -n 3 "$soak_logs/debootstrap.$release.log" >&2
    return 1
  fi
  mv "$directory.new" "$directory"
}
