# Prometheus alerts for one Squorum cluster. Each node is a separate target and counts only what it leads, so
# sums and maxima are over all nodes. The name of the scrape job must contain "squorum".
groups:
  - name: squorum-queues
    rules:
      - alert: SquorumQueueWaits
        expr: |
          (
            max by (account, region, queue) (squorum_queue_oldest_message_age_seconds) > 300
            and
            sum by (account, region, queue) (squorum_queue_messages{state="visible"}) > 0
          )
          unless
          max by (account, region, queue) (squorum_queue_takes_dead_letters) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Messages of {{ $labels.queue }} wait for {{ $value | humanizeDuration }}"
          description: "Its consumers are gone or too slow. `squorum queue show {{ $labels.queue }}` tells which, and who sends."

      # The counters of a queue or topic appear at its first use, often with a value above zero, which
      # increase() does not see. The next three rules therefore count the whole value if, within the window,
      #   1. the node was scraped without the series, or
      #   2. the node was started, or
      #   3. the series appeared, on a version that does not export its start time.
      - alert: SquorumDeadLetters
        expr: |
          sum by (account, region, queue) (
            squorum_queue_dead_letters_total > 0 and (
              count_over_time(squorum_queue_dead_letters_total[15m])
                < on (job, instance) group_left () count_over_time(squorum_ready[15m])
              or squorum_queue_dead_letters_total
                and on (job, instance) time() - process_start_time_seconds < 900
              or squorum_queue_dead_letters_total
                unless squorum_queue_dead_letters_total offset 15m
                unless on (job, instance) process_start_time_seconds
            )
            or round(increase(squorum_queue_dead_letters_total[15m]))
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "Messages from {{ $labels.queue }} were dead-lettered: {{ $value | humanize }} in 15 minutes"
          description: "They were received too often without being deleted. `squorum queue show {{ $labels.queue }}` names the dead-letter queue, and `squorum queue peek` shows them."

      - alert: SquorumTopicDeadLetters
        expr: |
          sum by (account, region, topic) (
            squorum_topic_dead_letters_total > 0 and (
              count_over_time(squorum_topic_dead_letters_total[15m])
                < on (job, instance) group_left () count_over_time(squorum_ready[15m])
              or squorum_topic_dead_letters_total
                and on (job, instance) time() - process_start_time_seconds < 900
              or squorum_topic_dead_letters_total
                unless squorum_topic_dead_letters_total offset 15m
                unless on (job, instance) process_start_time_seconds
            )
            or round(increase(squorum_topic_dead_letters_total[15m]))
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "Messages from the topic {{ $labels.topic }} were dead-lettered"
          description: "A subscribed queue rejects them. `squorum topic show {{ $labels.topic }}` shows which one, and why."

      - alert: SquorumTopicDrops
        expr: |
          sum by (account, region, topic) (
            squorum_topic_notifications_dropped_total > 0 and (
              count_over_time(squorum_topic_notifications_dropped_total[10m])
                < on (job, instance) group_left () count_over_time(squorum_ready[10m])
              or squorum_topic_notifications_dropped_total
                and on (job, instance) time() - process_start_time_seconds < 600
              or squorum_topic_notifications_dropped_total
                unless squorum_topic_notifications_dropped_total offset 10m
                unless on (job, instance) process_start_time_seconds
            )
            or round(increase(squorum_topic_notifications_dropped_total[10m]))
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "A queue does not take the messages of {{ $labels.topic }}"
          description: "`squorum topic show {{ $labels.topic }}` and the nodes' logs tell which, and why."

      - alert: SquorumUnreadableMessages
        expr: max by (account, region, queue) (squorum_unreadable_messages) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Messages in {{ $labels.queue }} cannot be decrypted"
          description: "They stay in the queue until their key is usable again or their retention period ends. `squorum status` shows the cause."

  - name: squorum-nodes
    rules:
      # With authentication, a node without a majority cannot verify the scraper, so its scrapes fail too.
      - alert: SquorumClusterDown
        expr: max by (job) (up{job=~".*squorum.*"}) == 0 or on () absent(squorum_ready)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No Squorum node can be scraped"
          description: "All nodes are down, a cluster with authentication has lost its majority, or the scraper's access key is rejected. Run `squorum health` on each node."

      - alert: SquorumScrapeFails
        expr: up{job=~".*squorum.*"} == 0 and on (job) max by (job) (up) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "The node is down, or it requires authentication and reaches no majority. Run `squorum health` there."

      - alert: SquorumNodeDown
        expr: squorum_members_alive < squorum_members
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not hear all members"
          description: "`squorum status` says which one is missing and what to do. Another failure may stop the cluster."

      - alert: SquorumNotServing
        expr: squorum_ready == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} serves no clients"
          description: "`squorum health` and `squorum status` on that node say why."

      - alert: SquorumTwoMembers
        expr: max(squorum_members) == 2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The cluster has two members and tolerates no failure"
          description: "Start a third node and run `squorum node add`."

      - alert: SquorumConnectionsAtLimit
        expr: squorum_connections > 0.9 * squorum_connections_max
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is near its connection limit"
          description: "At the limit, new clients wait. Reduce the number of connections, or raise the open-file limit if the node warned about it at startup."

      - alert: SquorumDiskStandby
        expr: squorum_disk_standby == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Other files have filled the disk of {{ $labels.instance }}"
          description: "The node has stopped replicating, so the cluster has reduced redundancy. Free space on that disk; the node then catches up by itself."

      - alert: SquorumDiskFills
        expr: squorum_disk_room_bytes < 0.1 * squorum_disk_size_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Messages have {{ $value | humanize1024 }}B left on the disk of {{ $labels.instance }}"
          description: "Sends are refused when it is full, those of the largest queues first. `squorum queue list --order size` shows them."

      - alert: SquorumLeadersChange
        expr: sum by (instance) (increase(squorum_group_leader_changes_total[10m])) > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Leaders change all the time, says {{ $labels.instance }}"
          description: "A disk or a link is slow: compare squorum_log_sync_duration_seconds of all nodes."

  - name: squorum-security
    rules:
      - alert: SquorumCertificateExpiresSoon
        expr: |
          squorum_tls_certificate_expires_at_seconds - time() < 21 * 86400
          or squorum_cluster_tls_certificate_expires_at_seconds - time() < 21 * 86400
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in less than 21 days"
          description: "`squorum status` on that node shows which one. Replace its files; the node reloads them without a restart."

      - alert: SquorumCertificateExpires
        expr: |
          squorum_tls_certificate_expires_at_seconds - time() < 3 * 86400
          or squorum_cluster_tls_certificate_expires_at_seconds - time() < 3 * 86400
        labels:
          severity: critical
        annotations:
          summary: "A certificate of {{ $labels.instance }} has expired or expires in less than 3 days"
          description: "`squorum status` on that node shows which one. Replace its files; the node reloads them without a restart."

      - alert: SquorumCertificateReloadFails
        expr: |
          increase(squorum_tls_certificate_failed_reads_total[1h]) > 0
          or increase(squorum_cluster_tls_certificate_failed_reads_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} could not load a renewed certificate"
          description: "It keeps using the previous one until the files are valid. The node's log names the file and the cause."

      - alert: SquorumKmsFailing
        expr: squorum_kms_failing == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "KMS calls from {{ $labels.instance }} fail"
          description: "Requests that need a key from the KMS fail until it recovers. `squorum status` shows the error."

      - alert: SquorumEncryptionPending
        expr: squorum_encryption_pending == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is configured to encrypt, but encryption is not active"
          description: "`squorum status` shows what the cluster is waiting for."
