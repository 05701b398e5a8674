# shellcheck shell=bash disable=SC2154
# Implements ./dev soak attack.

# Each attack gets a twelfth of the time, because there are twelve, including the one that combines all others.
soak_attack() {
  local seconds=$(($1 * 5)) log=$soak_logs/attack.log table=$root/lab/target/attack.md status=0 ran
  tools cyclictest:rt-tests
  say "dev: building Holdfast"
  build
  say "dev: running each attack for $seconds s; results are written to ${table#"$root"/}"
  remove_reports
  mkdir -p lab/target
  printf '| %s | %s | %s | %s | %s | %s | %s | %s |\n| --- | --: | --: | --: | --: | --: | --: | --: |\n' \
    attack 'longest gap between advertisements' 'the same without stalls of the machine' memory CPU 'slowest `/healthz`' 'log lines' 'time until a peer reconnects' >"$table"
  # Run the attacks sequentially, because they measure timing.
  soak_maven test -pl lab -am -Dgroups=attack -Dholdfast.tests.left-out=fuzz \
    -Djunit.jupiter.execution.parallel.enabled=false -Dholdfast.attack.seconds=$seconds -Dholdfast.attack.table="$table" >"$log" 2>&1 || status=$?
  ran=$(count_tests)
  [[ $ran != 0\ passed,\ 0\ failed,* ]] || { status=1; ran="no test ran; is any tagged attack?"; }
  cat "$table"
  soak_note $status "attack: $ran" "$log" \
    "./maven -Pe2e test -pl lab -am -Dgroups=attack -Dholdfast.tests.left-out=fuzz -Dholdfast.attack.seconds=$seconds"
}
