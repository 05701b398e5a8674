# Runs nginx on every Swarm node, behind a virtual IP that follows a healthy container. On a manager, run:
#
#   sudo holdfast address allow 192.168.1.80
#   sudo ADDRESS=192.168.1.80 docker stack deploy -c stack.yaml site
version: "3.8"
services:
  nginx:
    image: ${IMAGE:-nginx:alpine}
    hostname: "{{.Node.Hostname}}"
    labels:
      holdfast.address: ${ADDRESS:?set ADDRESS to the virtual IP}
    ports:
      - { target: 80, published: 80, mode: host }
    configs:
      - { source: nginx, target: /etc/nginx/nginx.conf }
    healthcheck:
      test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1/"]
      interval: 3s
    stop_signal: SIGQUIT
    deploy:
      mode: global
configs:
  nginx:
    file: nginx.conf
