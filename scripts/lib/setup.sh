# shellcheck shell=bash disable=SC2154
# Prepares this machine for a job: the JDK, and the programs that the tests run.

# setup [lab]: finds or installs the JDK, and with "lab" also the programs that test hosts need.
setup() {
  local obstacle
  if [ "${1:-}" = lab ]; then
    obstacle=$(lab_obstacle)
    [ -z "$obstacle" ] || die "$command creates test hosts in network namespaces, but $obstacle"
  fi
  check_output_owner
  if can_install; then
    .mvn/find-jdk --installed >/dev/null 2>&1 || install_jdk
    # The training run for the AOT cache needs ip, and ./maven needs curl to download Maven.
    tools ip:iproute2 curl:curl
  fi
  JAVA_HOME=$(.mvn/find-jdk)
  export JAVA_HOME
  [ "${1:-}" != lab ] || setup_lab
}

# Installs the distribution's JDK, or else the tools that find-jdk needs to download one.
install_jdk() {
  local package=openjdk-$jdk_wanted-jdk-headless
  update_apt
  if has_candidate "$package"; then
    install_packages "$package"
  elif has_candidate curl; then
    tools curl:curl update-ca-certificates:ca-certificates
  fi
}

# Prints the reason if this machine cannot create test hosts.
lab_obstacle() {
  if [ "$(id -u)" != 0 ]; then
    echo "that requires root; run sudo ./dev $command"
  elif ! unshare --net --mount --pid --fork --mount-proc sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' 2>/dev/null \
    || [[ $(setpriv --dump) != *net_admin* ]]; then
    echo "even root is not permitted to create them here; if this is a container, start it with --privileged"
  fi
}

setup_lab() {
  tools ip:iproute2 nft:nftables iptables:iptables tcpdump:tcpdump ping:iputils-ping kill:procps curl:curl
  if ! has keepalived; then
    unpack keepalived keepalived
    # keepalived 2.3 and later need this file in /etc or next to the binary.
    (cd lab/target/tools/keepalived && find etc -name keepalived.config-opts -exec cp {} usr/sbin/ \;)
  fi
  has dockerd || unpack docker.io dockerd docker-init docker-proxy containerd containerd-shim-runc-v2 runc
  # The Docker CLI is part of docker.io on Debian 12, and a separate package from 13 on. Podman's wrapper won't do.
  if [[ $(docker --version 2>&1) != Docker* ]]; then
    update_apt
    if has_candidate docker-cli; then unpack docker-cli docker; else unpack docker.io docker; fi
  fi
  # The test image contains no shared libraries, so busybox must be linked statically.
  if ! has busybox || ldd "$(type -P busybox)" >/dev/null 2>&1; then unpack busybox-static busybox; fi
  [ "$command" != demo ] || return 0
  tools openssl:openssl strace:strace faketime:faketime readelf:binutils perldoc:perl dnsmasq:dnsmasq-base mke2fs:e2fsprogs
  setup_compose
  has nginx || unpack nginx nginx
  [ "$command" != bench ] || return 0
  has vrrpd || unpack frr vrrpd zebra
  [[ $command == soak || $command == release-check ]] || return 0
  has mosquitto || unpack mosquitto mosquitto
  has ser2net || unpack ser2net ser2net
  setup_prometheus
}

setup_prometheus() {
  has promtool && has prometheus || unpack prometheus promtool prometheus
}

# Prefers the Compose plugin from Docker's own packages, which Debian's docker-compose would conflict with.
setup_compose() {
  local directory
  ! has docker-compose || return 0
  for directory in ~/.docker /usr/{local/,}lib{,exec}/docker; do
    if [ -x "$directory/cli-plugins/docker-compose" ]; then
      mkdir -p "$lab_bin"
      ln -sf "$directory/cli-plugins/docker-compose" "$lab_bin/"
      return
    fi
  done
  install_packages docker-compose
}

setup_browser() {
  ! has chromium || return 0
  mkdir -p "$lab_bin"
  if has google-chrome; then
    ln -sf "$(type -P google-chrome)" "$lab_bin/chromium"
  else
    unpack chromium-headless-shell chromium-headless-shell
    mv "$lab_bin/chromium-headless-shell" "$lab_bin/chromium"
  fi
}

# Unpacks nginx, Redis and PostgreSQL, which the containers of the example shop mount.
unpack_shop() {
  [ ! -d lab/target/shop ] || return 0
  update_apt
  extract "$root/lab/target/shop" nginx libnginx-mod-stream redis-tools \
    "$(LC_ALL=C apt-cache depends postgresql | sed -n 's/.*Depends: \(postgresql-[0-9][0-9]*\)$/\1/p')"
}

# When root builds in a user's clone, the output is handed to that user, who could not build there again otherwise.
check_output_owner() {
  local foreign
  if [ "$(id -u)" = 0 ]; then
    [ "$(stat -c %u .)" = 0 ] || trap restore_output_owner EXIT
    return
  fi
  foreign=$(find_in_output ! -user "$(id -u)" ! -writable ! -type l -print -quit)
  [ -z "$foreign" ] || die "$foreign belongs to $(stat -c %U "$foreign"); run sudo ./dev clean to remove the build output"
}

restore_output_owner() {
  find_in_output -user root -exec chown -h --reference=. {} + || say "dev: some build output is still owned by root"
}

# Runs find on the build output, except for the unpacked Debian systems, which must stay owned by root.
find_in_output() {
  find . -xdev \( -name .git -o \( -name src ! -path '*/target/*' \) -o -path ./target/debian -o -path ./lab/target/engines \) -prune \
    -o \( -path './target*' -o -path './*/target*' \) "$@"
}
