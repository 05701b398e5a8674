# shellcheck shell=bash disable=SC2154
# Implements ./dev soak, and is sourced by ./dev. Each suite adds its result to the summary, and for a failure, also the
# command that reproduces it.

soak_logs=$root/target/soak
swarm_simulations=SwarmSimulationTest
# Two cores are enough for four Swarms at a time.
soak_parallelism=-Djunit.jupiter.execution.parallel.config.fixed.parallelism=4
soak_summary=()
soak_failures=()

soak() {
  if [ "${1:-}" = chaos ]; then
    soak_chaos "${@:2}"
    return
  fi
  local part=vrrp minutes='' engine='' seed=$((RANDOM * 32768 * 32768 + RANDOM * 32768 + RANDOM))
  while [ $# -gt 0 ]; do
    case $1 in
      vrrp | fuzz | simulation | faults | keepalived | attack | swarm | week | arm64 | release) part=$1 ;;
      --minutes) require_positive "$@" && minutes=$2 && shift ;;
      --seed) require_positive "$@" && seed=$2 && shift ;;
      --engine) require_release "$@" && engine=$2 && shift ;;
      *) usage_error "unknown soak argument '$1'; expected vrrp, fuzz, simulation, faults, keepalived, attack, swarm, chaos, week, arm64, release, --minutes N, --seed N or --engine RELEASE" ;;
    esac
    shift
  done
  [[ -z $engine || $part =~ ^(faults|swarm|week|release)$ ]] || usage_error "--engine applies only to soak faults, swarm, chaos, week and release"
  case $part in
    vrrp | faults | keepalived | attack | swarm | week | arm64 | release)
      setup lab
      ;;
    *) setup ;;
  esac
  [ "$part" = swarm ] || minutes=${minutes:-10}
  rm -rf "$soak_logs"
  mkdir -p "$soak_logs"
  case $part in vrrp | fuzz) soak_fuzz "$minutes" ;; esac
  case $part in vrrp | simulation) soak_simulation "$minutes" "$seed" ;; esac
  case $part in vrrp | faults) soak_faults "$minutes" "$engine" ;; esac
  case $part in keepalived) soak_schedules lab KeepalivedConfTest 200 $((minutes * 60)) "$seed" ;; esac
  case $part in attack) soak_attack "$minutes" ;; esac
  case $part in swarm) soak_swarm_with_retries "$minutes" "$engine" ;; esac
  case $part in week) soak_week "$engine" ;; esac
  case $part in arm64) soak_arm64 ;; esac
  case $part in release) soak_release "$engine" ;; esac
  soak_report
}

# Builds one module at a time, because soak tests measure timing. Test output goes to the log, from which the summary is
# extracted.
soak_maven() {
  maven --threads 1 -Dmaven.test.redirectTestOutputToFile=false "$@"
}

