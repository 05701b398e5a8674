# Dokploy's default for an app with a volume. It matters if the task runs on the recovering manager and another node
# survives.
# Expected: the Swarm recovers, and the task only starts on the host that has its volume.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["vol:/data"]
    deploy: {endpoint_mode: dnsrr, update_config: {order: start-first}}
networks: {shop_net: {external: true}}
volumes: {vol: {}}
