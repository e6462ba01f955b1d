# Prometheus alert rules for one Squorum cluster. The name of the scrape job must contain "squorum".
# Each node is a separate target and reports only the partitions that it leads, so the queue rules aggregate
# over all nodes.
groups:
  - name: squorum-queues
    rules:
      # The counters of a queue or topic first appear when it is used, often with a value above zero, and
      # increase() misses that initial value. The next three rules therefore use the counter's full value if
      # any of the following happened within the window:
      #   1. The node was scraped and the series was absent.
      #   2. The node started.
      #   3. The series appeared, on a version that does not export its start time.
      # Otherwise they use increase(), which extrapolates and must be rounded to a whole number of messages.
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
          severity: critical
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} {{ if eq $value 1.0 }}notification{{ else }}notifications{{ end }} from topic {{ $labels.topic }} {{ if eq $value 1.0 }}was{{ else }}were{{ end }} dropped in the last 10 minutes"
          description: "Neither a subscriber nor its dead-letter queue accepted the notifications, so they are lost. Run `squorum topic show {{ $labels.topic }}` to find the subscription and the cause."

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
          summary: "{{ $value | printf \"%.0f\" }} {{ if eq $value 1.0 }}message{{ else }}messages{{ end }} from {{ $labels.queue }} {{ if eq $value 1.0 }}was{{ else }}were{{ end }} dead-lettered in the last 15 minutes"
          description: "Consumers repeatedly received these messages without deleting them. Run `squorum queue show {{ $labels.queue }}` to find the dead-letter queue, and `squorum queue peek` to inspect its messages."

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
          summary: "Messages from topic {{ $labels.topic }} were dead-lettered"
          description: "Delivery to a subscriber is failing. Run `squorum topic show {{ $labels.topic }}` to find the subscription and the cause."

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
          summary: "The oldest message in {{ $labels.queue }} has been waiting for {{ $value | humanizeDuration }}"
          description: "The queue's consumers have stopped or are too slow. Run `squorum queue show {{ $labels.queue }}` to see its recent producers and consumers."

      - alert: SquorumUnreadableMessages
        expr: max by (account, region, queue) (squorum_unreadable_messages) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Messages in {{ $labels.queue }} cannot be decrypted"
          description: "The messages stay in the queue until their key is available again or their retention period expires. Run `squorum status` to see the cause."

  # Only the node that makes the calls reports on a mapping or subscription. The state "failing" lasts until a
  # call succeeds, so the rules also require a backlog.
  - name: squorum-push
    rules:
      - alert: SquorumFunctionFailing
        expr: |
          sum by (function) (squorum_function_triggers{state="failing"}) > 0
          and
          sum by (function) (squorum_function_backlog_messages) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Calls to the function {{ $labels.function }} are failing"
          description: "The function is unavailable or keeps returning errors. Run `squorum function list` to see the last error."

      - alert: SquorumFunctionIdle
        expr: sum by (function) (squorum_function_triggers{state="idle"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A mapping or subscription cannot call the function {{ $labels.function }}"
          description: "The queue does not exist, or the function is not defined. Run `squorum function list` to see the cause."

      - alert: SquorumSubscriptionFailing
        expr: |
          sum by (account, region, topic) (squorum_subscription_endpoints{state=~"failing|idle"}) > 0
          and
          sum by (account, region, topic) (squorum_subscription_backlog_messages) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A subscriber of topic {{ $labels.topic }} is not receiving messages"
          description: "Calls to a URL or function are failing or are no longer allowed. Run `squorum topic show {{ $labels.topic }}` to find the subscription and the cause."

      - alert: SquorumSubscriptionWaits
        expr: max by (account, region, topic) (squorum_subscription_oldest_message_age_seconds) > 900
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A message from topic {{ $labels.topic }} has been waiting for {{ $value | humanizeDuration }}"
          description: "A subscribed URL or function is failing or too slow. Run `squorum topic show {{ $labels.topic }}` to see the backlog of each subscription."

  # A node can run overdue schedules before its first scrape, and increase() misses that initial value. The rules
  # therefore use the counter's full value while the node has just started.
  - name: squorum-schedules
    rules:
      - alert: SquorumScheduleRunsLost
        expr: |
          sum by (outcome) (
            squorum_schedule_runs_total{outcome=~"dropped|skipped"}
              and on (job, instance) time() - process_start_time_seconds < 600
            or round(increase(squorum_schedule_runs_total{outcome=~"dropped|skipped"}[10m]))
          ) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} scheduled {{ if eq $value 1.0 }}run was{{ else }}runs were{{ end }} {{ $labels.outcome }} in the last 10 minutes"
          description: "Neither the target nor a dead-letter queue accepted a dropped run, and a skipped run was too old to be made up. These runs are not repeated. Run `squorum status` to find the schedule and the cause."

      - alert: SquorumScheduleDeadLetters
        expr: |
          sum(
            squorum_schedule_runs_total{outcome="dead_lettered"}
              and on (job, instance) time() - process_start_time_seconds < 900
            or round(increase(squorum_schedule_runs_total{outcome="dead_lettered"}[15m]))
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: "Scheduled runs were dead-lettered in the last 15 minutes"
          description: "Their target is missing, denies the schedule's role or keeps failing. Run `squorum schedule list` to find the schedules, and `squorum schedule show NAME` to see the cause."

  # The nodes diagnose these problems themselves, so the rules fire without further delay. The value of
  # each series is the time at which the problem began.
  - name: squorum-problems
    rules:
      - alert: SquorumPoisonMessage
        expr: min by (account, region, queue) (squorum_queue_problem_start_time_seconds{problem="poison-message"})
        labels:
          severity: critical
        annotations:
          summary: "A message in {{ $labels.queue }} has been failing since {{ $value | humanizeTimestamp }}"
          description: "Consumers keep receiving the message without deleting it, and no dead-letter queue takes it. Fix the consumer or delete the message. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumHungConsumer
        expr: min by (account, region, queue) (squorum_queue_problem_start_time_seconds{problem="hung-consumer"})
        labels:
          severity: warning
        annotations:
          summary: "The consumers of {{ $labels.queue }} have been holding messages since {{ $value | humanizeTimestamp }}"
          description: "Messages are in flight, but none are being deleted. Restart the consumer and release its messages. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumMessagesExpiring
        expr: min by (account, region, queue) (squorum_queue_problem_start_time_seconds{problem="expiring-messages"})
        labels:
          severity: critical
        annotations:
          summary: "Messages in {{ $labels.queue }} have been expiring or about to expire since {{ $value | humanizeTimestamp }}"
          description: "The messages are not processed within the retention period. Add consumers, or increase MessageRetentionPeriod. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumGroupBlocked
        expr: min by (account, region, queue, group) (squorum_queue_problem_start_time_seconds{problem="blocked-group"})
        labels:
          severity: critical
        annotations:
          summary: "The group {{ $labels.group }} of {{ $labels.queue }} has been blocked since {{ $value | humanizeTimestamp }}"
          description: "The first message of the group keeps failing or is overdue. Fix the consumer or delete the message. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumRedrivePolicyBroken
        expr: min by (account, region, queue) (squorum_queue_problem_start_time_seconds{problem=~"dead-letter-queue-missing|dead-letter-queue-denied|dead-letter-loop"})
        labels:
          severity: critical
        annotations:
          summary: "The redrive policy of {{ $labels.queue }} has had no effect since {{ $value | humanizeTimestamp }}"
          description: "The dead-letter queue does not exist, does not allow this queue, or leads back to it. Create it, or change its RedriveAllowPolicy or the redrive policy. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumMappingBroken
        expr: min by (account, region, queue) (squorum_queue_problem_start_time_seconds{problem="failing-function"})
        labels:
          severity: info
        annotations:
          summary: "The function that consumes {{ $labels.queue }} has been failing since {{ $value | humanizeTimestamp }}"
          description: "The function returns errors or cannot be called. Check that it is running, and read its log. Run `squorum queue show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.queue }}` for details."

      - alert: SquorumSubscriptionBroken
        expr: min by (account, region, topic, subscription) (squorum_subscription_problem_start_time_seconds)
        labels:
          severity: warning
        annotations:
          summary: "A subscription of {{ $labels.topic }} has been failing since {{ $value | humanizeTimestamp }}"
          description: "The endpoint returns errors, does not exist, rejects the topic or has recently lost notifications. Run `squorum topic show {{ $labels.account }}/{{ $labels.region }}/{{ $labels.topic }}` for the cause and the next step."

      - alert: SquorumScheduleGroupBroken
        expr: min by (account, region, schedule_group) (squorum_schedule_group_problem_start_time_seconds)
        labels:
          severity: warning
        annotations:
          summary: "The schedule group {{ $labels.schedule_group }} has had a problem since {{ $value | humanizeTimestamp }}"
          description: "Its runs keep failing, are waiting after a clock step, or have recently been lost. Run `squorum status` for the cause and the next step."

  - name: squorum-nodes
    rules:
      # With authentication enabled, a node needs a quorum to verify the scraper's credentials. Losing the
      # quorum therefore makes scrapes fail as well.
      - alert: SquorumClusterDown
        expr: max by (job) (up{job=~".*squorum.*"}) == 0 or on () absent(squorum_ready)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No Squorum node can be scraped"
          description: "Either all nodes are down, the cluster has authentication enabled and has lost its quorum, or the scraper's access key is being rejected. Run `squorum health` on each node."

      - alert: SquorumScrapeFails
        expr: up{job=~".*squorum.*"} == 0 and on (job) max by (job) (up) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "Either the node is down, or authentication is enabled and the node cannot reach a quorum. Run `squorum health` on the node."

      - alert: SquorumNodeDown
        expr: squorum_members_alive < squorum_members
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach all cluster members"
          description: "Another failure could make the cluster unavailable. Run `squorum status` to see which member is unreachable and what to do."

      - alert: SquorumNotServing
        expr: squorum_ready == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not ready to serve requests"
          description: "Run `squorum health` and `squorum status` on the node to see the cause."

      # A stalled leader may resign and be elected again, and a faulty node or link may work for a moment. The
      # next three rules use max_over_time() so that such an interruption does not reset them.
      - alert: SquorumGroupStalled
        expr: max_over_time(squorum_group_stalled[1m]) == 1
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "Raft group {{ $labels.group }} makes no progress under its leader {{ $labels.instance }}"
          description: "Requests that need this group fail. Run `squorum status` to look for a slow node, a cut link or a long round trip. If there is none, check the disks of the group's members. See docs/operate/partial-failures.md."

      # The conditions on the cost exclude a node that is impaired only by a cut link, which has its own alert, or
      # only by a round trip that the cluster allows.
      - alert: SquorumNodeImpaired
        expr: |
          max_over_time(squorum_impaired[2m]) == 1
          and on (job, instance) (
            max_over_time(squorum_cost_seconds{part="round_trip"}[2m]) > on (job, instance) squorum_max_round_trip_seconds
            or sum by (job, instance) (max_over_time(squorum_cost_seconds{part!="round_trip"}[2m])) > 0.025
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is much slower than the other nodes and hands over its leaderships"
          description: "Run `squorum status` to see whether its network, disk or CPU is the cause, and repair it. Until then, do not stop any other node. See docs/operate/partial-failures.md."

      - alert: SquorumLinkCut
        expr: max_over_time(squorum_link_cut[1m]) == 1
        for: 90s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ with printf \"squorum_node_info{id='%s'}\" $labels.member | query }}{{ . | first | label \"instance\" }}{{ else }}node {{ $labels.member }}{{ end }}, although both are running"
          description: "Repair the routes, firewall rules or DNS records between the two nodes. Until then, do not stop any other node. See docs/operate/partial-failures.md."

      # A node that is cut off considers most shards unavailable, so these rules take the minimum.
      - alert: SquorumShardUnavailable
        expr: min by (job) (squorum_shards_unavailable) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Shards without a majority: {{ $value }}"
          description: "The partitions on these shards cannot serve requests. Run `squorum status` to see which nodes must be started."

      - alert: SquorumShardUnderReplicated
        expr: min by (job) (squorum_shards_under_replicated) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Shards that have had too few replicas for 30 minutes: {{ $value }}"
          description: "The automatic repair has not finished. Run `squorum cluster rebalance status` to see whether it is blocked."

      - alert: SquorumTwoMembers
        expr: max(squorum_members) == 2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The cluster has only two members and cannot tolerate a failure"
          description: "Start a third node and add it with `squorum node add`."

      - alert: SquorumConnectionsAtLimit
        expr: squorum_connections > 0.9 * squorum_connections_max
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is close to its connection limit"
          description: "Once the limit is reached, new connections have to wait. Reduce the number of client connections, or raise the open-file limit if the node logged a warning about it at startup."

      # Every node reports an account's usage. For rates and connections, the busiest node counts.
      - alert: SquorumQuotaNearlyFull
        expr: max by (job, limit, subject) (squorum_quota_usage / squorum_quota_limit) >= 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subject }} is at {{ $value | humanizePercentage }} of the quota {{ $labels.limit }}"
          description: "Requests that would exceed the quota are rejected. Reduce the usage, or raise the limit on every node. See docs/reference/limits.md."

      - alert: SquorumDiskStandby
        expr: squorum_disk_standby == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is in standby because other files have filled its disk"
          description: "The node has stopped replicating, which reduces the cluster's redundancy. Free some space on the disk, and the node will catch up automatically."

      - alert: SquorumDiskFills
        expr: squorum_disk_room_bytes < 0.1 * squorum_disk_size_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B of disk space left for messages"
          description: "When the space runs out, sends are rejected, starting with the largest queues. Run `squorum queue list --order size` to find those queues."

      # Every replica reports the same messages, so the counts must not be added up.
      - alert: SquorumMessagesDamaged
        expr: max by (job) (squorum_damaged_messages) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Damaged messages cannot be delivered, because no intact copy has been found"
          description: "Their FIFO groups wait too. Start any members that are down. Then run `squorum scrub status` to list the messages, and delete those that have no other copies."

      - alert: SquorumStorageDamaged
        expr: squorum_storage_damaged == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The state store or log of {{ $labels.instance }} is damaged"
          description: "Keep all members running, and check the node's disk. Run `squorum status` to see whether the node can repair itself."

      # A pass starts six hours after the previous one and can take a day. The metric is 0 until the first
      # pass is complete.
      - alert: SquorumScrubOverdue
        expr: |
          time() - (squorum_scrub_completed_at_seconds > 0) > 48 * 3600
          or squorum_scrub_completed_at_seconds == 0 and squorum_scrub_completed_at_seconds offset 48h == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has not completed a scrub for two days"
          description: "Damage on its disk can go unnoticed. Run `squorum scrub status` to see the progress, and search the node's log for `could not complete a scrub`."

      - alert: SquorumLeadersChange
        expr: sum by (instance) (increase(squorum_group_leader_changes_total[10m])) > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is observing frequent leader changes"
          description: "The usual cause is a slow disk or network link. Compare squorum_log_sync_duration_seconds across the nodes."

  - name: squorum-security
    rules:
      - alert: SquorumCertificateExpiresSoon
        expr: |
          squorum_tls_certificate_expires_at_seconds - time() < 21 * 86400
          or squorum_cluster_tls_certificate_expires_at_seconds - time() < 21 * 86400
        labels:
          severity: warning
        annotations:
          summary: "A certificate on {{ $labels.instance }} expires in less than 21 days"
          description: "Run `squorum status` on the node to see which certificate is affected, and replace its files. The node reloads them without a restart."

      - alert: SquorumCertificateExpires
        expr: |
          squorum_tls_certificate_expires_at_seconds - time() < 3 * 86400
          or squorum_cluster_tls_certificate_expires_at_seconds - time() < 3 * 86400
        labels:
          severity: critical
        annotations:
          summary: "A certificate on {{ $labels.instance }} has expired or expires in less than 3 days"
          description: "Run `squorum status` on the node to see which certificate is affected, and replace its files. The node reloads them without a restart."

      - alert: SquorumCertificateReloadFails
        expr: |
          increase(squorum_tls_certificate_failed_reads_total[1h]) > 0
          or increase(squorum_cluster_tls_certificate_failed_reads_total[1h]) > 0
          or (squorum_tls_certificate_failed_reads_total > 0 or squorum_cluster_tls_certificate_failed_reads_total > 0)
            and on (job, instance) time() - process_start_time_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} could not load a renewed certificate"
          description: "The node keeps using the previous certificate until the new files are valid. Check the node's log for the file name and the error."

      - alert: SquorumKmsFailing
        expr: squorum_kms_failing == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "KMS requests from {{ $labels.instance }} are failing"
          description: "Client requests that need a key from the KMS will fail until the KMS is available again. Run `squorum status` to see the error."

      - alert: SquorumEncryptionPending
        expr: squorum_encryption_pending == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is configured for encryption at rest, but encryption is not active"
          description: "New messages are still stored in plaintext. Run `squorum status` to see what the cluster is waiting for."

      - alert: SquorumBackupTooOld
        expr: min by (job) (squorum_backup_age_seconds) > 26 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last successful backup is more than 26 hours old"
          description: "Check the job that runs `squorum backup create`."

      - alert: SquorumNeverBackedUp
        expr: count by (job) (squorum_ready) unless count by (job) (squorum_backup_age_seconds)
        for: 26h
        labels:
          severity: warning
        annotations:
          summary: "The cluster has never been backed up"
          description: "Schedule `squorum backup create`. Remove this rule if the cluster does not need backups."
