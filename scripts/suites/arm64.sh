# shellcheck shell=bash disable=SC2154
# Implements ./dev soak arm64.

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
