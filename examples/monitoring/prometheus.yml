# Prometheus must scrape every node. Replace the targets with the admin addresses of your nodes.
scrape_configs:
  - job_name: squorum
    scrape_interval: 15s
    # If authentication is enabled, use an access key that has the squorum:GetMetrics permission:
    # basic_auth: {username: ACCESS_KEY_ID, password_file: /etc/prometheus/squorum-secret}
    static_configs:
      - targets: [localhost:9325, localhost:9335, localhost:9345]

global:
  evaluation_interval: 15s

rule_files: [alerts.yml]
