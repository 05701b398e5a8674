# shellcheck shell=bash disable=SC2154,SC2034
# Implements ./dev release-check, and is sourced by ./dev after soak.sh. Each part keeps its logs and its result in a
# directory of its own. A part that has a result never runs again, so a failure cannot be replaced with a luckier run.

# The order in which the parts run and are listed.
check_parts=(test simulation faults week attack release chaos chaos-29 chaos-machines swarm)
check_engine=trixie

release_check() {
  local parts=() part commit check_directory=$root/target/release-check
  while [ $# -gt 0 ]; do
    if [ "$1" = --directory ]; then
      require_value "$@" && check_directory=$(realpath -m "$2") && shift
    elif [[ " ${check_parts[*]} " == *" $1 "* ]]; then
      parts+=("$1")
    else
      usage_error "unknown release-check argument '$1'; expected --directory DIR, or any of: ${check_parts[*]}"
    fi
    shift
  done
  [ ${#parts[@]} -gt 0 ] || parts=("${check_parts[@]}")
  commit=$(git rev-parse --short=9 HEAD)
  check_directory+=/$commit
  if [[ " ${parts[*]} " == *' chaos-29 '* && ! -e $check_directory/chaos-29/result ]]; then
    [[ $("${DOCKERD_29:-false}" --version) == 'Docker version 29.'* ]] \
      || die "chaos-29 needs Docker 29. Set DOCKERD_29 to its dockerd, for example from Docker's static binaries"
  fi
  [ -z "${DOCKERD:-}" ] || die "unset DOCKERD, because each part chooses its own Docker Engine"
  require_clean_commit
  # Maven handles Ctrl-C and exits normally, so without this trap the shell would go on to record a failure.
  trap 'exit 130' INT
  setup lab
  for part in "${parts[@]}"; do
    [ -e "$check_directory/$part/result" ] || run_check_part "$part"
    print_check_table >"$check_directory/results.md"
  done
  cat "$check_directory/results.md"
  for part in "${parts[@]}"; do
    [ "$(head -n 1 "$check_directory/$part/result")" = Passed ] || return 1
  done
}

require_clean_commit() {
  [ -z "$(git status --porcelain)" ] || die "the release check tests one commit, so commit or remove your changes first"
  [ "$(git rev-parse --short=9 HEAD)" = "$commit" ] || die "HEAD has moved away from $commit during the release check"
}

# Writes the file "result", with the verdict on the first line and the figures on the second. If the part is interrupted
# or cannot be set up, there is no such file, and the next run tries again.
run_check_part() {
  local soak_logs=$check_directory/$1 soak_summary=() soak_failures=() verdict=Passed figures
  # The seeds follow from the commit, so they are new for each commit, and nobody can choose them.
  local seed=$((16#${commit:0:7} * 1000))
  mkdir -p "$soak_logs"
  require_clean_commit
  say "dev: checking $commit: $1; the logs are in ${soak_logs#"$root"/}"
  case $1 in
    test) check_test ;;
    simulation) check_simulation "$seed" ;;
    faults) soak_faults 0 "$check_engine" ;;
    week) soak_week "$check_engine" ;;
    attack) soak_attack 10 ;;
    release) soak_release "$check_engine" ;;
    chaos) check_chaos 15 "$seed" --engine "$check_engine" ;;
    chaos-29) DOCKERD=$DOCKERD_29 check_chaos 15 $((seed + 100)) --engine "$check_engine" ;;
    chaos-machines) check_chaos 10 $((seed + 200)) --machines ;;
    swarm) soak_swarm '' "$check_engine" "$soak_logs/swarm-matrix" ;;
  esac
  require_clean_commit
  soak_report >"$soak_logs/summary.txt" || verdict='**Failed**'
  printf -v figures '%s; ' "${soak_summary[@]#????????}"
  printf '%s\n%s\n' "$verdict" "${figures%; }" >"$soak_logs/result"
}

check_test() {
  local log=$soak_logs/test.log status=0
  CI=true ./dev test >"$log" 2>&1 || status=$?
  soak_note $status "$(count_tests), on Docker $(engine_version '')" "$log" "./dev test"
}

check_simulation() {
  local log=$soak_logs/simulation.log status=0 figures
  local arguments=(-pl swarm-heal -am test -Dtest="$swarm_simulations#keepsInvariantsInRandomScenarios"
    -Dsurefire.failIfNoSpecifiedTests=false -Dholdfast.simulation.seed="$1" -Dholdfast.simulation.schedules=1000)
  soak_maven -q "${arguments[@]}" -Djdk.virtualThreadScheduler.parallelism=1 >"$log" 2>&1 || status=$?
  figures=$(sed -n 's/^\(1000 scenarios\) in [0-9]* s\(, [0-9]* failed\).*/\1\2/p' "$log")
  [ -n "$figures" ] || status=1
  soak_note $status "${figures:-the run did not finish}, from seed $1" "$log" "./maven -Pe2e ${arguments[*]}"
}

# check_chaos EPISODES SEED CHAOS-OPTION...
# The chaos test skips the episodes that are already in its results file.
check_chaos() {
  local log=$soak_logs/chaos.log results=$soak_logs/episodes.tsv figures setups status=0
  touch "$results"
  ./dev soak chaos --episodes "$1" --seed "$2" --results "$results" --logs "$soak_logs/hosts" "${@:3}" >>"$log" 2>&1 || status=$?
  [ "$(wc -l <"$results")" -eq "$1" ] || die "the chaos test ended before its last episode; see ${log#"$root"/}"
  figures=$(awk -F '\t' '{ count[$2]++ } $3 ~ /^[0-9]/ { docker = $3 } END {
    printf "%d passed, %d ended in a known Docker fault, %d failed, on Docker %s", count["passed"], count["known-docker-fault"], count["failed"], docker }' "$results")
  ! cut -f 2 "$results" | grep -x failed >/dev/null || status=1
  setups=$(grep -c '^Could not create a cluster' "$log" || true)
  [ "$setups" -eq 0 ] || figures+=", after $setups failed attempts to create a cluster"
  soak_note $status "$figures, from seed $2" "$log" "./dev soak chaos --episodes $1 --seed $2 ${*:3}"
}

print_check_table() {
  local part result
  printf '| Part | Commit | Result | Figures |\n| --- | --- | --- | --- |\n'
  for part in "${check_parts[@]}"; do
    result=('Not run' '')
    [ ! -e "$check_directory/$part/result" ] || mapfile -t result <"$check_directory/$part/result"
    printf '| `%s` | %s | %s | %s |\n' "$part" "$commit" "${result[0]}" "${result[1]#"$part: "}"
  done
}
