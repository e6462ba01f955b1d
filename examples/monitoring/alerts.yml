# Alerts for Prometheus on a cluster of Squorum. Each node is a target of its own, and what a node leads it
# alone counts: sums and maxima are over all nodes.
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

      - alert: SquorumTopicDrops
        expr: sum by (account, region, topic) (increase(squorum_topic_notifications_dropped_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A queue does not take the messages of {{ $labels.topic }}"
          description: "`squorum topic show {{ $labels.topic }}` and the nodes' logs tell which, and why."

      - alert: SquorumDeadLetters
        expr: sum by (account, region, queue) (increase(squorum_queue_dead_letters_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.queue }} has lost {{ $value | humanize }} messages to its dead-letter queue"
          description: "They were received too often and never deleted. `squorum queue show {{ $labels.queue }}` names the queue that has them, `squorum queue peek` shows them."

  - name: squorum-nodes
    rules:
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
