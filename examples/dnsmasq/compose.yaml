# A name server on two or more hosts, behind one address. It needs no Swarm.
#   sudo holdfast address allow 192.168.1.53           on one host
#   sudo ADDRESS=192.168.1.53 docker compose up -d     on each host
# If systemd-resolved has port 53, set DNSStubListener=no in /etc/systemd/resolved.conf.
services:
  dns:
    build: .
    image: example-dnsmasq
    # Alpine's own file would let it answer only Docker's bridge network.
    command: [dnsmasq, --conf-file=/dev/null, --keep-in-foreground, --log-facility=-, --log-queries, "--host-record=nas.home.arpa,192.168.1.20"]
    labels:
      holdfast.address: ${ADDRESS:?the allowed address}
    ports: ["53:53/udp", "53:53/tcp"]
    healthcheck:
      test: [CMD, nslookup, -type=a, nas.home.arpa., 127.0.0.1]
      interval: 3s
    restart: unless-stopped
