# A stop grace period of more than 10 s, on the recovering manager.
# Expected: the Swarm recovers, including the restart of Docker that the load balancers need.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    stop_grace_period: 30s
    deploy: {endpoint_mode: dnsrr}
networks: {shop_net: {external: true}}
