# promtool test rules deploy/monitoring/alerts_test.yml
# After an hour every alert fires for the node named sick, and none for the one named sound.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="sick",job="warren"}', values: 0x60}
      - {series: 'up{instance="sound",job="warren"}', values: 1x60}
      - {series: 'warren_serving{instance="sick"}', values: 0x60}
      - {series: 'warren_serving{instance="sound"}', values: 0x60}
      - {series: 'warren_drained{instance="sick"}', values: 0x60}
      - {series: 'warren_drained{instance="sound"}', values: 1x60}
      - {series: 'rabbitmq_alarms_memory_used_watermark{instance="sick"}', values: 1x60}
      - {series: 'rabbitmq_alarms_memory_used_watermark{instance="sound"}', values: 0x60}
      - {series: 'rabbitmq_alarms_free_disk_space_watermark{instance="sick"}', values: 1x60}
      - {series: 'rabbitmq_alarms_free_disk_space_watermark{instance="sound"}', values: 0x60}
      - {series: 'rabbitmq_disk_space_available_bytes{instance="sick"}', values: 2000-10x60}
      - {series: 'rabbitmq_disk_space_available_bytes{instance="sound"}', values: 2000-1x60}
      - {series: 'rabbitmq_disk_space_available_limit_bytes{instance="sick"}', values: 50x60}
      - {series: 'rabbitmq_disk_space_available_limit_bytes{instance="sound"}', values: 50x60}
      - {series: 'rabbitmq_process_open_tcp_sockets{instance="sick"}', values: 95x60}
      - {series: 'rabbitmq_process_open_tcp_sockets{instance="sound"}', values: 80x60}
      - {series: 'rabbitmq_process_max_tcp_sockets{instance="sick"}', values: 100x60}
      - {series: 'rabbitmq_process_max_tcp_sockets{instance="sound"}', values: 100x60}
      - {series: 'warren_raft_last_majority_age_seconds{instance="sick",group="1"}', values: 0+60x60}
      - {series: 'warren_raft_last_majority_age_seconds{instance="sound",group="1"}', values: 2x60}
      - {series: 'warren_raft_replica_suspended{instance="sick",group="1"}', values: 1x60}
      - {series: 'warren_raft_replica_suspended{instance="sound",group="1"}', values: 0x59 1}
      - {series: 'warren_raft_elections_total{instance="sick",group="1"}', values: 0+1x60}
      - {series: 'warren_raft_elections_total{instance="sound",group="1"}', values: 1x50 3x10}
      - {series: 'warren_raft_replica_up{group="1",replica="sick"}', values: 0x60}
      - {series: 'warren_raft_replica_up{group="1",replica="sound"}', values: 1x59 0}
      - {series: 'warren_raft_replica_lag_entries{group="1",replica="sick"}', values: 5000x60}
      - {series: 'warren_raft_replica_lag_entries{group="1",replica="sound"}', values: 3x55 5000x5}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sick",le="0.1"}', values: 0x60}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sound",le="0.1"}', values: 0+60x60}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sick",le="1"}', values: 0+60x60}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sound",le="1"}', values: 0+60x60}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sick",le="+Inf"}', values: 0+60x60}
      - {series: 'warren_raft_commit_duration_seconds_bucket{instance="sound",le="+Inf"}', values: 0+60x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sick",le="0.1"}', values: 0x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sound",le="0.1"}', values: 0+60x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sick",le="1"}', values: 0+60x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sound",le="1"}', values: 0+60x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sick",le="+Inf"}', values: 0+60x60}
      - {series: 'warren_store_fsync_duration_seconds_bucket{instance="sound",le="+Inf"}', values: 0+60x60}
      - {series: 'warren_store_write_age_seconds{instance="sick"}', values: 0+60x60}
      - {series: 'warren_store_write_age_seconds{instance="sound"}', values: 1x60}
      - {series: 'rabbitmq_global_messages_unroutable_dropped_total{instance="sick"}', values: 0+1x60}
      - {series: 'rabbitmq_global_messages_unroutable_dropped_total{instance="sound"}', values: 7x60}
      - {series: 'warren_certificate_expiry_timestamp_seconds{instance="sick"}', values: 1200000x60}
      - {series: 'warren_certificate_expiry_timestamp_seconds{instance="sound"}', values: 1300000x60}
      - {series: 'warren_cleaner_stuck_streams{instance="sick"}', values: 2x60}
      - {series: 'warren_cleaner_stuck_streams{instance="sound"}', values: 0x55 1x5}
      - {series: 'warren_crl_expiring{instance="sick"}', values: 1x60}
      - {series: 'warren_crl_expiring{instance="sound"}', values: 0x60}
      - {series: 'warren_certificate_alarm{instance="sick"}', values: 1x60}
      - {series: 'warren_certificate_alarm{instance="sound"}', values: 0x60}
      - {series: 'warren_auth_backend_unavailable{instance="sick"}', values: 1x60}
      - {series: 'warren_auth_backend_unavailable{instance="sound"}', values: 0x60}
    promql_expr_test:
      - expr: count by (alertname, instance, replica) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="WarrenNodeDown",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenNodeDoesNotServe",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenPublishersBlockedByMemory",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenPublishersBlockedByDisk",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenDiskFillsUp",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenFewConnectionsLeft",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenNoMajority",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenReplicaSuspended",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenFrequentElections",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenReplicaAway",replica="sick"}', value: 1}
          - {labels: '{alertname="WarrenReplicaLags",replica="sick"}', value: 1}
          - {labels: '{alertname="WarrenSlowCommits",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenSlowDisk",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenDiskStandsStill",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenUnroutableMessagesDropped",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenCleanerStuck",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenCertificateExpiring",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenRevocationListExpiring",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenCertificateUnusable",instance="sick"}', value: 1}
          - {labels: '{alertname="WarrenAuthBackendUnavailable",instance="sick"}', value: 1}

  # One alert for each cluster. A pod that is replaced slowly does not cause one.
  - interval: 1m
    input_series:
      - {series: 'warren_members_without_pod{job="sick",instance="a"}', values: 0x5 2x5}
      - {series: 'warren_members_without_pod{job="sick",instance="b"}', values: 0x5 2x5}
      - {series: 'warren_members_without_pod{job="sound",instance="c"}', values: 0x9 1}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="WarrenScaledDownWithoutLeave",job="sick"}', value: 1}

  # One alert for each cluster. A node that has missed the latest backup does not cause one.
  - interval: 5m
    input_series:
      - {series: 'warren_last_backup_timestamp_seconds{job="sick",instance="a"}', values: 0x324}
      - {series: 'warren_last_backup_timestamp_seconds{job="sick",instance="b"}', values: 0x324}
      - {series: 'warren_last_backup_timestamp_seconds{job="sound",instance="c"}', values: 0x324}
      - {series: 'warren_last_backup_timestamp_seconds{job="sound",instance="d"}', values: 0x288 86400x36}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 25h
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="WarrenBackupTooOld",job="sick"}', value: 1}

  # One alert for each cluster. A short failure, a first copy and an old gap cause none.
  - interval: 1m
    input_series:
      - {series: 'warren_archive_state{job="behind",instance="a",state="behind"}', values: 1x90}
      - {series: 'warren_archive_state{job="behind",instance="b",state="behind"}', values: 1x90}
      - {series: 'warren_archive_lag_seconds{job="behind",instance="a"}', values: 30x90}
      - {series: 'warren_archive_lag_seconds{job="behind",instance="b"}', values: 31x90}
      - {series: 'warren_archive_state{job="stuck",instance="c",state="behind"}', values: 0x90}
      - {series: 'warren_archive_lag_seconds{job="stuck",instance="c"}', values: 0+60x90}
      - {series: 'warren_archive_failing{job="failing",instance="d"}', values: 1x90}
      - {series: 'warren_archive_state{job="failing",instance="d",state="halted"}', values: 0x90}
      - {series: 'warren_archive_failing{job="halted",instance="e"}', values: 0x90}
      - {series: 'warren_archive_state{job="halted",instance="e",state="halted"}', values: 1x90}
      - {series: 'warren_archive_last_gap_timestamp_seconds{job="gap",instance="f"}', values: 0x9 600x80}
      - {series: 'warren_archive_last_gap_timestamp_seconds{job="sound",instance="g"}', values: 0x90}
      - {series: 'warren_archive_failing{job="sound",instance="g"}', values: 0x28 1 1 0x59}
      - {series: 'warren_archive_state{job="sound",instance="g",state="behind"}', values: 0x28 1 1 0x59}
      - {series: 'warren_archive_lag_seconds{job="sound",instance="g"}', values: 1x90}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="WarrenArchiveBehind",job="behind"}', value: 1}
          - {labels: '{alertname="WarrenArchiveFailing",job="failing"}', value: 1}
          - {labels: '{alertname="WarrenArchiveFailing",job="halted"}', value: 1}
          - {labels: '{alertname="WarrenArchiveGap",job="gap"}', value: 1}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",job=~"stuck|gap|sound"})
        eval_time: 75m
        exp_samples:
          - {labels: '{alertname="WarrenArchiveBehind",job="stuck"}', value: 1}

  # The alerts name the queue and the consumer. A backlog that is old only briefly causes none.
  - interval: 1m
    input_series:
      - {series: 'warren_stuck_consumer_seconds{instance="sick",vhost="/",queue="orders",consumer_tag="c1",client="billing",connection="a -> b"}', values: 600+60x7}
      - {series: 'warren_stuck_consumer_seconds{instance="sound"}', values: 0x7}
      - {series: 'warren_old_backlog_seconds{instance="a",vhost="/",queue="orders"}', values: 900+60x3 stale}
      - {series: 'warren_old_backlog_seconds{instance="b",vhost="/",queue="orders"}', values: _ _ _ _ 1140+60x3}
      - {series: 'warren_old_backlog_seconds{instance="a",vhost="/",queue="resumed"}', values: _ _ _ _ _ 4000+60x2}
      - {series: 'warren_old_backlog_seconds{instance="sound"}', values: 0x7}
    alert_rule_test:
      - alertname: WarrenConsumerStuck
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: sick, vhost: /, queue: orders, consumer_tag: c1, client: billing, connection: a -> b}
            exp_annotations:
              summary: "Consumer 'c1' of client 'billing' has held a message of queue 'orders' in vhost '/' for 17m 0s. Check the application, or close the connection 'a -> b' to requeue its messages."
              runbook_url: docs/monitor/troubleshooting.md#stuck_consumer
      - alertname: WarrenBacklogOld
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, queue: orders}
            exp_annotations:
              summary: "A message has waited for 22m 0s in queue 'orders' in vhost '/'. Check its consumers, or add more."
              runbook_url: docs/monitor/troubleshooting.md#old_backlog

  # A loss is still reported after its finding has ended. A short wait causes no alert.
  - interval: 1m
    input_series:
      - {series: 'warren_loss_finding_messages{instance="a",finding="dead_letters_lost",queue="lost"}', values: _ _ _ _ 3 stale}
      - {series: 'warren_loss_finding_messages{instance="a",finding="dead_letters_lost"}', values: 0x7}
      - {series: 'warren_loss_finding_messages{instance="a",finding="dead_letters_waiting",queue="waiting"}', values: 2x3 stale}
      - {series: 'warren_loss_finding_messages{instance="b",finding="dead_letters_waiting",queue="waiting"}', values: _ _ _ _ 2x3}
      - {series: 'warren_loss_finding_messages{instance="a",finding="dead_letters_waiting",queue="brief"}', values: _ _ _ _ _ 1x2}
      - {series: 'warren_loss_finding_messages{instance="a",finding="messages_damaged",queue="damaged"}', values: 1 stale}
      - {series: 'warren_loss_finding_messages{instance="a",finding="slow_subscriber",queue="slow"}', values: 9x7}
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="WarrenDeadLettersLost",queue="lost"}', value: 1}
          - {labels: '{alertname="WarrenDeadLettersWaiting",queue="waiting"}', value: 1}
          - {labels: '{alertname="WarrenMessagesDamaged",queue="damaged"}', value: 1}

  # Another leader or another slowest consumer does not restart the alert. A short replay causes none.
  - interval: 1m
    input_series:
      - {series: 'warren_stream_behind_records{instance="a",vhost="/",queue="events",consumer="mailer"}', values: 11000x8 stale}
      - {series: 'warren_stream_behind_records{instance="b",vhost="/",queue="events",consumer="billing"}', values: _x9 12000x8}
      - {series: 'warren_stream_behind_records{instance="a",vhost="/",queue="replayed",consumer="new"}', values: _x9 900000-100000x8}
      - {series: 'warren_stream_behind_records{instance="sound"}', values: 0x17}
    alert_rule_test:
      - alertname: WarrenStreamConsumerBehind
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, queue: events}
            exp_annotations:
              summary: "A consumer of stream 'events' in vhost '/' is 12k records behind. Run 'warrenctl diagnose' to see which."
              runbook_url: docs/monitor/troubleshooting.md#consumer_lag

  # Another coordinator does not restart these alerts. A short replay or rebalance causes none.
  - interval: 1m
    input_series:
      - {series: 'warren_kafka_group_behind_records{instance="a",vhost="/",group="billing",topic="orders"}', values: 11000x8 stale}
      - {series: 'warren_kafka_group_behind_records{instance="b",vhost="/",group="billing",topic="orders"}', values: _x9 12000x8}
      - {series: 'warren_kafka_group_behind_records{instance="a",vhost="/",group="new",topic="orders"}', values: _x9 900000-100000x8}
      - {series: 'warren_kafka_group_behind_records{instance="sound"}', values: 0x17}
      - {series: 'warren_kafka_group_rebalancing_seconds{instance="a",vhost="/",group="mailer"}', values: _x10 300+60x3 stale}
      - {series: 'warren_kafka_group_rebalancing_seconds{instance="b",vhost="/",group="mailer"}', values: _x14 540+60x3}
      - {series: 'warren_kafka_group_rebalancing_seconds{instance="a",vhost="/",group="deployed"}', values: _x15 300+60x2}
      - {series: 'warren_kafka_group_rebalancing_seconds{instance="sound"}', values: 0x17}
    alert_rule_test:
      - alertname: WarrenKafkaGroupBehind
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, group: billing, topic: orders}
            exp_annotations:
              summary: "Kafka group 'billing' is 12k records behind in topic 'orders' in vhost '/'. Run 'warrenctl show_kafka_group' to see where."
              runbook_url: docs/monitor/troubleshooting.md#consumer_lag
      - alertname: WarrenKafkaGroupRebalancing
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, group: mailer}
            exp_annotations:
              summary: "Kafka group 'mailer' in vhost '/' has kept rebalancing for 12m 0s. Check whether its consumers restart, or poll too rarely."
              runbook_url: docs/monitor/troubleshooting.md#group_rebalancing

  # A transaction with partitions on two nodes causes one alert.
  - interval: 1m
    input_series:
      - {series: 'warren_kafka_old_transaction_seconds{instance="a",vhost="/",transactional_id="billing-1"}', values: 360+60x2}
      - {series: 'warren_kafka_old_transaction_seconds{instance="b",vhost="/",transactional_id="billing-1"}', values: 300+60x2}
      - {series: 'warren_kafka_old_transaction_seconds{instance="sound"}', values: 0x2}
    alert_rule_test:
      - alertname: WarrenKafkaTransactionOld
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, transactional_id: billing-1}
            exp_annotations:
              summary: "Kafka transaction 'billing-1' in vhost '/' has held readers back for 8m 0s. Check its producer, or run 'warrenctl abort_kafka_transaction'."
              runbook_url: docs/monitor/troubleshooting.md#old_transaction

  # A pause that moves to another leader still fires, and so does a vhost that is full at times.
  - interval: 1m
    input_series:
      - {series: 'warren_queues_paused{instance="a",job="sick"}', values: 1x30 0x30}
      - {series: 'warren_queues_paused{instance="b",job="sick"}', values: 0x30 1x30}
      - {series: 'warren_queues_paused{instance="a",job="sound"}', values: 0x30 1x30}
      - {series: 'warren_vhosts_storage_full{instance="a",job="sick"}', values: 0x59 1 0}
      - {series: 'warren_vhosts_storage_full{instance="a",job="sound"}', values: 1x50 0x10}
      - {series: 'warren_vhosts_storage_highest_ratio{instance="a",job="sick"}', values: 0.95x61}
      - {series: 'warren_vhosts_storage_highest_ratio{instance="a",job="sound"}', values: 0.8x61}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",job!=""})
        eval_time: 61m
        exp_samples:
          - {labels: '{alertname="WarrenQueuePaused",job="sick"}', value: 1}
          - {labels: '{alertname="WarrenVhostStorageFull",job="sick"}', value: 1}
          - {labels: '{alertname="WarrenVhostStorageHigh",job="sick"}', value: 1}

  # A link that moves to another node does not restart these alerts. A short outage causes none.
  - interval: 1m
    input_series:
      - {series: 'warren_federation_links_down{instance="a",vhost="/",upstream="london"}', values: _x11 2x2 stale}
      - {series: 'warren_federation_links_down{instance="b",vhost="/",upstream="london"}', values: _x14 2x3}
      - {series: 'warren_federation_links_down{instance="c",vhost="/",upstream="london"}', values: _x16 1x1}
      - {series: 'warren_federation_links_down{instance="a",vhost="/",upstream="restarted"}', values: _x15 9x2}
      - {series: 'warren_federation_links_down{instance="sound"}', values: 0x17}
      - {series: 'warren_federation_behind_messages{instance="a",vhost="/",upstream="paris"}', values: 11000x8 stale}
      - {series: 'warren_federation_behind_messages{instance="b",vhost="/",upstream="paris"}', values: _x9 12000x8}
      - {series: 'warren_federation_behind_messages{instance="a",vhost="/",upstream="resumed"}', values: _x9 900000-100000x8}
      - {series: 'warren_federation_behind_messages{instance="sound"}', values: 0x17}
      - {series: 'rabbitmq_federation_links{instance="a",job="sick",status="paused"}', values: 3x30 0x30}
      - {series: 'rabbitmq_federation_links{instance="b",job="sick",status="paused"}', values: 0x30 3x30}
      - {series: 'rabbitmq_federation_links{instance="a",job="sound",status="paused"}', values: 0x30 3x30}
      - {series: 'rabbitmq_federation_links{instance="a",job="sound",status="running"}', values: 3x61}
    alert_rule_test:
      - alertname: WarrenFederationDown
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, upstream: london}
            exp_annotations:
              summary: "Federation upstream 'london' in vhost '/' has links that are down or blocked, currently 3. Run 'warrenctl federation_status --only-down' for the reason."
              runbook_url: docs/monitor/troubleshooting.md#federation_down
      - alertname: WarrenFederationBehind
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, vhost: /, upstream: paris}
            exp_annotations:
              summary: "The links of federation upstream 'paris' in vhost '/' are 12k messages behind. Run 'warrenctl diagnose' to see which."
              runbook_url: docs/monitor/troubleshooting.md#federation_behind
      - alertname: WarrenFederationPaused
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick}
            exp_annotations:
              summary: "Federation links have been paused for an hour, currently 3. Run 'warrenctl diagnose' to see how to resume them."
              runbook_url: docs/monitor/troubleshooting.md#federation_paused
