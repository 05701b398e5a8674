#!/bin/sh
# Runs Maven on a JDK 25. If Maven is not installed, it downloads a pinned version into ~/.m2/wrapper.
# MVNW_REPOURL names a Maven repository to download it from, in place of Apache's archive.
set -eu
version=3.9.16
sha256=80ffca22aed9e8b9713a232f3394fd81d7f20322df75efdb2b047dbd3e3a23bb

JAVA_HOME=$("$(dirname -- "$0")/.mvn/find-jdk")
export JAVA_HOME
if command -v mvn >/dev/null; then exec mvn "$@"; fi

name=apache-maven-$version
cache=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper

download() (
  url=https://archive.apache.org/dist/maven/maven-3/$version/binaries/$name-bin.tar.gz
  [ -z "${MVNW_REPOURL:-}" ] || url=$MVNW_REPOURL/org/apache/maven/apache-maven/$version/$name-bin.tar.gz
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/download.XXXXXX")
  trap 'rm -rf -- "$work"' EXIT
  echo "mvnw: downloading Maven $version" >&2
  if ! { curl -fsSL -o "$work/archive" "$url" || wget -q -O "$work/archive" "$url"; }; then
    echo "mvnw: the download with curl or wget failed. Install Maven, or set MVNW_REPOURL to a Maven repository." >&2
    exit 1
  fi
  echo "$sha256  $work/archive" | sha256sum -c >/dev/null
  tar -xzf "$work/archive" -C "$work"
  mv "$work/$name" "$cache/"
)

[ -d "$cache/$name" ] || download
exec "$cache/$name/bin/mvn" "$@"
