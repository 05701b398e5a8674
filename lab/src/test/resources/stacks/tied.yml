# MongoDB, set up as in our how-to, with a named volume and a constraint.
# The image declares a second VOLUME, which is /data/configdb for mongo and /data here.
# Expected: the Swarm recovers without a warning, and the service waits for m2.
version: "3.8"
services:
  it:
    image: localhost:9/app:volume
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["db:/db"]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: ["node.hostname==m2"]}}
networks: {shop_net: {external: true}}
volumes: {db: {}}
