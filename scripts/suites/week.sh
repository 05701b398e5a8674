# shellcheck shell=bash disable=SC2154
# Implements ./dev soak week.

soak_week() {
  local log=$soak_logs/week.log status=0 engine_root
  select_engine "$1"
  unpack_shop
  say "dev: building Holdfast"
  build
  say "dev: simulating a week, which takes about 15 minutes; the log is ${log#"$root"/}"
  remove_reports
  soak_maven test -pl lab -am -Dtest=WeekSoakTest -Dsurefire.failIfNoSpecifiedTests=false -Dholdfast.tests.left-out=fuzz \
    -Dholdfast.engine.root="$engine_root" >"$log" 2>&1 || status=$?
  grep '^week: ' "$log" || status=1
  soak_note $status "week: $(count_tests), on Docker $(engine_version "$engine_root")" "$log" "./dev soak week${1:+ --engine $1}"
}
