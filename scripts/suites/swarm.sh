# shellcheck shell=bash disable=SC2154
# Implements ./dev soak swarm.

# Failed tests are retried once no postponed tests are left.
soak_swarm_with_retries() {
  local table=$root/lab/target/swarm-matrix${2:+-$2}
  [ ! -e "$table.progress" ] || grep -q '^postponed ' "$table.progress" || sed -i '/^failed /d' "$table.progress"
  soak_swarm "$1" "$2" "$table"
}

# soak_swarm MINUTES ENGINE TABLE: writes TABLE.md and TABLE.json, and resumes where the previous run stopped.
soak_swarm() {
  local minutes=$1 engine=$2 table=$3 engine_root log=$soak_logs/swarm.log status=0
  local progress=$table.progress result counts=''
  select_engine "$engine"
  unpack_shop
  say "dev: building Holdfast"
  build
  [ -e "$progress" ] || rm -f "$table.json" "$table.md"
  touch "$progress"
  sed -i '/^postponed /d' "$progress"
  say "dev: results are written to ${table#"$root"/}.md; to start over, remove ${progress#"$root"/}"
  soak_maven test -pl lab -am -Dgroups=swarm-matrix "$soak_parallelism" -Dholdfast.tests.left-out=fuzz \
    -Dholdfast.swarm.matrix="$table" -Dholdfast.engine.root="$engine_root" \
    ${minutes:+"-Dholdfast.swarm.deadline=$(($(date +%s) + minutes * 60))"} >"$log" 2>&1 || status=$?
  for result in passed failed skipped postponed; do counts+=", $(grep -c "^$result " "$progress" || true) $result"; done
  if [ ! -s "$progress" ] || grep -q '^failed ' "$progress"; then status=1; fi
  soak_note $status "swarm:${counts#,}, on Docker $(engine_version "$engine_root")" "$log" "./dev soak swarm${engine:+ --engine $engine}"
}
