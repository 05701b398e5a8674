# A directory that every host mounts from a NAS, Gluster or Ceph.
# Expected: no warning, no pin and no data-left-behind. After a recovery, the task runs on a survivor.
version: "3.8"
services:
  it:
    image: localhost:9/app
    command: [sh, -c, "busybox date +%s >> /data/starts; exec app"]
    networks: [shop_net]
    volumes: ["${NAS}:/data"]
    deploy: {endpoint_mode: dnsrr}
networks: {shop_net: {external: true}}
