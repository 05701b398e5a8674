# One task failed during the last update. Its replacement runs, but the update stays "paused" until the next deploy.
# Expected: the Swarm recovers, and the task only starts on the host that has its volume.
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
