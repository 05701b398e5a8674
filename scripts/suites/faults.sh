# shellcheck shell=bash disable=SC2154
# Implements ./dev soak faults.

# soak_faults MINUTES ENGINE
soak_faults() {
  local end=$((SECONDS + $1 * 60)) rounds=0 ran log status engine_root groups='soak & !swarm-matrix & !week & !release'
  select_engine "$2"
  release_tools
  tools debootstrap:debootstrap
  setup_browser
  unpack_shop
  deploy/common/unpack-debian "$native" "$root/target/debian/ntfy" ntfy
  say "dev: building Holdfast"
  build
  while [ $rounds -eq 0 ] || [ $SECONDS -lt $end ]; do
    rounds=$((rounds + 1))
    say "dev: faults, round $rounds"
    log=$soak_logs/faults.$rounds.log
    status=0
    remove_reports
    soak_maven test -Dmaven.test.failure.ignore -Dgroups="$groups" "$soak_parallelism" -Dholdfast.tests.left-out=fuzz \
      -Dholdfast.engine.root="$engine_root" >"$log" 2>&1 || status=$?
    ran="$(count_tests), on Docker $(engine_version "$engine_root")"
    # Maven ignores failed tests here, because it would otherwise skip the remaining modules.
    [[ $ran =~ ^[1-9][0-9]*\ passed,\ 0\ failed ]] || status=1
    if [ $status -ne 0 ]; then
      soak_note $status "faults: $ran, in round $rounds" "$log" "./dev soak faults${2:+ --engine $2}"
      return
    fi
  done
  soak_note 0 "faults: $ran, in $([ $rounds -eq 1 ] && echo 'one round' || echo "each of $rounds rounds")"
}
