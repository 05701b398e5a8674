# Runs Holdfast as a container. Start it with Docker Compose on each host. Do not deploy it as a Swarm service,
# because it has to keep working when the Swarm does not.
#
#   sudo docker compose run --rm holdfast init            on the first host
#   sudo docker compose run --rm holdfast join ADDRESS    on each of the other hosts
#   sudo docker compose up -d                             on every host, after init or join
services:
  holdfast:
    image: holdfast:1.0.0-rc.2
    build: ..
    container_name: holdfast
    environment:
      # Makes Holdfast suggest "docker compose" commands in its messages.
      HOLDFAST_CONTAINER: compose
      # As an alternative to running init and join, set these variables in a .env file next to this one.
      HOLDFAST_VIP:
      HOLDFAST_TOKEN:
      HOLDFAST_INTERFACE:
      HOLDFAST_ALERTS:
      HOLDFAST_POLICY:
      HOLDFAST_PRIORITY:
      HOLDFAST_VIRTUAL_ROUTER_ID:
    # The agent manages the host's IP addresses, and sends and receives VRRP on the host's interfaces.
    network_mode: host
    # Sharing the host's PID namespace lets scripts such as "pgrep haproxy" see the host's processes, and lets the host
    # reap processes that scripts leave behind. Holdfast also detects shared storage by reading the mount table of the
    # host's PID 1.
    pid: host
    cap_drop: [ALL]
    # SETUID, SETGID and KILL are only needed for scripts with "user = NAME".
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE, SETUID, SETGID, KILL]
    security_opt: ["no-new-privileges:true"]
    # A quorum recovery restarts Docker, and the agent has to come back to finish the recovery.
    restart: always
    # A handover normally takes a second or two, but the agent may need up to 30 s to stop.
    stop_grace_period: 40s
    volumes:
      # The configuration and the cluster token, which init and join write.
      - /etc/holdfast:/etc/holdfast
      - /run/holdfast:/run/holdfast
      - /var/lib/holdfast:/var/lib/holdfast
      - /var/run/docker.sock:/var/run/docker.sock
      # Lets Holdfast check daemon.json, so that it does not restart a Docker daemon that would fail to start.
      - /etc/docker:/etc/docker:ro
      # Lets Holdfast check the Raft log, the node's key and the free space before a forced recovery, and preserve the
      # node's --listen-addr and --data-path-addr. If Docker uses a different data-root, change these paths and the next.
      - /var/lib/docker/swarm:/var/lib/docker/swarm:ro
      # Lets Holdfast notice a volume that has been replaced by an empty one.
      - /var/lib/docker/volumes:/var/lib/docker/volumes:ro
      # The host's CA certificates, for an alert URL that uses a private CA, and the host's time zone.
      - /etc/ssl/certs:/etc/ssl/certs:ro
      - /etc/localtime:/etc/localtime:ro
      - /usr/share/zoneinfo:/usr/share/zoneinfo:ro
    logging:
      driver: json-file
      options: { max-size: 10m, max-file: "3" }
