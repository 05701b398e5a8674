# A short restart delay. It matters when it runs on the healer and another node survives.
# Right: healed, and it starts only where its volume is.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["vol:/data"]
    deploy: {endpoint_mode: dnsrr, restart_policy: {delay: 1s}}
networks: {shop_net: {external: true}}
volumes: {vol: {}}