require_positive() {
  [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || usage_error "$1 takes a positive integer, not '${2:-}'"
}

require_release() {
  [[ ${2:-} == trixie || ${2:-} == sid ]] || usage_error "$1 takes trixie or sid, not '${2:-}'"
}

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

# Spends half of the time on the VRRP simulations, and half on the self-healing simulations.
soak_simulation() {
  soak_schedules vrrp-core 'SimulationTest,SyncGroupSimulationTest' 100000 $(($1 * 30)) "$2"
  soak_schedules swarm-heal "$swarm_simulations" 2000 $(($1 * 30)) "$2"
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
    find . -path '*/target/surefire-reports' -prune -exec rm -rf {} +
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

# Each attack gets a twelfth of the time, because there are twelve, including the one that combines all others.
soak_attack() {
  local seconds=$(($1 * 5)) log=$soak_logs/attack.log table=$root/lab/target/attack.md status=0 ran
  say "dev: building Holdfast"
  build
  say "dev: running each attack for $seconds s; results are written to ${table#"$root"/}"
  find . -path '*/target/surefire-reports' -prune -exec rm -rf {} +
  mkdir -p lab/target
  printf '| %s | %s | %s | %s | %s | %s | %s |\n| --- | --: | --: | --: | --: | --: | --: |\n' \
    attack 'longest gap between advertisements' memory CPU 'slowest `/healthz`' 'log lines' 'time until a peer reconnects' >"$table"
  # Run the attacks sequentially, because they measure timing.
  soak_maven test -pl lab -am -Dgroups=attack -Dholdfast.tests.left-out=fuzz \
    -Djunit.jupiter.execution.parallel.enabled=false -Dholdfast.attack.seconds=$seconds -Dholdfast.attack.table="$table" >"$log" 2>&1 || status=$?
  ran=$(count_tests)
  [[ $ran != 0\ passed,\ 0\ failed,* ]] || { status=1; ran="no test ran; is any tagged attack?"; }
  cat "$table"
  soak_note $status "attack: $ran" "$log" \
    "./maven -Pe2e test -pl lab -am -Dgroups=attack -Dholdfast.tests.left-out=fuzz -Dholdfast.attack.seconds=$seconds"
}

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
  for result in passed failed postponed; do counts+=", $(grep -c "^$result " "$progress" || true) $result"; done
  if [ ! -s "$progress" ] || grep -q '^failed ' "$progress"; then status=1; fi
  soak_note $status "swarm:${counts#,}, on Docker $(engine_version "$engine_root")" "$log" "./dev soak swarm${engine:+ --engine $engine}"
}

soak_week() {
  local log=$soak_logs/week.log status=0 engine_root
  select_engine "$1"
  unpack_shop
  say "dev: building Holdfast"
  build
  say "dev: simulating a week, which takes about 15 minutes; the log is ${log#"$root"/}"
  find . -path '*/target/surefire-reports' -prune -exec rm -rf {} +
  soak_maven test -pl lab -am -Dtest=WeekSoakTest -Dsurefire.failIfNoSpecifiedTests=false -Dholdfast.tests.left-out=fuzz \
    -Dholdfast.engine.root="$engine_root" >"$log" 2>&1 || status=$?
  grep '^week: ' "$log" || status=1
  soak_note $status "week: $(count_tests), on Docker $(engine_version "$engine_root")" "$log" "./dev soak week${1:+ --engine $1}"
}

# The chaos test has its own options and summary. It checks the recipes itself, because only the built lab can parse
# them.
soak_chaos() {
  local engine='' engine_root='' machines='' tool=holdfast options=()
  while [ $# -gt 0 ]; do
    [[ $1 != --*=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
    case $1 in
      --engine) require_release "$@" && engine=$2 && shift ;;
      --episodes | --seed) require_positive "$@" && options+=("$1" "$2") && shift ;;
      --logs | --results) require_value "$@" && options+=("$1" "$2") && shift ;;
      --with) require_value "$@" && tool=$2 && options+=("$1" "$2") && shift ;;
      --machines) machines=$root/lab/target/engines/machines && options+=("$1") ;;
      --back-to-back | --tidy | --unpinned | --hold | [!-]*) options+=("$1") ;;
      *) usage_error "unknown chaos option '$1'; ./dev soak --help lists the options" ;;
    esac
    shift
  done
  [[ $tool == holdfast || $tool == keepalived ]] || usage_error "--with takes holdfast or keepalived, not '$tool'"
  if [ -n "$machines" ]; then
    [ "$tool" = holdfast ] || usage_error "--machines only works with --with holdfast"
    [ "$native" = amd64 ] || die "--machines needs an x86-64 CPU, because user-mode Linux runs on no other"
    [ -z "${DOCKERD:-}" ] || die "--machines runs Debian's Docker package. Unset DOCKERD, and choose a release with --engine"
  fi
  setup lab
  unpack_shop
  mkdir -p "$soak_logs"
  if [ -n "$machines" ]; then
    tools socat:socat patchelf:patchelf mmdebstrap:mmdebstrap
    mkdir -p "$machines"
    machine_kernel "$machines"
    machine_disk "$machines" "${engine:-trixie}"
  else
    select_engine "$engine"
  fi
  say "dev: building Holdfast"
  build lab
  if [ -n "$machines" ]; then
    image_for "$native"
    mv "$(XZ_LEVEL=0 pack deb "$machines")" "$machines/holdfast.deb"
  fi
  lab_main -Dholdfast.engine.root="$engine_root" -Dholdfast.machines="$machines" dev.holdfast.lab.chaos.ChaosSoak "${options[@]}"
}

# machine_kernel DIRECTORY: writes DIRECTORY/linux, after preparing DIRECTORY/kernel if it does not exist.
# The kernel is Debian sid's, because older versions of user-mode Linux lack the seccomp mode that makes it fast enough.
machine_kernel() {
  local kernel=$1/kernel work=$1/kernel.work log=$soak_logs/kernel.log
  if [ ! -d "$kernel" ]; then
    tools gcc:gcc make:make flex:flex bison:bison bc:bc xz:xz-utils
    [ -e /usr/include/stdio.h ] || install_packages libc6-dev
    say "dev: preparing user-mode Linux, which takes a few minutes; the log is ${log#"$root"/}"
    unpack_debian sid "$work" user-mode-linux,linux-source --download-only || die "could not download user-mode Linux"
    lab/src/main/machine/prepare-kernel "$work/var/cache/apt/archives" "$work/build" "$work/output" >"$log" 2>&1 \
      || die "could not prepare user-mode Linux: $(tail -n 5 "$log")"
    mv "$work/output" "$kernel"
    rm -rf "$work"
  fi
  # Use sid's C library, because the kernel binary may need a newer one than this machine has.
  patchelf --set-interpreter "$kernel/lib/ld-linux-x86-64.so.2" --set-rpath "$kernel/lib" --output "$1/linux" "$kernel/linux"
}

