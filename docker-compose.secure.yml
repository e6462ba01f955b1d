# Adds authentication, TLS and encryption at rest to docker-compose.yml.
#
# `make cluster SECURE=1` generates the root access keys, the certificates and a master key.
# scripts/compose includes this file whenever those credentials exist.

x-environment: &environment
  SQUORUM_ROOT_CREDENTIALS_FILE: /etc/squorum/root-credentials
  SQUORUM_MASTER_KEY_FILE: /etc/squorum/master-keys
  SQUORUM_ALLOW_UNAUTHENTICATED: "false"
  # These two variables are used by commands that run in the containers, including the health check.
  SQUORUM_ADMIN: https://localhost:9325
  SQUORUM_CA: /etc/squorum/tls/ca.pem

x-node: &node
  volumes: ["keys:/etc/squorum:ro"]

services:
  node1:
    <<: *node
    environment:
      <<: *environment
      SQUORUM_TLS_CERTIFICATE: /etc/squorum/tls/node1/node.pem
      SQUORUM_TLS_KEY: /etc/squorum/tls/node1/node-key.pem
      SQUORUM_CLUSTER_TLS_DIRECTORY: /etc/squorum/tls/node1
  node2:
    <<: *node
    environment:
      <<: *environment
      SQUORUM_TLS_CERTIFICATE: /etc/squorum/tls/node2/node.pem
      SQUORUM_TLS_KEY: /etc/squorum/tls/node2/node-key.pem
      SQUORUM_CLUSTER_TLS_DIRECTORY: /etc/squorum/tls/node2
  node3:
    <<: *node
    environment:
      <<: *environment
      SQUORUM_TLS_CERTIFICATE: /etc/squorum/tls/node3/node.pem
      SQUORUM_TLS_KEY: /etc/squorum/tls/node3/node-key.pem
      SQUORUM_CLUSTER_TLS_DIRECTORY: /etc/squorum/tls/node3

volumes:
  keys:
