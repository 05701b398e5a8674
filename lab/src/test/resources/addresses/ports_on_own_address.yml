services:
  dns:
    image: example-dnsmasq
    command: [dnsmasq, -k, --conf-file=/dev/null, "--host-record=nas.home.arpa,10.0.0.20"]
    labels: { holdfast.address: 10.0.0.53 }
    ports: ["10.0.0.60:53:53/udp", "10.0.0.60:53:53/tcp"]   # the own address of the first host
