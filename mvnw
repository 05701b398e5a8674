#!/bin/sh
# Runs Maven on a JDK 25. If Maven is not installed, it downloads a pinned version into ~/.m2/wrapper.
# Set MVNW_REPOURL to download it from a Maven repository instead of Apache's archive.
set -eu
version=3.9.16
sha256=80ffca22aed9e8b9713a232f3394fd81d7f20322df75efdb2b047dbd3e3a23bb

JAVA_HOME=$("$(dirname -- "$0")/.mvn/find-jdk")
export JAVA_HOME
if command -v mvn >/dev/null; then exec mvn "$@"; fi

name=apache-maven-$version
cache=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper

url=https://archive.apache.org/dist/maven/maven-3/$version/binaries/$name-bin.tar.gz
[ -z "${MVNW_REPOURL:-}" ] || url=$MVNW_REPOURL/org/apache/maven/apache-maven/$version/$name-bin.tar.gz
[ -d "$cache/$name" ] || "$(dirname -- "$0")/.mvn/download" "$url" "$sha256" "$cache/$name" || {
  echo "mvnw: install Maven, or set MVNW_REPOURL to a Maven repository." >&2
  exit 1
}
exec "$cache/$name/bin/mvn" "$@"
