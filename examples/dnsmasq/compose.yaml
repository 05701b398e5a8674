# Runs dnsmasq on two or more hosts behind one virtual IP. This example does not need a Swarm.
#
#   sudo holdfast address allow 192.168.1.53           on one host
#   sudo ADDRESS=192.168.1.53 docker compose up -d     on each host
#
# If systemd-resolved is using port 53, set DNSStubListener=no in /etc/systemd/resolved.conf and restart it.
services:
  dns:
    build: .
    image: example-dnsmasq
    # Skip Alpine's default configuration file, which would only let dnsmasq answer clients on Docker's bridge network.
    command: [dnsmasq, --conf-file=/dev/null, --keep-in-foreground, --log-facility=-, --log-queries, "--host-record=nas.home.arpa,192.168.1.20"]
    labels:
      holdfast.address: ${ADDRESS:?set ADDRESS to the virtual IP}
    ports: ["53:53/udp", "53:53/tcp"]
    healthcheck:
      test: [CMD, nslookup, -type=a, nas.home.arpa., 127.0.0.1]
      interval: 3s
    restart: unless-stopped