# machine_disk DIRECTORY RELEASE: writes DIRECTORY/disk, with that release of Debian, systemd and Docker.
machine_disk() {
  local system=$1/$2
  if [ ! -d "$system" ]; then
    say "dev: unpacking Debian $2 for the virtual machines"
    unpack_debian "$2" "$system" systemd,systemd-sysv,udev,kmod,dbus,iproute2,procps,nftables,iptables,socat,ca-certificates,docker.io,docker-cli \
      || die "could not unpack Debian $2"
  fi
  cp -r --remove-destination lab/src/main/machine/root/. "$system"
  rm -rf "$system/usr/lib/modules"
  cp -al "$1/kernel/modules" "$system/usr/lib/modules"
  chroot "$system" depmod "$(ls "$1/kernel/modules")"
  SYSTEMD_LOG_LEVEL=err chroot "$system" systemctl --quiet enable lab-network lab-shell lab-docker
  SYSTEMD_LOG_LEVEL=err chroot "$system" systemctl --quiet mask getty.target timers.target
  # Each machine gets its own name and ID when it boots.
  rm -rf "$system/etc/hostname" "$system/var/lib/dbus/machine-id" "$system/var/cache/apt" "$1/disk"
  : >"$system/etc/machine-id"
  mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$system" "$1/disk" 8G >/dev/null
}

# select_engine [RELEASE]: sets $engine_root, which is empty for the installed engine.
select_engine() {
  engine_root=''
  [ -z "$1" ] || engine_root=$(engine_root "$1") || die "could not get the Docker Engine of $1; see the errors above"
}

# engine_version ROOT: prints the version of the engine in that root directory, or of the installed one.
engine_version() {
  ${1:+chroot "$1"} dockerd --version | sed 's/^Docker version \([0-9.]*\).*/\1/'
}

# Prints the root directory of a Debian release with its Docker Engine, and unpacks it first if necessary.
engine_root() {
  local directory=$root/lab/target/engines/$1
  if [ ! -x "$directory/usr/sbin/dockerd" ]; then
    say "dev: unpacking the Docker engine of $1"
    unpack_debian "$1" "$directory" docker.io,iptables,ca-certificates || return 1
  fi
  printf '%s\n' "$directory"
}

# unpack_debian RELEASE DIRECTORY PACKAGE,... [DEBOOTSTRAP-OPTION...]
unpack_debian() {
  local release=$1 directory=$2 packages=$3 mirror
  tools debootstrap:debootstrap
  mirror=$(sed -n -e 's/^deb\( \[[^]]*\]\)\? *\(http[^ ]*debian\)\/* .*/\2/p' -e 's/^URIs: *\(http[^ ]*debian\)\/*.*/\1/p' \
    /etc/apt/sources.list /etc/apt/sources.list.d/* 2>/dev/null | head -n 1)
  rm -rf "$directory" "$directory.new"
  mkdir -p "$directory.new"
  # Use a separate mount namespace, because debootstrap may leave file systems mounted.
  if ! unshare --mount debootstrap --variant=minbase --include="$packages" "${@:4}" \
    "$release" "$directory.new" ${mirror:+"$mirror"} >"$soak_logs/debootstrap.$release.log" 2>&1; then
    tail -n 3 "$soak_logs/debootstrap.$release.log" >&2
    return 1
  fi
  mv "$directory.new" "$directory"
}

soak_arm64() {
  local log=$soak_logs/arm64.log table=$soak_logs/arm64.txt status=0 deb
  tools qemu-system-aarch64:qemu-system-arm mmdebstrap:mmdebstrap depmod:kmod cpio:cpio xz:xz-utils
  build
  image_for arm64
  deb=$(XZ_LEVEL=0 pack deb "$soak_logs")
  say "dev: starting an emulated ARM machine; the log is ${log#"$root"/}"
  lab/src/main/machine/arm64-run "$deb" "$root/target/debian/machine-arm64" "$log" | tee "$table" || status=$?
  grep -q '^All tests passed' "$table" || status=1
  soak_note $status "arm64: $(tail -n 1 "$table")" "$log" "./dev soak arm64"
}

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
  find . -path '*/target/surefire-reports' -prune -exec rm -rf {} +
  soak_maven test -pl lab -am -Dgroups=release -Dholdfast.tests.left-out=fuzz -Dholdfast.engine.root="$engine_root" \
    >>"$log" 2>&1 || status=$?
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
