# shellcheck shell=bash disable=SC2154
# Builds packages from the runtime image.

# image_for ARCH: sets $packed to the runtime image for that architecture, and builds the image if ARCH is not this
# machine's. Call it after build.
image_for() {
  local jdk=$root/target/debian/jdk-$1
  packed=$image
  [ "$1" != "$native" ] || return 0
  packed=$image-$1
  if [ -z "${JMODS:-}" ] && [ ! -d "$jdk" ]; then
    [ "$(id -u)" = 0 ] || die "unpacking Debian's Java for $1 requires root; use sudo, or set JMODS to a directory of jmods"
    tools mmdebstrap:mmdebstrap
    say "dev: unpacking Debian's Java for $1"
    deploy/common/unpack-debian "$1" "$jdk" "openjdk-$jdk_wanted-jdk-headless"
  fi
  make_image "$packed" "$1" "${JMODS:-$jdk/usr/lib/jvm/java-$jdk_wanted-openjdk-$1/jmods}"
}

# pack deb|rpm|tar DIRECTORY: packages the image that image_for selected.
pack() {
  tools readelf:binutils >&2
  SOURCE_DATE_EPOCH=$(source_date) "deploy/$1/build" "$packed" "$(project_version)" "$2"
}

# package [--arch ARCH]: implements ./dev deb and ./dev rpm.
package() {
  local arch
  case $* in
    '') arch=$native ;;
    '--arch amd64' | '--arch x86_64') arch=amd64 ;;
    '--arch arm64' | '--arch aarch64') arch=arm64 ;;
    *) usage_error "$command takes --arch amd64 or --arch arm64, not '$*'" ;;
  esac
  setup
  if [ "$command" = deb ]; then tools dpkg-deb:dpkg; else tools rpmbuild:rpm; fi
  build
  image_for "$arch"
  pack "$command" agent/target
}

release_tools() {
  tools dpkg-deb:dpkg rpmbuild:rpm createrepo_c:createrepo-c apt-ftparchive:apt-utils gpg:gnupg gpg-agent:gnupg mmdebstrap:mmdebstrap jq:jq
}
