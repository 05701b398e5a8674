# Holdfast as a container: docker compose -f compose.yaml up -d, on each host. Not as a Swarm service: docs/install.md says why.
services:
  holdfast:
    image: holdfast:1.0.0
    container_name: holdfast
    # The agent manages the host's addresses and packets.
    network_mode: host
    # Process trackers and scripts such as "pgrep haproxy" look for the host's processes. The host also reaps what a script leaves behind.
    pid: host
    cap_drop: [ALL]
    # SETUID, SETGID and KILL are only for scripts with "user = NAME".
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE, SETUID, SETGID, KILL]
    security_opt: ["no-new-privileges:true"]
    # Restarts with the engine, and stays down only if it was stopped by hand.
    restart: unless-stopped
    # A hand-over takes a second or two. The agent needs at most 30 s to stop.
    stop_grace_period: 40s
    volumes:
      - /etc/holdfast:/etc/holdfast:ro
      - /run/holdfast:/run/holdfast
      - /var/lib/holdfast:/var/lib/holdfast
      - /var/run/docker.sock:/var/run/docker.sock
    logging:
      driver: json-file
      options: { max-size: 10m, max-file: "3" }
