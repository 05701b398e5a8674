# shellcheck shell=bash disable=SC2154
# Implements ./dev soak simulation and ./dev soak keepalived.

# Spends half of the time on the VRRP simulations, and half on the self-healing simulations.
soak_simulation() {
  soak_schedules vrrp-core 'SimulationTest,SyncGroupSimulationTest' 100000 $(($1 * 30)) "$2"
  soak_schedules swarm-heal SwarmSimulationTest 2000 $(($1 * 30)) "$2"
}

# soak_schedules MODULE TESTS COUNT SECONDS SEED
# Runs random schedules with consecutive seeds until the time is up. The first round runs COUNT schedules, and later
# rounds are sized to take up to three minutes.
soak_schedules() {
  local module=$1 tests=$2 count=$3 end=$((SECONDS + $4)) first=$5 seed=$5 started took left log status bad
  say "dev: simulating $module, starting with seed $seed"
  while [ $SECONDS -lt $end ]; do
    log=$soak_logs/simulation.$module.$seed.log
    status=0
    started=$SECONDS
    soak_maven -q -pl "$module" -am test -Dtest="$tests" -Dsurefire.failIfNoSpecifiedTests=false -Dholdfast.simulation.seed="$seed" \
      -Dholdfast.simulation.schedules="$count" -Djunit.jupiter.execution.parallel.enabled=true -Djdk.virtualThreadScheduler.parallelism=1 \
      >"$log" 2>&1 || status=$?
    if [ $status -ne 0 ]; then
      bad=$(grep -o -m 1 'seed [0-9]\+' "$log" | cut -d' ' -f2 || true)
      soak_note $status "simulation of $module: seed ${bad:-unknown, from $seed on}" "$log" \
        "./maven -Pe2e -pl $module -am test -Dtest='$tests' -Dsurefire.failIfNoSpecifiedTests=false -Dholdfast.simulation.seed=${bad:-$seed} -Dholdfast.simulation.schedules=$([ -n "$bad" ] && echo 1 || echo "$count")"
      return
    fi
    seed=$((seed + count))
    took=$((SECONDS - started + 1))
    left=$((end - SECONDS))
    [ $left -lt 180 ] || left=180
    [ $left -gt 0 ] && count=$((count * left / took + 100))
  done
  soak_note 0 "simulation of $module: $((seed - first)) schedules, seeds $first to $((seed - 1))"
}
