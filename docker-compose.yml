# A three-node cluster. Run `make cluster` to build the image and start it.
#
# Clients on this host connect to http://localhost:9324, 9334 or 9344. Clients in containers join
# the `clients` network and connect to http://squorum:9324, which resolves to all three nodes.
# Traffic between nodes uses the isolated `peers` network.
# That network has no other containers and no external connectivity. The ports on the host are
# published only on its loopback interface.
#
# To run a second cluster on the same host, set COMPOSE_PROJECT_NAME and choose different subnets
# and ports with the variables below.

x-container: &container
  image: ${SQUORUM_IMAGE:-squorum}
  pull_policy: never
  # A container needs no capabilities, and writes only to its volume.
  user: "10001:10001"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  # A node exits when its disk fails or hangs. See docs/operate/disks.md.
  restart: unless-stopped
  # On SIGTERM, a node transfers leadership to the other nodes before it exits.
  stop_grace_period: 30s
  # The memory budget from docs/deploy/sizing.md, plus some headroom for the page cache.
  mem_limit: 1g
  pids_limit: 512
  depends_on:
    cluster-secret: {condition: service_completed_successfully}
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}
  healthcheck:
    test: ["CMD", "/usr/local/bin/squorum", "health"]
    interval: 10s
    timeout: 5s
    retries: 3
    start_period: 60s

# Nodes use fixed IP addresses on the `peers` network instead of service names. A service name would
# also resolve to an address on `clients`, and Docker stops resolving the name of a container that
# is stopped or disconnected.
# Docker also discards the `extra_hosts` entries of a disconnected container.
x-environment: &environment
  SQUORUM_SEEDS: "${SQUORUM_PEERS_SUBNET:-172.30.26}.11:9326,\
    ${SQUORUM_PEERS_SUBNET:-172.30.26}.12:9326,\
    ${SQUORUM_PEERS_SUBNET:-172.30.26}.13:9326"
  SQUORUM_LISTEN: 0.0.0.0:9324
  SQUORUM_ADMIN_LISTEN: 0.0.0.0:9325
  SQUORUM_CLUSTER_SECRET_FILE: /run/squorum/cluster-secret
  # Until `squorum secure` is run, any credentials work. Do not publish the ports beyond loopback before then.
  SQUORUM_ALLOW_UNAUTHENTICATED: "true"
  # A web page whose own name resolves to loopback must not be able to use the published ports.
  SQUORUM_ALLOWED_HOSTS: "squorum,node1,node2,node3,host.docker.internal,\
    ${COMPOSE_PROJECT_NAME:-squorum}-node1,${COMPOSE_PROJECT_NAME:-squorum}-node2,\
    ${COMPOSE_PROJECT_NAME:-squorum}-node3,${SQUORUM_ALLOWED_HOSTS:-}"

services:
  # Creates the secret that protects the traffic between nodes, unless it exists, and exits.
  cluster-secret:
    <<: *container
    container_name: ${COMPOSE_PROJECT_NAME:-squorum}-cluster-secret
    command: [cluster-secret, /var/lib/squorum/cluster-secret]
    network_mode: none
    # The image's user owns this directory, and a new volume mounted on it inherits that ownership.
    volumes: ["cluster-secret:/var/lib/squorum"]

  node1:
    <<: *node
    container_name: ${COMPOSE_PROJECT_NAME:-squorum}-node1
    environment:
      <<: *environment
      SQUORUM_NAME: node1
      SQUORUM_CLUSTER_LISTEN: ${SQUORUM_PEERS_SUBNET:-172.30.26}.11:9326
      SQUORUM_ADVERTISE: ${SQUORUM_PEERS_SUBNET:-172.30.26}.11:9326
    volumes: ["node1:/var/lib/squorum", "cluster-secret:/run/squorum:ro"]
    ports:
      - "127.0.0.1:${SQUORUM_NODE1_PORT:-9324}:9324"
      - "127.0.0.1:${SQUORUM_NODE1_ADMIN_PORT:-9325}:9325"
    networks:
      clients:
        ipv4_address: ${SQUORUM_CLIENTS_SUBNET:-172.30.24}.11
        aliases: [squorum]
      peers:
        ipv4_address: ${SQUORUM_PEERS_SUBNET:-172.30.26}.11

  node2:
    <<: *node
    container_name: ${COMPOSE_PROJECT_NAME:-squorum}-node2
    environment:
      <<: *environment
      SQUORUM_NAME: node2
      SQUORUM_CLUSTER_LISTEN: ${SQUORUM_PEERS_SUBNET:-172.30.26}.12:9326
      SQUORUM_ADVERTISE: ${SQUORUM_PEERS_SUBNET:-172.30.26}.12:9326
    volumes: ["node2:/var/lib/squorum", "cluster-secret:/run/squorum:ro"]
    ports:
      - "127.0.0.1:${SQUORUM_NODE2_PORT:-9334}:9324"
      - "127.0.0.1:${SQUORUM_NODE2_ADMIN_PORT:-9335}:9325"
    networks:
      clients:
        ipv4_address: ${SQUORUM_CLIENTS_SUBNET:-172.30.24}.12
        aliases: [squorum]
      peers:
        ipv4_address: ${SQUORUM_PEERS_SUBNET:-172.30.26}.12

  node3:
    <<: *node
    container_name: ${COMPOSE_PROJECT_NAME:-squorum}-node3
    environment:
      <<: *environment
      SQUORUM_NAME: node3
      SQUORUM_CLUSTER_LISTEN: ${SQUORUM_PEERS_SUBNET:-172.30.26}.13:9326
      SQUORUM_ADVERTISE: ${SQUORUM_PEERS_SUBNET:-172.30.26}.13:9326
    volumes: ["node3:/var/lib/squorum", "cluster-secret:/run/squorum:ro"]
    ports:
      - "127.0.0.1:${SQUORUM_NODE3_PORT:-9344}:9324"
      - "127.0.0.1:${SQUORUM_NODE3_ADMIN_PORT:-9345}:9325"
    networks:
      clients:
        ipv4_address: ${SQUORUM_CLIENTS_SUBNET:-172.30.24}.13
        aliases: [squorum]
      peers:
        ipv4_address: ${SQUORUM_PEERS_SUBNET:-172.30.26}.13

volumes:
  cluster-secret:
  node1:
  node2:
  node3:

networks:
  clients:
    ipam:
      config: [{subnet: "${SQUORUM_CLIENTS_SUBNET:-172.30.24}.0/24"}]
  peers:
    internal: true
    ipam:
      config: [{subnet: "${SQUORUM_PEERS_SUBNET:-172.30.26}.0/24"}]
