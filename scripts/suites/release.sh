# shellcheck shell=bash disable=SC2154
# Implements ./dev soak release.

# Builds a release, signs it with a temporary key, and verifies it. Prints the size of the largest package.
check_release() {
  local keys version arch file largest
  keys=$(mktemp -d)
  version=$(project_version)
  export GNUPGHOME=$keys
  # shellcheck disable=SC2064
  trap "gpgconf --kill gpg-agent; rm -r $keys" EXIT
  gpg --batch --passphrase '' --quick-generate-key test rsa2048 sign never && ./dev release \
    && deploy/release/sign target/release "$version" http://localhost test && cd target/release \
    && gpg --verify SHA256SUMS.asc && sha256sum --check --quiet SHA256SUMS || return
  for arch in amd64 arm64; do
    grep -qx "Architecture: $arch" apt/Packages || die "the apt repository has no package for $arch"
  done
  for file in compose.yaml rpm/*.{x86_64,aarch64}.rpm ./*-{amd64,arm64}.{tar.gz,cdx.json}; do [ -s "$file" ] || die "$file is missing"; done
  largest=$(stat -c %s apt/*.deb rpm/*.rpm | sort -n | tail -n 1)
  echo "the largest package has $((largest / 1000000)) MB"
}

soak_release() {
  local log=$soak_logs/release.log status=0 engine_root
  select_engine "$1"
  release_tools
  tools debootstrap:debootstrap ansible-playbook:ansible-core
  say "dev: building a complete release with a test key"
  (check_release) >"$log" 2>&1 || status=$?
  soak_note $status "complete release: $(tail -n 1 "$log")" "$log" "./dev soak release"
  [ $status -eq 0 ] || return 0
  build_earlier_release 1.0.0-rc.1 116c3327 >>"$log" 2>&1
  build_earlier_release 0.9.0 5b6422dee >>"$log" 2>&1
  remove_reports
  soak_maven test -pl lab -am -Dgroups=release "$soak_parallelism" -Dholdfast.tests.left-out=fuzz \
    -Dholdfast.engine.root="$engine_root" >>"$log" 2>&1 || status=$?
  [[ $(count_tests) != 0\ passed* ]] || status=1
  soak_note $status "installations: $(count_tests)" "$log" "./dev soak release${1:+ --engine $1}"
}

# build_earlier_release VERSION COMMIT: builds the package from which UpgradeTest upgrades.
build_earlier_release() {
  local deb=$root/lab/target/releases/$1.deb source
  [ ! -e "$deb" ] || return 0
  source=$(mktemp -d)
  git archive "$2" | tar -x -C "$source"
  XZ_LEVEL=0 "$source/dev" deb
  install -D -m 644 "$source"/agent/target/holdfast_*.deb "$deb"
  rm -r "$source"
}
