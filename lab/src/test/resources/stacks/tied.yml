# MongoDB, set up as our how-to says: a named volume and a constraint. The image has a second VOLUME (mongo: /data/configdb), here /data.
# Right: healed, and no warning. The service waits for m2.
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
