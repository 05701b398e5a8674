# Consul, or a proxy with its certificates: each replica has a volume of its own, on whichever host Swarm chose.
# Right: refused, with a warning. Forced all the same, two replicas started on one empty volume.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["vol:/data"]
    deploy: {endpoint_mode: dnsrr, replicas: 3}
networks: {shop_net: {external: true}}
volumes: {vol: {}}
