# shellcheck shell=bash disable=SC2154
# Runs Maven, builds the runtime image, and starts the lab's programs.

# Maven must not rebuild the runtime image (-Dexec.skip), because tests may be running it. Only make_image does that.
maven_options=(--batch-mode --no-transfer-progress -Pe2e -Dexec.skip)

maven() {
  ./maven "${maven_options[@]}" "$@"
}

# build [MODULE]: builds the runtime image, and also MODULE if one is given.
build() {
  # An earlier build may have left JARs of other versions.
  rm -rf lab/target/lib
  maven -q -Dmaven.test.skip package -pl "agent${1:+,$1}" -am
  make_image
}

# make_image [DIRECTORY ARCH JMODS]
# shellcheck disable=SC2120
make_image() {
  rm -rf "${1:-$image}"
  SOURCE_DATE_EPOCH=$(source_date) agent/src/image/build "${@:-$image}"
}

project_version() {
  sed -n '0,/^  <version>/s/^  <version>\(.*\)<\/version>/\1/p' pom.xml
}

# Prints the timestamp for all build output: SOURCE_DATE_EPOCH, or else the one in pom.xml.
source_date() {
  printf '%s\n' "${SOURCE_DATE_EPOCH:-$(date -d "$(sed -n 's/.*<project.build.outputTimestamp>\(.*\)<.*/\1/p' pom.xml)" +%s)}"
}

# lab_main [JAVA-OPTION...] CLASS [ARGUMENT...]
lab_main() {
  "$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED -XX:+UseSerialGC -Dholdfast.home="$root/$image" \
    -Dholdfast.shop="$root/lab/target/shop" -cp "lab/target/classes:lab/target/lib/*" "$@"
}
