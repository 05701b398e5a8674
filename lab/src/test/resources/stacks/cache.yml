# A Redis cache, or a backup job on the postgres image: the image declares VOLUME /data, and nothing is mounted there.
# Expected: the Swarm recovers without a warning, because every new task gets an empty volume anyway.
# On the recovering manager, the forced recovery deletes the old volume unless another container refers to it.
version: "3.8"
services:
  it:
    image: localhost:9/app:volume
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    deploy: {endpoint_mode: dnsrr}
networks: {shop_net: {external: true}}
