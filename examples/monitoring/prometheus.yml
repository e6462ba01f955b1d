# Every node is a target: put in the admin ports of yours.
scrape_configs:
  - job_name: squorum
    scrape_interval: 15s
    # For a cluster with authentication, an access key that is allowed squorum:GetMetrics:
    # basic_auth: {username: ACCESS_KEY_ID, password_file: /etc/prometheus/squorum-secret}
    static_configs:
      - targets: [localhost:9325, localhost:9335, localhost:9345]

global:
  evaluation_interval: 15s

rule_files: [alerts.yml]
