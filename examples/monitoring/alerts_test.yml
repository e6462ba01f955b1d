# Unit tests for alerts.yml. Run them with `promtool test rules alerts_test.yml`.
# Each series has one sample per minute. Each check lists all alerts that are firing at that time.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="squorum", instance="a"}', values: '1x4 0x10'}
      - {series: 'up{job="squorum", instance="b"}', values: '1x2 0x12'}
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x4 stale'}
    promql_expr_test:
      - expr: &firing count by (alertname, instance, queue, topic, function) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="SquorumScrapeFails", instance="b"}', value: 1}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="SquorumClusterDown"}', value: 1}

  - name: no target is discovered
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SquorumClusterDown"}', value: 1}

  - name: a node has lost its quorum
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '0x9'}
      - {series: 'squorum_members{job="squorum", instance="a"}', values: '3x9'}
      - {series: 'squorum_members_alive{job="squorum", instance="a"}', values: '1x9'}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SquorumNodeDown", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumNotServing", instance="a"}', value: 1}

  - name: a group that stalls repeatedly fires, and a single stall does not
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x15'}
      - {series: 'squorum_group_stalled{job="squorum", instance="a", group="meta"}', values: '0 1 0x13'}
      - {series: 'squorum_group_stalled{job="squorum", instance="a", group="shard-3"}', values: '0x4 1 0 1 0 1 0x5'}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="SquorumGroupStalled", instance="a"}', value: 1}
      - expr: *firing
        eval_time: 12m
        exp_samples: []
    alert_rule_test:
      - alertname: SquorumGroupStalled
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: squorum, instance: a, group: shard-3, severity: critical}
            exp_annotations:
              summary: Raft group shard-3 makes no progress under its leader a
              description: >-
                Requests that need this group fail. Run `squorum status` to look for a slow node, a cut link or a
                long round trip. If there is none, check the disks of the group's members. See
                docs/operate/partial-failures.md.

  - name: only an impaired node that needs a repair fires
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="disk"}', values: '1x9'}
      - {series: 'squorum_impaired{job="squorum", instance="disk"}', values: '1x9'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="disk", part="sync"}', values: '0.4x9'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="disk", part="pause"}', values: '0.001x9'}
      - {series: 'squorum_max_round_trip_seconds{job="squorum", instance="flapping"}', values: '0.1x9'}
      - {series: 'squorum_impaired{job="squorum", instance="flapping"}', values: '1 0 0 1 0 0 1 0 0 1'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="flapping", part="round_trip"}', values: '0.3 0 0 0.3 0 0 0.3 0 0 0.3'}
      - {series: 'squorum_max_round_trip_seconds{job="squorum", instance="distant"}', values: '0.1x9'}
      - {series: 'squorum_impaired{job="squorum", instance="distant"}', values: '1x9'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="distant", part="round_trip"}', values: '0.08x9'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="distant", part="pause"}', values: '0.001x9'}
      - {series: 'squorum_impaired{job="squorum", instance="busy"}', values: '0x9'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="busy", part="sync"}', values: '0.4x9'}
      - {series: 'squorum_impaired{job="squorum", instance="brief"}', values: '0 1 1 0x6'}
      - {series: 'squorum_cost_seconds{job="squorum", instance="brief", part="pause"}', values: '0 0.4 0.4 0x6'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SquorumNodeImpaired", instance="disk"}', value: 1}
          - {labels: '{alertname="SquorumNodeImpaired", instance="flapping"}', value: 1}

  - name: a cut link names both ends, by ID if the other end is not scraped
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x9'}
      - {series: 'squorum_node_info{job="squorum", instance="b", id="00000000000000b2", name="node2"}', values: '1x9'}
      - {series: 'squorum_link_cut{job="squorum", instance="a", member="00000000000000b2"}', values: '1x4 stale'}
      - {series: 'squorum_link_cut{job="squorum", instance="a", member="00000000000000c3"}', values: '1x4 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="SquorumLinkCut", instance="a"}', value: 2}
      - expr: *firing
        eval_time: 6m
        exp_samples: []
    alert_rule_test:
      - alertname: SquorumLinkCut
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: squorum, instance: a, member: 00000000000000b2, severity: warning}
            exp_annotations:
              summary: a cannot reach b, although both are running
              description: &cutDescription >-
                Repair the routes, firewall rules or DNS records between the two nodes. Until then, do not stop any
                other node. See docs/operate/partial-failures.md.
          - exp_labels: {job: squorum, instance: a, member: 00000000000000c3, severity: warning}
            exp_annotations:
              summary: a cannot reach node 00000000000000c3, although both are running
              description: *cutDescription

  - name: counters that first appear above zero
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '-9000x60'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="new"}', values: '_x20 1x40'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="rising"}', values: '0x19 1x40'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="quiet"}', values: '_x20 0x40'}
      - {series: 'squorum_topic_dead_letters_total{job="squorum", instance="a", topic="t"}', values: '_x20 1x40'}
      - {series: 'squorum_topic_notifications_dropped_total{job="squorum", instance="a", topic="t"}', values: '_x20 1x40'}
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples: []
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="SquorumDeadLetters", queue="new"}', value: 1}
          - {labels: '{alertname="SquorumDeadLetters", queue="rising"}', value: 1}
          - {labels: '{alertname="SquorumTopicDeadLetters", topic="t"}', value: 1}
          - {labels: '{alertname="SquorumTopicDrops", topic="t"}', value: 1}
      - expr: *firing
        eval_time: 40m
        exp_samples: []

  - name: a node restarts between two scrapes and its counter returns to the same value
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '-9000x19 1190x40'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="jobs"}', values: '1x60'}
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples: []
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="SquorumDeadLetters", queue="jobs"}', value: 1}
      - expr: *firing
        eval_time: 40m
        exp_samples: []

  - name: existing counts do not fire when Prometheus starts or misses scrapes
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x19 stale _x20 1x20'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '-9000x19 stale _x20 -9000x20'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="jobs"}', values: '7x19 stale _x20 7x20'}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 43m
        exp_samples: []

  - name: dead letters are reported as a whole number
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '-9000x60'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="jobs"}', values: '5x19 6x19 9x20'}
    alert_rule_test:
      - alertname: SquorumDeadLetters
        eval_time: 21m
        exp_alerts:
          - exp_labels: &labels {queue: jobs, severity: warning}
            exp_annotations:
              summary: 1 message from jobs was dead-lettered in the last 15 minutes
              description: &description >-
                Consumers repeatedly received these messages without deleting them. Run `squorum queue show jobs`
                to find the dead-letter queue, and `squorum queue peek` to inspect its messages.
      - alertname: SquorumDeadLetters
        eval_time: 41m
        exp_alerts:
          - exp_labels: *labels
            exp_annotations:
              summary: 3 messages from jobs were dead-lettered in the last 15 minutes
              description: *description

  - name: dropped notifications are critical and are added up over the nodes
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_ready{job="squorum", instance="b"}', values: '1x60'}
      - {series: 'squorum_topic_notifications_dropped_total{job="squorum", instance="a", topic="t"}', values: '0x19 1x19 3x20'}
      - {series: 'squorum_topic_notifications_dropped_total{job="squorum", instance="b", topic="t"}', values: '_x40 3x20'}
    alert_rule_test:
      - alertname: SquorumTopicDrops
        eval_time: 21m
        exp_alerts:
          - exp_labels: &dropLabels {topic: t, severity: critical}
            exp_annotations:
              summary: 1 notification from topic t was dropped in the last 10 minutes
              description: &dropDescription >-
                Neither a subscriber nor its dead-letter queue accepted the notifications, so they are lost. Run
                `squorum topic show t` to find the subscription and the cause.
      - alertname: SquorumTopicDrops
        eval_time: 41m
        exp_alerts:
          - exp_labels: *dropLabels
            exp_annotations:
              summary: 5 notifications from topic t were dropped in the last 10 minutes
              description: *dropDescription

  - name: a version that does not export its start time
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_queue_dead_letters_total{job="squorum", instance="a", queue="jobs"}', values: '1x60'}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="SquorumDeadLetters", queue="jobs"}', value: 1}
      - expr: *firing
        eval_time: 20m
        exp_samples: []

  - name: certificates
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_tls_certificate_expires_at_seconds{job="squorum", instance="a"}', values: '7776000x4 864000x4 7776000x20'}
      - {series: 'squorum_cluster_tls_certificate_expires_at_seconds{job="squorum", instance="a"}', values: '7776000x9 0x4 7776000x20'}
      - {series: 'squorum_cluster_tls_certificate_failed_reads_total{job="squorum", instance="a"}', values: '0x19 1x10'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SquorumCertificateExpiresSoon", instance="a"}', value: 1}
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="SquorumCertificateExpiresSoon", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumCertificateExpires", instance="a"}', value: 1}
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="SquorumCertificateReloadFails", instance="a"}', value: 1}

  - name: a certificate could not be reloaded before the first scrape
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x5'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '0x5'}
      - {series: 'squorum_tls_certificate_failed_reads_total{job="squorum", instance="a"}', values: '1x5'}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SquorumCertificateReloadFails", instance="a"}', value: 1}

  - name: both certificates expire
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_tls_certificate_expires_at_seconds{job="squorum", instance="a"}', values: '864000x9'}
      - {series: 'squorum_cluster_tls_certificate_expires_at_seconds{job="squorum", instance="a"}', values: '864000x9'}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="SquorumCertificateExpiresSoon", instance="a"}', value: 1}

  - name: encryption
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_kms_failing{job="squorum", instance="a"}', values: '0x4 1x20 0x9'}
      - {series: 'squorum_encryption_pending{job="squorum", instance="a"}', values: '0x4 1x20 0x9'}
      - {series: 'squorum_unreadable_messages{job="squorum", instance="a", queue="jobs"}', values: '0x4 2x20 0x9'}
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples: []
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="SquorumKmsFailing", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumEncryptionPending", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumUnreadableMessages", queue="jobs"}', value: 1}
      - expr: *firing
        eval_time: 27m
        exp_samples: []

  - name: disks
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_disk_standby{job="squorum", instance="a"}', values: '0x4 1x9'}
      - {series: 'squorum_disk_size_bytes{job="squorum", instance="a"}', values: '1000x20'}
      - {series: 'squorum_disk_room_bytes{job="squorum", instance="a"}', values: '500x4 50x9'}
      - {series: 'squorum_group_leader_changes_total{job="squorum", instance="a"}', values: '0x4 40x9'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="SquorumDiskStandby", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumDiskFills", instance="a"}', value: 1}
          - {labels: '{alertname="SquorumLeadersChange", instance="a"}', value: 1}

  - name: members and connections
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_members{job="squorum", instance="a"}', values: '3x4 2x20'}
      - {series: 'squorum_connections{job="squorum", instance="a"}', values: '10x4 546x20'}
      - {series: 'squorum_connections_max{job="squorum", instance="a"}', values: '546x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="SquorumTwoMembers"}', value: 1}
          - {labels: '{alertname="SquorumConnectionsAtLimit", instance="a"}', value: 1}

  - name: a queue without consumers
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_queue_oldest_message_age_seconds{job="squorum", instance="a", queue="jobs"}', values: '0+60x20'}
      - {series: 'squorum_queue_messages{job="squorum", instance="a", queue="jobs", state="visible"}', values: '1x20'}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="SquorumQueueWaits", queue="jobs"}', value: 1}

  - name: functions
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      # Another node takes over the failing function, which then recovers.
      - {series: 'squorum_function_triggers{instance="a", function="resize", state="failing"}', values: '1x3 0x30'}
      - {series: 'squorum_function_triggers{instance="b", function="resize", state="failing"}', values: '0x3 1x6 0x23'}
      - {series: 'squorum_function_backlog_messages{instance="a", function="resize"}', values: '5x3 0x30'}
      - {series: 'squorum_function_backlog_messages{instance="b", function="resize"}', values: '0x3 5x30'}
      # The last calls failed, but nothing is waiting.
      - {series: 'squorum_function_triggers{instance="a", function="quiet", state="failing"}', values: '1x30'}
      - {series: 'squorum_function_backlog_messages{instance="a", function="quiet"}', values: '0x30'}
      - {series: 'squorum_function_triggers{instance="a", function="removed", state="idle"}', values: '1x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SquorumFunctionFailing", function="resize"}', value: 1}
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="SquorumFunctionIdle", function="removed"}', value: 1}

  - name: subscriptions to URLs
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'squorum_subscription_endpoints{instance="a", topic="orders", state="failing"}', values: '1x9 0x20'}
      - {series: 'squorum_subscription_backlog_messages{instance="a", topic="orders"}', values: '3x30'}
      - {series: 'squorum_subscription_oldest_message_age_seconds{instance="a", topic="orders"}', values: '0+60x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SquorumSubscriptionFailing", topic="orders"}', value: 1}
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="SquorumSubscriptionWaits", topic="orders"}', value: 1}

  - name: schedules
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x60'}
      - {series: 'process_start_time_seconds{job="squorum", instance="a"}', values: '0x60'}
      # These runs were skipped before the first scrape.
      - {series: 'squorum_schedule_runs_total{job="squorum", instance="a", outcome="skipped"}', values: '7x60'}
      - {series: 'squorum_schedule_runs_total{job="squorum", instance="a", outcome="enqueued"}', values: '0+5x60'}
      - {series: 'squorum_schedule_runs_total{job="squorum", instance="a", outcome="dropped"}', values: '0x20 1x40'}
      - {series: 'squorum_schedule_runs_total{job="squorum", instance="a", outcome="dead_lettered"}', values: '0x20 2x40'}
      - {series: 'squorum_schedule_group_problem_start_time_seconds{instance="a", schedule_group="default"}', values: '_x21 1260x5 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SquorumScheduleRunsLost"}', value: 1}
      - expr: *firing
        eval_time: 15m
        exp_samples: []
      - expr: *firing
        eval_time: 23m
        exp_samples:
          - {labels: '{alertname="SquorumScheduleRunsLost"}', value: 1}
          - {labels: '{alertname="SquorumScheduleDeadLetters"}', value: 1}
          - {labels: '{alertname="SquorumScheduleGroupBroken"}', value: 1}
      - expr: *firing
        eval_time: 40m
        exp_samples: []

  - name: backups that have stopped
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x1620'}
      - {series: 'squorum_backup_age_seconds{job="squorum", instance="a"}', values: '0+60x1620'}
    promql_expr_test:
      - expr: *firing
        eval_time: 26h
        exp_samples: []
      - expr: *firing
        eval_time: 26h10m
        exp_samples:
          - {labels: '{alertname="SquorumBackupTooOld"}', value: 1}

  - name: shards that lack replicas
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x45'}
      - {series: 'squorum_shards_under_replicated{job="squorum", instance="a"}', values: '8x45'}
      - {series: 'squorum_shards_unavailable{job="squorum", instance="a"}', values: '0x35 1x9'}
      - {series: 'squorum_shards_unavailable{job="squorum", instance="b"}', values: '24x45'}
    promql_expr_test:
      - expr: *firing
        eval_time: 29m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="SquorumShardUnavailable"}', value: 1}
          - {labels: '{alertname="SquorumShardUnderReplicated"}', value: 1}

  - name: damage that is not repaired promptly
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x20'}
      - {series: 'squorum_damaged_messages{job="squorum", instance="a"}', values: '3x2 0x5 2x11'}
      - {series: 'squorum_damaged_messages{job="squorum", instance="b"}', values: '0x8 2x11'}
      - {series: 'squorum_storage_damaged{job="squorum", instance="a"}', values: '1x2 0x17'}
      - {series: 'squorum_storage_damaged{job="squorum", instance="b"}', values: '1x20'}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 13m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="SquorumMessagesDamaged"}', value: 1}
          - {labels: '{alertname="SquorumStorageDamaged", instance="b"}', value: 1}

  # These cases share one test, because evaluating the rules for two days is slow.
  - name: no backup at all, and scrubs that have stopped or never finish
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x3000'}
      - {series: 'squorum_scrub_completed_at_seconds{job="squorum", instance="stopped"}', values: '1x3000'}
      - {series: 'squorum_scrub_completed_at_seconds{job="squorum", instance="never"}', values: '0x3000'}
      - {series: 'squorum_scrub_completed_at_seconds{job="squorum", instance="slow"}', values: '0x1799 108000x1200'}
      - {series: 'squorum_scrub_completed_at_seconds{job="squorum", instance="new"}', values: '_x2000 0x1000'}
    promql_expr_test:
      - expr: *firing
        eval_time: 25h
        exp_samples: []
      - expr: *firing
        eval_time: 26h10m
        exp_samples:
          - {labels: '{alertname="SquorumNeverBackedUp"}', value: 1}
      - expr: *firing
        eval_time: 48h
        exp_samples:
          - {labels: '{alertname="SquorumNeverBackedUp"}', value: 1}
      - expr: *firing
        eval_time: 49h10m
        exp_samples:
          - {labels: '{alertname="SquorumNeverBackedUp"}', value: 1}
          - {labels: '{alertname="SquorumScrubOverdue", instance="stopped"}', value: 1}
          - {labels: '{alertname="SquorumScrubOverdue", instance="never"}', value: 1}

  - name: problems that the nodes diagnose
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x9'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="poison-message"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="hung-consumer"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="expiring-messages"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="blocked-group"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="dead-letter-queue-missing"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="q", problem="failing-function"}', values: '_ 50x2 stale'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", queue="slow", problem="backlog"}', values: '50x9'}
      - {series: 'squorum_subscription_problem_start_time_seconds{instance="a", topic="t"}', values: '_ 50x2 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="SquorumPoisonMessage", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumHungConsumer", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumMessagesExpiring", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumGroupBlocked", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumRedrivePolicyBroken", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumMappingBroken", queue="q"}', value: 1}
          - {labels: '{alertname="SquorumSubscriptionBroken", topic="t"}', value: 1}
      - expr: *firing
        eval_time: 5m
        exp_samples: []

  - name: a blocked group is named with its start time
    interval: 1m
    input_series:
      - {series: 'squorum_queue_problem_start_time_seconds{instance="a", account="1", region="r", queue="q.fifo", problem="blocked-group", group="g7"}', values: '60x3'}
      - {series: 'squorum_queue_problem_start_time_seconds{instance="b", account="1", region="r", queue="q.fifo", problem="blocked-group", group="g7"}', values: '61x3'}
    alert_rule_test:
      - eval_time: 1m
        alertname: SquorumGroupBlocked
        exp_alerts:
          - exp_labels: {severity: critical, account: "1", region: r, queue: q.fifo, group: g7}
            exp_annotations:
              summary: The group g7 of q.fifo has been blocked since 1970-01-01 00:01:00 +0000 UTC
              description: The first message of the group keeps failing or is overdue. Fix the consumer or delete the message. Run `squorum queue show 1/r/q.fifo` for details.

  - name: a nearly full quota raises one alert for all nodes
    interval: 1m
    input_series:
      - {series: 'squorum_ready{job="squorum", instance="a"}', values: '1x12'}
      - {series: 'squorum_quota_usage{job="squorum", instance="a", limit="max-queues-per-account", subject="1"}', values: '89 90x7 89x3'}
      - {series: 'squorum_quota_limit{job="squorum", instance="a", limit="max-queues-per-account", subject="1"}', values: '100x12'}
      - {series: 'squorum_quota_usage{job="squorum", instance="b", limit="max-queues-per-account", subject="1"}', values: '89 90x7 89x3'}
      - {series: 'squorum_quota_limit{job="squorum", instance="b", limit="max-queues-per-account", subject="1"}', values: '100x12'}
      - {series: 'squorum_quota_usage{job="squorum", instance="a", limit="max-queues-per-account", subject="2"}', values: '100x12'}
      - {series: 'squorum_quota_limit{job="squorum", instance="a", limit="max-queues-per-account", subject="2"}', values: '1000x12'}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SquorumQuotaNearlyFull"}', value: 1}
      - expr: *firing
        eval_time: 9m
        exp_samples: []
    alert_rule_test:
      - eval_time: 6m
        alertname: SquorumQuotaNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, job: squorum, limit: max-queues-per-account, subject: "1"}
            exp_annotations:
              summary: 1 is at 90% of the quota max-queues-per-account
              description: Requests that would exceed the quota are rejected. Reduce the usage, or raise the limit on every node. See docs/reference/limits.md.
