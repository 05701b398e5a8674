# Consul, or a proxy with its certificates: each replica has its own volume, on whichever host Swarm chose.
# Expected: Holdfast warns and refuses to recover. When we forced it anyway, two replicas started on one empty volume.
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
