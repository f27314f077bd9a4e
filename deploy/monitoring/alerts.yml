# Alert rules for Warren; alerts_test.yml shows each one fire. docs/monitor/prometheus.md
# critical: clients are blocked now. warning: one more failure would block them, or they are slowed.
groups:
  - name: warren-nodes
    rules:
      - alert: WarrenNodeDown
        expr: up{job=~".*warren.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unreachable. Start it before another node fails."
          runbook_url: docs/monitor/troubleshooting.md#node_down

      - alert: WarrenNodeDoesNotServe
        expr: warren_serving == 0 unless warren_drained == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but does not serve clients. Run 'warrenctl status' for the reason."
          runbook_url: docs/monitor/troubleshooting.md#not_serving

      - alert: WarrenPublishersBlockedByMemory
        expr: rabbitmq_alarms_memory_used_watermark == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is above vm_memory_high_watermark and blocks publishers. Consume messages, or raise the limit."
          runbook_url: docs/monitor/troubleshooting.md#memory_alarm

      - alert: WarrenPublishersBlockedByDisk
        expr: rabbitmq_alarms_free_disk_space_watermark == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is below disk_free_limit and blocks publishers. Free disk space as warrenctl diagnose advises."
          runbook_url: docs/monitor/troubleshooting.md#disk_alarm

      - alert: WarrenDiskFillsUp
        expr: >-
          predict_linear(rabbitmq_disk_space_available_bytes[1h], 4 * 3600)
          < rabbitmq_disk_space_available_limit_bytes
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will reach disk_free_limit within four hours at the current rate. Consume queues, lower the retention of streams and topics, or enlarge the disk."
          runbook_url: docs/monitor/troubleshooting.md#disk_low

      - alert: WarrenFewConnectionsLeft
        expr: rabbitmq_process_open_tcp_sockets / rabbitmq_process_max_tcp_sockets > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of its connection limit. Check warren.max_connections and ulimit -n."
          runbook_url: docs/monitor/troubleshooting.md#connections_high

  - name: warren-replication
    rules:
      - alert: WarrenNoMajority
        expr: max without (group) (warren_raft_last_majority_age_seconds) > 15
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the quorum of a Raft group, whose queues are unavailable there. Check the other nodes and the network."
          runbook_url: docs/monitor/troubleshooting.md#no_leader

      - alert: WarrenReplicaSuspended
        expr: warren_raft_replica_suspended == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot apply the log of Raft group {{ $labels.group }}, and no other replica has repaired it. 'warrenctl diagnose' names its queues and the next step."
          runbook_url: docs/monitor/troubleshooting.md#group_failed

      - alert: WarrenScaledDownWithoutLeave
        expr: max without (instance, pod) (warren_members_without_pod) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} members have no pod, probably because the StatefulSet was scaled down before they left. Keep their volumes, scale it back up, and run 'warrenctl leave' first."
          runbook_url: docs/monitor/troubleshooting.md#scaled_down_without_leave

      - alert: WarrenFrequentElections
        expr: max without (group) (increase(warren_raft_elections_total[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports frequent leader elections. Check the network, disks and CPU."
          runbook_url: docs/monitor/troubleshooting.md#frequent-elections

      - alert: WarrenReplicaAway
        expr: min without (group, instance, pod) (warren_raft_replica_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Leaders cannot reach {{ $labels.replica }}, so its queues have one replica fewer. Check that node and the network."
          runbook_url: docs/monitor/troubleshooting.md#node_down

      - alert: WarrenReplicaLags
        expr: max without (group, instance, pod) (warren_raft_replica_lag_entries) > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.replica }} is over 1,000 log entries behind a leader. Check its disk and network."
          runbook_url: docs/monitor/troubleshooting.md#replica_lag

      - alert: WarrenSlowCommits
        expr: >-
          histogram_quantile(0.99,
            sum without (group) (rate(warren_raft_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 commit latency above 0.5 s. Check the disks and the network."
          runbook_url: docs/monitor/troubleshooting.md#slow-commits

      - alert: WarrenSlowDisk
        expr: histogram_quantile(0.99, rate(warren_store_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a p99 fsync latency above 0.25 s. Check its disk."
          runbook_url: docs/monitor/troubleshooting.md#slow_fsync

      - alert: WarrenDiskStandsStill
        expr: warren_store_write_age_seconds > 10
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has waited over 10 s for one write. Check whether its disk is full or failing."
          runbook_url: docs/monitor/troubleshooting.md#a-stuck-write

  - name: warren-messages
    rules:
      - alert: WarrenUnroutableMessagesDropped
        expr: increase(rabbitmq_global_messages_unroutable_dropped_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops unroutable messages. Check the bindings and routing keys."
          runbook_url: docs/monitor/troubleshooting.md#unroutable_dropped

      # Each node names its ten worst queues, until a minute after their last loss.
      - alert: WarrenDeadLettersLost
        expr: max without (instance, pod) (max_over_time(warren_loss_finding_messages{finding="dead_letters_lost"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Dead letters of queue '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}' have reached no queue. Check its dead-letter exchange."
          runbook_url: docs/monitor/troubleshooting.md#dead_letters_lost

      - alert: WarrenDeadLettersWaiting
        expr: max without (instance, pod) (warren_loss_finding_messages{finding="dead_letters_waiting"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}' cannot forward its dead letters. Run 'warrenctl diagnose' to see why."
          runbook_url: docs/monitor/troubleshooting.md#dead_letters_waiting

      - alert: WarrenMessagesDamaged
        expr: max without (instance, pod) (max_over_time(warren_loss_finding_messages{finding="messages_damaged"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Queue '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}' has lost messages whose bodies were missing. Check the nodes' logs and disks."
          runbook_url: docs/monitor/troubleshooting.md#messages_damaged

      # The nodes apply the settings warren.diagnose.*, and each names its ten worst queues.
      - alert: WarrenConsumerStuck
        expr: warren_stuck_consumer_seconds > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Consumer '{{ $labels.consumer_tag }}' of client '{{ $labels.client }}' has held a message of queue '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}' for {{ $value | humanizeDuration }}. Check the application, or close the connection '{{ $labels.connection }}' to requeue its messages."
          runbook_url: docs/monitor/troubleshooting.md#stuck_consumer

      # A queue's leader may change, which must not restart the alert.
      - alert: WarrenBacklogOld
        expr: max without (instance, pod) (warren_old_backlog_seconds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A message has waited for {{ $value | humanizeDuration }} in queue '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}'. Check its consumers, or add more."
          runbook_url: docs/monitor/troubleshooting.md#old_backlog

      # The stream's leader and its slowest consumer may change. A replay of old records gets time.
      - alert: WarrenStreamConsumerBehind
        expr: max without (instance, pod, consumer) (warren_stream_behind_records) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A consumer of stream '{{ $labels.queue }}' in vhost '{{ $labels.vhost }}' is {{ $value | humanize }} records behind. Run 'warrenctl diagnose' to see which."
          runbook_url: docs/monitor/troubleshooting.md#consumer_lag

      - alert: WarrenKafkaGroupBehind
        expr: max without (instance, pod) (warren_kafka_group_behind_records) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Kafka group '{{ $labels.group }}' is {{ $value | humanize }} records behind in topic '{{ $labels.topic }}' in vhost '{{ $labels.vhost }}'. Run 'warrenctl show_kafka_group' to see where."
          runbook_url: docs/monitor/troubleshooting.md#consumer_lag

      - alert: WarrenKafkaGroupRebalancing
        expr: max without (instance, pod) (warren_kafka_group_rebalancing_seconds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Kafka group '{{ $labels.group }}' in vhost '{{ $labels.vhost }}' has kept rebalancing for {{ $value | humanizeDuration }}. Check whether its consumers restart, or poll too rarely."
          runbook_url: docs/monitor/troubleshooting.md#group_rebalancing

      - alert: WarrenKafkaTransactionOld
        expr: max without (instance, pod) (warren_kafka_old_transaction_seconds) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Kafka transaction '{{ $labels.transactional_id }}' in vhost '{{ $labels.vhost }}' has held readers back for {{ $value | humanizeDuration }}. Check its producer, or run 'warrenctl abort_kafka_transaction'."
          runbook_url: docs/monitor/troubleshooting.md#old_transaction

      - alert: WarrenCleanerStuck
        expr: warren_cleaner_stuck_streams > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot clean {{ $value }} partitions of compacted topics, so they keep growing. Run 'warrenctl diagnose' to see why."
          runbook_url: docs/monitor/troubleshooting.md#cleaner_stuck

      - alert: WarrenQueuePaused
        expr: sum without (instance, pod) (warren_queues_paused) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Queues have been paused for an hour, currently {{ $value }}. Run 'warrenctl diagnose' to see which, and resume them."
          runbook_url: docs/monitor/troubleshooting.md#queue_paused

      # A vhost at its limit is full only until the next acknowledgement, so this looks back.
      - alert: WarrenVhostStorageFull
        expr: max without (instance, pod) (max_over_time(warren_vhosts_storage_full[2m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A vhost has reached max-stored-bytes, and its publishers are refused. Run 'warrenctl list_storage_limits', and consume its messages or raise its limit."
          runbook_url: docs/monitor/troubleshooting.md#vhost_storage_full

      - alert: WarrenVhostStorageHigh
        expr: max without (instance, pod) (warren_vhosts_storage_highest_ratio) >= 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A vhost stores {{ $value | humanizePercentage }} of its max-stored-bytes. Run 'warrenctl list_storage_limits', and consume its messages or raise its limit."
          runbook_url: docs/monitor/troubleshooting.md#vhost_storage_high

  # Links move between nodes, which must not restart an alert.
  - name: warren-federation
    rules:
      - alert: WarrenFederationDown
        expr: sum without (instance, pod) (warren_federation_links_down) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Federation upstream '{{ $labels.upstream }}' in vhost '{{ $labels.vhost }}' has links that are down or blocked, currently {{ $value }}. Run 'warrenctl federation_status --only-down' for the reason."
          runbook_url: docs/monitor/troubleshooting.md#federation_down

      - alert: WarrenFederationBehind
        expr: sum without (instance, pod) (warren_federation_behind_messages) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The links of federation upstream '{{ $labels.upstream }}' in vhost '{{ $labels.vhost }}' are {{ $value | humanize }} messages behind. Run 'warrenctl diagnose' to see which."
          runbook_url: docs/monitor/troubleshooting.md#federation_behind

      - alert: WarrenFederationPaused
        expr: sum without (instance, pod, status) (rabbitmq_federation_links{status="paused"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Federation links have been paused for an hour, currently {{ $value }}. Run 'warrenctl diagnose' to see how to resume them."
          runbook_url: docs/monitor/troubleshooting.md#federation_paused

  - name: warren-certificates
    rules:
      - alert: WarrenCertificateExpiring
        expr: warren_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses a certificate from {{ $labels.file }} that expires within 14 days. Renew it."
          runbook_url: docs/monitor/troubleshooting.md#certificates

      - alert: WarrenRevocationListExpiring
        expr: warren_crl_expiring == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses a revocation list from {{ $labels.file }} that expires soon or has expired. Install a new one."
          runbook_url: docs/monitor/troubleshooting.md#expiring_crl

      - alert: WarrenCertificateUnusable
        expr: warren_certificate_alarm == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has an expired certificate or revocation list, or cannot reload one. Run warrenctl status."
          runbook_url: docs/monitor/troubleshooting.md#certificates

      # Open connections lose their grants after five minutes.
      - alert: WarrenAuthBackendUnavailable
        expr: warren_auth_backend_unavailable == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach its {{ $labels.backend }} authentication server. Run warrenctl diagnose."
          runbook_url: docs/monitor/troubleshooting.md#auth_backend_unavailable

  - name: warren-backups
    rules:
      # For daily backups. The metric is absent until the first backup is complete.
      - alert: WarrenBackupTooOld
        expr: time() - max without (instance, pod) (warren_last_backup_timestamp_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last complete backup is {{ $value | humanizeDuration }} old. Check the job that runs 'warrenctl backup'."
          runbook_url: docs/monitor/troubleshooting.md#an-old-backup

      # The archive's metrics are absent without an archive. Its first copy may take an hour.
      - alert: WarrenArchiveBehind
        expr: >-
          max without (instance, pod) (warren_archive_lag_seconds > 3600
          or warren_archive_lag_seconds and ignoring (state) warren_archive_state{state="behind"} == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The archive lacks the changes of the last {{ $value | humanizeDuration }}. Run 'warrenctl archive_status'."
          runbook_url: docs/monitor/troubleshooting.md#archive_behind

      - alert: WarrenArchiveFailing
        expr: max without (instance, pod, state) (warren_archive_failing or warren_archive_state{state="halted"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The archive is failing or has halted. Run 'warrenctl archive_status' for the reason."
          runbook_url: docs/monitor/troubleshooting.md#archive_failing

      - alert: WarrenArchiveGap
        expr: time() - max without (instance, pod) (warren_archive_last_gap_timestamp_seconds > 0) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The archive cannot be restored to a period that ended {{ $value | humanizeDuration }} ago. 'warrenctl archive_status' lists its gaps."
          runbook_url: docs/monitor/troubleshooting.md#archive_gap
