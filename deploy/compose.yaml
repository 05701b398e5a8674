# Holdfast as a container, on each host. Never as a Swarm service: it must work when the Swarm does not.
#   sudo docker compose run --rm holdfast init      on the first host; on the others: join ADDRESS
#   sudo docker compose up -d
services:
  holdfast:
    image: holdfast:1.0.0-rc.1
    build: ..
    container_name: holdfast
    environment:
      # So that the commands which Holdfast prints use Compose.
      HOLDFAST_CONTAINER: compose
      # Instead of init and join, you can set these in a file .env beside this one.
      HOLDFAST_VIP:
      HOLDFAST_TOKEN:
      HOLDFAST_INTERFACE:
      HOLDFAST_ALERTS:
      HOLDFAST_PRIORITY:
      HOLDFAST_VIRTUAL_ROUTER_ID:
    # The agent manages the host's addresses and packets.
    network_mode: host
    # Process trackers and scripts such as "pgrep haproxy" look for the host's processes. The host also reaps what a script leaves behind.
    # Healing finds shared storage in the mount table of the host's first process.
    pid: host
    cap_drop: [ALL]
    # SETUID, SETGID and KILL are only for scripts with "user = NAME".
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE, SETUID, SETGID, KILL]
    security_opt: ["no-new-privileges:true"]
    # A heal restarts Docker, and the agent must come back to finish it.
    restart: always
    # A hand-over takes a second or two. The agent needs at most 30 s to stop.
    stop_grace_period: 40s
    volumes:
      # init and join write here.
      - /etc/holdfast:/etc/holdfast
      - /run/holdfast:/run/holdfast
      - /var/lib/holdfast:/var/lib/holdfast
      - /var/run/docker.sock:/var/run/docker.sock
      # So that a heal does not restart a Docker whose daemon.json is broken.
      - /etc/docker:/etc/docker:ro
      # So that a heal keeps the node's --listen-addr and --data-path-addr. With another data-root, change both paths.
      - /var/lib/docker/swarm:/var/lib/docker/swarm:ro
      # The host's certificates, for an alert URL with a private CA, and its time zone.
      - /etc/ssl/certs:/etc/ssl/certs:ro
      - /etc/localtime:/etc/localtime:ro
      - /usr/share/zoneinfo:/usr/share/zoneinfo:ro
    logging:
      driver: json-file
      options: { max-size: 10m, max-file: "3" }
