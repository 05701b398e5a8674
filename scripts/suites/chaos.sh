# shellcheck shell=bash disable=SC2154
# Implements ./dev soak chaos.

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
      --back-to-back | --tidy | --pinned | --hold | [!-]*) options+=("$1") ;;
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
