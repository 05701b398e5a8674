# shellcheck shell=bash disable=SC2034,SC2154
# Loads the soak suites. Each suite adds its result to the summary, and for a failure, also the command that
# reproduces it.

soak_logs=$root/target/soak
# Each Swarm needs a core of its own. With less, Docker misses its own heartbeats, and the tests measure the machine.
soak_parallelism=-Djunit.jupiter.execution.parallel.config.fixed.parallelism=$(nproc)
soak_summary=()
soak_failures=()

# Builds one module at a time, because soak tests measure timing. Test output goes to the log, from which the summary is
# extracted.
soak_maven() {
  maven --threads 1 -Dmaven.test.redirectTestOutputToFile=false "$@"
}

# soak_note STATUS DESCRIPTION [LOG COMMAND [FILE]]
# Records a result for the summary. COMMAND reproduces a failure, and FILE is the input that caused it.
soak_note() {
  if [ "$1" -eq 0 ]; then
    soak_summary+=("ok      $2")
    say "dev: ok, $2"
    return
  fi
  soak_summary+=("FAILED  $2")
  soak_failures+=("$2
  log:    ${3#"$root"/}
  input:  ${5:-none}
  repeat: $4
$(grep -vE '^INFO|ERROR\] (See|To see|Re-run|For more|Failed to execute|->|\[Help|$)' "$3" \
    | grep -m 12 -E '^(==|Caused by|java\.|dev\.)|AssertionError|seed|ERROR\] ' | cut -c1-200 | sed 's/^/  | /' || true)")
  say "dev: FAILED, $2"
}

soak_report() {
  printf '\nsoak summary\n'
  printf '  %s\n' "${soak_summary[@]}"
  [ ${#soak_failures[@]} -gt 0 ] || return 0
  printf '\n%s\n' "${soak_failures[@]}"
  return 1
}

. scripts/lib/packaging.sh
. scripts/lib/reports.sh
. scripts/lib/engines.sh
. scripts/suites/arm64.sh
. scripts/suites/attack.sh
. scripts/suites/chaos.sh
. scripts/suites/faults.sh
. scripts/suites/fuzz.sh
. scripts/suites/release.sh
. scripts/suites/simulation.sh
. scripts/suites/swarm.sh
. scripts/suites/week.sh
