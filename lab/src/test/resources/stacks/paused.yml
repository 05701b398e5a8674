# One task failed during its last update. The next one runs well, but Swarm says "paused" until the next deploy.
# Right: healed, and it starts only where its volume is.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["vol:/data"]
    deploy: {endpoint_mode: dnsrr, update_config: {monitor: 120s}}
networks: {shop_net: {external: true}}
volumes: {vol: {}}
