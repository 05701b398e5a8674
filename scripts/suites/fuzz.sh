# shellcheck shell=bash disable=SC2154
# Implements ./dev soak fuzz.

# Prints "MODULE CLASS METHOD" for every fuzz test.
fuzz_targets() {
  local file class
  grep -rl '@FuzzTest' --include='*FuzzTest.java' -- */src/test/java | sort | while read -r file; do
    class=${file#*/src/test/java/}
    class=${class%.java}
    awk -v module="${file%%/*}" -v class="${class//\//.}" '
      /^ *@FuzzTest/ { wanted = 1; next }
      wanted && match($0, /void [A-Za-z0-9_]+\(/) { print module, class, substr($0, RSTART + 5, RLENGTH - 6); wanted = 0 }' "$file"
  done
}

soak_fuzz() {
  local targets seconds target module class method corpus log status runs
  mapfile -t targets < <(fuzz_targets)
  [ ${#targets[@]} -gt 0 ] || die "no fuzz tests were found"
  seconds=$(($1 * 60 / ${#targets[@]}))
  say "dev: fuzzing ${#targets[@]} targets, $seconds s each"
  for target in "${targets[@]}"; do
    read -r module class method <<<"$target"
    # Jazzer saves failing inputs here, and every later test run replays them.
    corpus=$module/src/test/resources/${class//.//}Inputs/$method
    mkdir -p "$corpus"
    log=$soak_logs/${class##*.}.$method.log
    status=0
    JAZZER_FUZZ=1 soak_maven -q -pl "$module" -am test -Dtest="$class#$method" -Dsurefire.failIfNoSpecifiedTests=false \
      -Djazzer.hooks=true -Djazzer.max_duration="${seconds}s" -Djunit.jupiter.execution.timeout.mode=disabled \
      >"$log" 2>&1 || status=$?
    runs=$(sed -n 's/^Done \([0-9]*\) runs.*/\1/p' "$log")
    soak_note "$status" "fuzz ${class##*.}.$method: ${runs:-no} inputs" "$log" \
      "./maven -Pe2e -pl $module -am test -Dtest='$class#$method' -Dsurefire.failIfNoSpecifiedTests=false -Djazzer.hooks=true" \
      "$(sed -n 's/.*Test unit written to //p' "$log")"
    find "$module/src/test/resources" -type d -empty -delete
  done
}
