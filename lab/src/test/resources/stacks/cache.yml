# A Redis cache, or a backup job on the postgres image: the image says VOLUME /data, and nothing is mounted there.
# Right: healed, and no warning. Swarm gives every new task an empty one anyway.
# On the healer, the force deletes the old volume unless a created container refers to it.
version: "3.8"
services:
  it:
    image: localhost:9/app:volume
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    deploy: {endpoint_mode: dnsrr}
networks: {shop_net: {external: true}}
