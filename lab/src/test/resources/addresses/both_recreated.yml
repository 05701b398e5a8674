services:
  dns:
    image: example-dnsmasq
    command: [dnsmasq, -k, --conf-file=/dev/null, "--host-record=nas.home.arpa,10.0.0.20"]
    labels: { holdfast.address: 10.0.0.53 }
    ports: ["53:53/udp", "53:53/tcp"]
    healthcheck: { test: [CMD, nslookup, -type=a, nas.home.arpa., 127.0.0.1], interval: 10m }   # not within the test
