# For `promtool test rules alerts_test.yml`. Each alert has an hour in which it fires, and one in
# which it does not.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo"}', values: 0x60 }
    alert_rule_test:
      - alertname: DynamoNodeDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, severity: warning }
            exp_annotations: { summary: "Prometheus cannot reach the node." }
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo"}', values: 1x58 0 0 }
    alert_rule_test:
      - { alertname: DynamoNodeDown, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_ready, values: 0x60 }
    alert_rule_test:
      - alertname: DynamoNodeNotReady
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "The node is not ready. GET /ready says why." }
  - interval: 1m
    input_series:
      - { series: dynamo_ready, values: 1x57 0x2 }
    alert_rule_test:
      - { alertname: DynamoNodeNotReady, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_quorum_ready, values: 0x60 }
      - { series: dynamo_ready, values: 1x60 }
      - { series: dynamo_recovering, values: 0x60 }
    alert_rule_test:
      - alertname: DynamoNoQuorum
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "The node reaches too few peers for R and W." }
  - interval: 1m
    input_series:
      - { series: dynamo_quorum_ready, values: 0x60 }
      - { series: dynamo_ready, values: 1x60 }
      - { series: dynamo_recovering, values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoNoQuorum, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_lost_ranges, values: 0x58 1 1 }
    alert_rule_test:
      - alertname: DynamoRangesLost
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "No owner has the data of some ranges. Run admin status." }
  - interval: 1m
    input_series:
      - { series: dynamo_lost_ranges, values: 12x30 0x29 }
    alert_rule_test:
      - { alertname: DynamoRangesLost, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_peer_up, values: 0x60 }
    alert_rule_test:
      - alertname: DynamoPeerDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "The node cannot reach a peer. Its log says why." }
  - interval: 1m
    input_series:
      - { series: dynamo_peer_up, values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoPeerDown, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_requests_failed_total, values: 0+10x60 }
      - { series: dynamo_requests_served_total, values: 0+90x60 }
    alert_rule_test:
      - alertname: DynamoRequestsFailing
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "More than 5% of the requests fail." }
  - interval: 1m
    input_series:
      - { series: dynamo_requests_failed_total, values: 0+1x60 }
      - { series: dynamo_requests_served_total, values: 0+99x60 }
    alert_rule_test:
      - { alertname: DynamoRequestsFailing, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_storage_failing, values: 1x60 }
    alert_rule_test:
      - alertname: DynamoStorageFailing
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "The disk is full or fails." }
  - interval: 1m
    input_series:
      - { series: dynamo_storage_failing, values: 1x50 0x9 }
    alert_rule_test:
      - { alertname: DynamoStorageFailing, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'dynamo_storage_commit_duration_seconds_bucket{le="0.25"}', values: 0+90x60 }
      - { series: 'dynamo_storage_commit_duration_seconds_bucket{le="0.5"}', values: 0+100x60 }
      - { series: 'dynamo_storage_commit_duration_seconds_bucket{le="+Inf"}', values: 0+100x60 }
    alert_rule_test:
      - alertname: DynamoCommitsSlow
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "More than 1% of the commits take over 250 ms." }
  - interval: 1m
    input_series:
      - { series: 'dynamo_storage_commit_duration_seconds_bucket{le="0.25"}', values: 0+100x60 }
      - { series: 'dynamo_storage_commit_duration_seconds_bucket{le="+Inf"}', values: 0+100x60 }
    alert_rule_test:
      - { alertname: DynamoCommitsSlow, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_unreadable_records, values: 1x60 }
    alert_rule_test:
      - alertname: DynamoRecordsDamaged
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "Damaged records have not been repaired." }
  - interval: 1m
    input_series:
      - { series: dynamo_unreadable_records, values: 0x55 1x4 }
    alert_rule_test:
      - { alertname: DynamoRecordsDamaged, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_keys, values: 95x60 }
      - { series: dynamo_keys_max, values: 100x60 }
    alert_rule_test:
      - alertname: DynamoKeysNearLimit
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "The node will soon refuse new keys. Add nodes or memory." }
  - interval: 1m
    input_series:
      - { series: dynamo_keys, values: 80x60 }
      - { series: dynamo_keys_max, values: 100x60 }
    alert_rule_test:
      - { alertname: DynamoKeysNearLimit, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_recovering, values: 1x60 }
      - { series: dynamo_recovery_ranges_left, values: 9x60 }
    alert_rule_test:
      - alertname: DynamoRecoveryStuck
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: {
              summary: "Recovery makes no progress. GET /status says for whom it waits.",
            }
  - interval: 1m
    input_series:
      - { series: dynamo_recovering, values: 1x60 }
      - { series: dynamo_recovery_ranges_left, values: 99-1x60 }
    alert_rule_test:
      - { alertname: DynamoRecoveryStuck, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_transfers_left, values: 9x60 }
    alert_rule_test:
      - alertname: DynamoTransfersStuck
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "A membership change makes no progress." }
  - interval: 1m
    input_series:
      - { series: dynamo_transfers_left, values: 99-1x60 }
    alert_rule_test:
      - { alertname: DynamoTransfersStuck, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_hints_for, values: 9x60 }
      - { series: dynamo_peer_up, values: 1x60 }
    alert_rule_test:
      - alertname: DynamoHintsNotDelivered
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "Hints for a peer that is up do not become fewer." }
  - interval: 1m
    input_series:
      - { series: dynamo_hints_for, values: 99-1x60 }
      - { series: dynamo_peer_up, values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoHintsNotDelivered, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'process_open_fds{job="dynamo"}', values: 900x60 }
      - { series: 'process_max_fds{job="dynamo"}', values: 1024x60 }
    alert_rule_test:
      - alertname: DynamoFilesNearLimit
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, severity: warning }
            exp_annotations: {
              summary: "The node will soon refuse connections. Raise its limit of open files.",
            }
  - interval: 1m
    input_series:
      - { series: 'process_open_fds{job="dynamo"}', values: 50x60 }
      - { series: 'process_max_fds{job="dynamo"}', values: 1024x60 }
    alert_rule_test:
      - { alertname: DynamoFilesNearLimit, eval_time: 1h, exp_alerts: [] }
