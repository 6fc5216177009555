# Alert rules for Prometheus; see docs/monitoring.md. The nodes' scrape job must be named "dynamo".
groups:
  - name: dynamo
    rules:
      - alert: DynamoNodeDown
        expr: up{job="dynamo"} == 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "Prometheus cannot reach the node." }
      - alert: DynamoNodeNotReady
        expr: dynamo_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The node is not ready. GET /ready says why." }
      - alert: DynamoNoQuorum
        expr: dynamo_quorum_ready == 0 and dynamo_ready == 1 and dynamo_recovering == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node reaches too few peers for R and W." }
      - alert: DynamoRangesLost
        expr: dynamo_lost_ranges > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No owner has the data of some ranges. Run admin status." }
      - alert: DynamoPeerDown
        expr: dynamo_peer_up == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The node cannot reach a peer. Its log says why." }
      - alert: DynamoRequestsFailing
        expr: >-
          rate(dynamo_requests_failed_total[5m]) > 0.05
          * (rate(dynamo_requests_failed_total[5m]) + rate(dynamo_requests_served_total[5m]))
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "More than 5% of the requests fail." }
      - alert: DynamoStorageFailing
        expr: dynamo_storage_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The disk is full or fails." }
      - alert: DynamoCommitsSlow
        expr: >-
          histogram_quantile(0.99, rate(dynamo_storage_commit_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "More than 1% of the commits take over 250 ms." }
      - alert: DynamoRecordsDamaged
        expr: dynamo_unreadable_records > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "Damaged records have not been repaired." }
      - alert: DynamoKeysNearLimit
        expr: dynamo_keys / dynamo_keys_max >= 0.9
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The node will soon refuse new keys. Add nodes or memory." }
      - alert: DynamoRecoveryStuck
        expr: dynamo_recovering == 1 and changes(dynamo_recovery_ranges_left[15m]) == 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "Recovery makes no progress. GET /status says for whom it waits." }
      - alert: DynamoTransfersStuck
        expr: dynamo_transfers_left > 0 and changes(dynamo_transfers_left[15m]) == 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "A membership change makes no progress." }
      - alert: DynamoHintsNotDelivered
        expr: dynamo_hints_for > 0 and dynamo_peer_up == 1 and deriv(dynamo_hints_for[15m]) >= 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "Hints for a peer that is up do not become fewer." }
      - alert: DynamoFilesNearLimit
        expr: process_open_fds{job="dynamo"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations: {
          summary: "The node will soon refuse connections. Raise its limit of open files.",
        }
