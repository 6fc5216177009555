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
      - { series: dynamo_quorum_in_reach, values: 0x60 }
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
      - { series: dynamo_quorum_in_reach, values: 0x60 }
    alert_rule_test:
      - { alertname: DynamoNoQuorum, eval_time: 1h, exp_alerts: [] }
  - interval: 1m
    input_series:
      - { series: dynamo_quorum_ready, values: 0x60 }
      - { series: dynamo_ready, values: 1x60 }
      - { series: dynamo_recovering, values: 0x60 }
      - { series: dynamo_quorum_in_reach, values: 1x60 }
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
      - { series: 'dynamo_missing_disk{node="n1",owner="n2",directory="d2"}', values: 1x60 }
      - { series: 'dynamo_missing_disk{node="n2",owner="n2",directory="d2"}', values: 1x60 }
    alert_rule_test:
      - alertname: DynamoRangesInDoubt
        eval_time: 1h
        exp_alerts:
          - exp_labels: { owner: n2, directory: d2, severity: critical }
            exp_annotations:
              summary: >-
                Acknowledged writes may be only on the missing disk of n2 (directory d2).
                Reaping has stopped. Run admin status.
  - interval: 1m
    input_series:
      - { series: 'dynamo_missing_disk{owner="n2",directory="d2"}', values: 1x30 stale }
    alert_rule_test:
      - { alertname: DynamoRangesInDoubt, eval_time: 1h, exp_alerts: [] }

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
      - { series: 'dynamo_kv_requests_total{method="put",outcome="failed"}', values: 0+10x60 }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: 0+90x60 }
      - { series: 'dynamo_kv_requests_total{method="get",outcome="served"}', values: 0+9000x60 }
    alert_rule_test:
      - alertname: DynamoRequestsFailing
        eval_time: 1h
        exp_alerts:
          - exp_labels: { method: put, severity: critical }
            exp_annotations: { summary: "More than 5% of the requests fail." }
  # One request arrives every quarter of an hour, and all of them fail.
  - interval: 1m
    input_series:
      - {
          series: 'dynamo_kv_requests_total{method="put",outcome="failed"}',
          values: 0x20 1x15 2x15 3x15,
        }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: 7x70 }
    alert_rule_test:
      - alertname: DynamoRequestsFailing
        eval_time: 65m
        exp_alerts:
          - exp_labels: { method: put, severity: critical }
            exp_annotations: { summary: "More than 5% of the requests fail." }
  # On a new node, the time until the alert fires counts from the first scrape.
  - interval: 1m
    input_series:
      - { series: 'dynamo_kv_requests_total{method="put",outcome="failed"}', values: _x54 9+9x5 }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: _x54 0x5 }
      - { series: process_start_time_seconds, values: _x54 3230x5 }
    alert_rule_test:
      - alertname: DynamoRequestsFailing
        eval_time: 59m
        exp_alerts:
          - exp_labels: { method: put, severity: critical }
            exp_annotations: { summary: "More than 5% of the requests fail." }
  - interval: 1m
    input_series:
      - { series: 'dynamo_kv_requests_total{method="put",outcome="failed"}', values: 0+1x60 }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: 0+99x60 }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="rejected"}', values: 0+99x60 }
    alert_rule_test:
      - { alertname: DynamoRequestsFailing, eval_time: 1h, exp_alerts: [] }
  # Puts fail during one short outage, and no put arrives afterwards.
  - interval: 1m
    input_series:
      - {
          series: 'dynamo_kv_requests_total{method="put",outcome="failed"}',
          values: 0x39 2 4 9x19,
        }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: 7x60 }
    alert_rule_test:
      - { alertname: DynamoRequestsFailing, eval_time: 1h, exp_alerts: [] }
  # Only a single request fails.
  - interval: 1m
    input_series:
      - { series: 'dynamo_kv_requests_total{method="put",outcome="failed"}', values: 0x54 1x5 }
      - { series: 'dynamo_kv_requests_total{method="put",outcome="served"}', values: 7x60 }
    alert_rule_test:
      - { alertname: DynamoRequestsFailing, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'dynamo_kv_requests_total{method="get",outcome="unauthorized"}', values: 0+9x60 }
      - { series: 'dynamo_kv_requests_total{method="get",outcome="served"}', values: 0+1x60 }
    alert_rule_test:
      - alertname: DynamoTokenRefused
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: "Most requests lack the node's token." }
  - interval: 1m
    input_series:
      - { series: 'dynamo_kv_requests_total{method="get",outcome="unauthorized"}', values: 0+1x60 }
      - { series: 'dynamo_kv_requests_total{method="get",outcome="served"}', values: 0+9x60 }
    alert_rule_test:
      - { alertname: DynamoTokenRefused, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_storage_failing, values: 1x60 }
    alert_rule_test:
      - alertname: DynamoStorageFailing
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: {
              summary: "The disk is full or fails, or the store is gone. Run admin status before a restart.",
            }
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
            exp_annotations:
              summary: "The node will soon refuse new keys. Run admin status."
              description: "Deleted keys count too, but the node has not counted them."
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
              summary: "Recovery makes no progress. Run admin status.",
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

  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 1x50 stale }
    alert_rule_test:
      - alertname: DynamoTargetsMissing
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, severity: critical }
            exp_annotations: { summary: "Prometheus knows no node. Check its service discovery." }
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 0x60 }
    alert_rule_test:
      - { alertname: DynamoTargetsMissing, eval_time: 1h, exp_alerts: [] }

  # No node has ever answered.
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 0x60 }
    alert_rule_test:
      - alertname: DynamoClusterDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, severity: critical }
            exp_annotations: {
              summary: "No node answers and has a quorum. GET /ready?quorum says why.",
            }
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 1x9 0x50 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="a",cluster="x"}', values: 1x9 stale }
    alert_rule_test:
      - alertname: DynamoClusterDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, cluster: x, severity: critical }
            exp_annotations: {
              summary: "No node answers and has a quorum. GET /ready?quorum says why.",
            }
  # One cluster is down, while another cluster in the same scrape job is healthy.
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 1x9 0x50 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="a",cluster="x"}', values: 1x9 stale }
      - { series: 'up{job="dynamo",instance="b"}', values: 1x60 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="b",cluster="y"}', values: 1x60 }
    alert_rule_test:
      - alertname: DynamoClusterDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { job: dynamo, cluster: x, severity: critical }
            exp_annotations: {
              summary: "No node answers and has a quorum. GET /ready?quorum says why.",
            }
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 1x9 0x50 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="a",cluster="x"}', values: 1x9 stale }
      - { series: 'up{job="dynamo",instance="b"}', values: 1x60 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="b",cluster="x"}', values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoClusterDown, eval_time: 1h, exp_alerts: [] }
  # A cluster was removed from the scrape targets.
  - interval: 1m
    input_series:
      - { series: 'up{job="dynamo",instance="a"}', values: 1x9 stale }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="a",cluster="x"}', values: 1x9 stale }
      - { series: 'up{job="dynamo",instance="b"}', values: 1x60 }
      - { series: 'dynamo_quorum_ready{job="dynamo",instance="b",cluster="y"}', values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoClusterDown, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_unreachable_ranges, values: 3x60 }
      - { series: dynamo_ready, values: 1x60 }
    alert_rule_test:
      - alertname: DynamoRangesUnreachable
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "The node reaches no owner of some ranges." }
  - interval: 1m
    input_series:
      - { series: dynamo_unreachable_ranges, values: 3x60 }
      - { series: dynamo_ready, values: 0x60 }
    alert_rule_test:
      - { alertname: DynamoRangesUnreachable, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: dynamo_keys, values: 100x60 }
      - { series: dynamo_keys_max, values: 100x60 }
    alert_rule_test:
      - alertname: DynamoKeysAtLimit
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "The node refuses new keys. Run admin status."
              description: "Deleted keys count too, but the node has not counted them."
  - interval: 1m
    input_series:
      - { series: dynamo_keys, values: 99x60 }
      - { series: dynamo_keys_max, values: 100x60 }
    alert_rule_test:
      - { alertname: DynamoKeysAtLimit, eval_time: 1h, exp_alerts: [] }

  # Test time begins in 1970. Both certificates expire after 29 days, but for the second it is too
  # early to warn.
  - interval: 1m
    input_series:
      - { series: dynamo_certificate_expiry_timestamp_seconds, values: 2505600x60 }
      - { series: 'dynamo_warnings{code="certificate-expiring"}', values: 1x60 }
    alert_rule_test:
      - alertname: DynamoCertificateExpiring
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: {
              summary: "A certificate ends soon. Run admin status.",
            }
  - interval: 1m
    input_series:
      - { series: dynamo_certificate_expiry_timestamp_seconds, values: 2505600x60 }
      - { series: 'dynamo_warnings{code="certificate-expiring"}', values: 0x60 }
    alert_rule_test:
      - { alertname: DynamoCertificateExpiring, eval_time: 1h, exp_alerts: [] }

  # The certificate has expired, so the node cannot be scraped any more.
  - interval: 1m
    input_series:
      - { series: dynamo_certificate_expiry_timestamp_seconds, values: 1800x20 stale }
    alert_rule_test:
      - alertname: DynamoCertificateExpired
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "A certificate has expired. Run admin status." }
  # The certificate was renewed.
  - interval: 1m
    input_series:
      - { series: dynamo_certificate_expiry_timestamp_seconds, values: 1800x40 9000000x20 }
    alert_rule_test:
      - { alertname: DynamoCertificateExpired, eval_time: 1h, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'dynamo_warnings{code="single-copy"}', values: 1x60 }
    alert_rule_test:
      - alertname: DynamoWarning
        eval_time: 1h
        exp_alerts:
          - exp_labels: { code: single-copy, severity: warning }
            exp_annotations: { summary: "The node has a warning. Run admin status." }
  - interval: 1m
    input_series:
      - { series: 'dynamo_warnings{code="single-copy"}', values: 0x60 }
      - { series: 'dynamo_warnings{code="keys-at-limit"}', values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoWarning, eval_time: 1h, exp_alerts: [] }

  # Each node's alert tells of its own tombstones.
  - interval: 1m
    input_series:
      - { series: 'dynamo_keys{instance="a"}', values: 100x60 }
      - { series: 'dynamo_keys_max{instance="a"}', values: 100x60 }
      - { series: 'dynamo_deleted_keys{instance="a"}', values: 100x60 }
      - { series: 'dynamo_tombstone_past_grace_seconds{instance="a"}', values: -7200x60 }
      - { series: 'dynamo_keys{instance="b"}', values: 100x60 }
      - { series: 'dynamo_keys_max{instance="b"}', values: 100x60 }
      - { series: 'dynamo_deleted_keys{instance="b"}', values: 40x60 }
      - { series: 'dynamo_held_back{instance="b",work="reaping",cause="n3 is down"}', values: 1x60 }
      - { series: 'dynamo_keys{instance="c"}', values: 100x60 }
      - { series: 'dynamo_keys_max{instance="c"}', values: 100x60 }
      - { series: 'dynamo_deleted_keys{instance="c"}', values: 10x60 }
      - { series: 'dynamo_tombstone_past_grace_seconds{instance="c"}', values: 5x60 }
      - { series: 'dynamo_keys{instance="d"}', values: 100x60 }
      - { series: 'dynamo_keys_max{instance="d"}', values: 100x60 }
      - { series: 'dynamo_deleted_keys{instance="d"}', values: 9x60 }
    alert_rule_test:
      - alertname: DynamoKeysAtLimit
        eval_time: 1h
        exp_alerts:
          - exp_labels: { instance: a, severity: critical }
            exp_annotations:
              summary: "The node refuses new keys. Run admin status."
              description: >-
                Deleted keys count too, and it has 100. Their tombstones begin to go in 2h 0m 0s at the
                earliest.
          - exp_labels: { instance: b, severity: critical }
            exp_annotations:
              summary: "The node refuses new keys. Run admin status."
              description: >-
                Deleted keys count too, and it has 40. Their tombstones stay, because n3 is down.
          - exp_labels: { instance: c, severity: critical }
            exp_annotations:
              summary: "The node refuses new keys. Run admin status."
              description: >-
                Deleted keys count too, and it has 10. The grace time of the oldest has ended.
          - exp_labels: { instance: d, severity: critical }
            exp_annotations:
              summary: "The node refuses new keys. Run admin status."
              description: "The node has few deleted keys, or none."

  - interval: 1m
    input_series:
      - { series: 'dynamo_warnings{code="repair-overdue"}', values: 1x60 }
      - { series: 'dynamo_warnings{code="scrub-overdue"}', values: 1x60 }
      - { series: 'dynamo_held_back{work="repair",cause="n2 is down"}', values: 1x60 }
      - { series: 'dynamo_held_back{work="repair",cause="n3 is down"}', values: 1x60 }
    alert_rule_test:
      - alertname: DynamoWorkOverdue
        eval_time: 1h
        exp_alerts:
          - exp_labels: { code: repair-overdue, work: repair, severity: warning }
            exp_annotations:
              summary: "The node's repair is overdue. Run admin status."
              description: "Cause: n2 is down. Cause: n3 is down."
          - exp_labels: { code: scrub-overdue, work: scrub, severity: warning }
            exp_annotations:
              summary: "The node's scrub is overdue. Run admin status."
              description: "The node knows no cause."
      - { alertname: DynamoWarning, eval_time: 1h, exp_alerts: [] }
  - interval: 1m
    input_series:
      - { series: 'dynamo_warnings{code="reaping-overdue"}', values: 0x60 }
      - { series: 'dynamo_held_back{work="reaping",cause="n3 is down"}', values: 1x60 }
    alert_rule_test:
      - { alertname: DynamoWorkOverdue, eval_time: 1h, exp_alerts: [] }
