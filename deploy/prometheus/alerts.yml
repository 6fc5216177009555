# Alert rules for Prometheus; see docs/monitoring.md. The nodes' scrape job must be named "dynamo".
# A critical alert means that clients are affected. A warning means that they will be, if nothing is
# done.
groups:
  - name: dynamo
    rules:
      - alert: DynamoTargetsMissing
        expr: absent(up{job="dynamo"})
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Prometheus knows no node. Check its service discovery." }
      # A node that is down reports no metrics, so its cluster label is taken from its metrics of
      # the last day. The second half of the expression covers nodes that have not answered for a
      # day.
      - alert: DynamoClusterDown
        expr: >-
          group by (job, cluster) (
            dynamo_quorum_ready or last_over_time(dynamo_quorum_ready[1d]) and on (job, instance) up == 0
          ) unless on (job, cluster) dynamo_quorum_ready == 1
          or on (job) group by (job) (up{job="dynamo"}) unless on (job) dynamo_quorum_ready == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No node answers and has a quorum. GET /ready?quorum says why." }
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
      # A node that no peer has called yet, or that no peer can reach, still serves its clients, so
      # it is excluded here. DynamoWarning reports a node that no peer can reach.
      - alert: DynamoNoQuorum
        expr: >-
          dynamo_quorum_ready == 0 and dynamo_ready == 1 and dynamo_recovering == 0
          and dynamo_quorum_in_reach == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node reaches too few peers for R and W." }
      # This needs its own alert: if stand-ins meet the quorums, no request fails, but reads find no
      # keys.
      - alert: DynamoRangesUnreachable
        expr: dynamo_unreachable_ranges > 0 and dynamo_ready == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node reaches no owner of some ranges." }
      - alert: DynamoRangesLost
        expr: dynamo_lost_ranges > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No owner has the data of some ranges. Run admin status." }
      # Every member reports the same missing disks, so the alerts are grouped into one for each
      # disk.
      - alert: DynamoRangesInDoubt
        expr: group by (job, cluster, owner, directory) (dynamo_missing_disk)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Acknowledged writes may be only on the missing disk of {{ $labels.owner }}
            (directory {{ $labels.directory }}). Reaping has stopped. Run admin status.
      - alert: DynamoPeerDown
        expr: dynamo_peer_up == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The node cannot reach a peer. Its log says why." }
      # Failures are counted per method, so that many reads do not hide failing writes. The second
      # part covers a node that has just started, as rate() misses what came before the first
      # scrape. The third covers rare requests: it requires failures in three different five-minute
      # windows, so that one short outage does not count.
      - alert: DynamoRequestsFailing
        expr: >-
          sum without (outcome) (rate(dynamo_kv_requests_total{outcome="failed"}[5m]))
            / sum without (outcome) (rate(dynamo_kv_requests_total{outcome=~"served|failed"}[5m])) > 0.05
          or sum without (outcome) (dynamo_kv_requests_total{outcome="failed"})
            / sum without (outcome) (dynamo_kv_requests_total{outcome=~"served|failed"}) > 0.05
            and on (job, instance) time() - process_start_time_seconds < 240
          or sum without (outcome) (count_over_time(
              (increase(dynamo_kv_requests_total{outcome="failed"}[5m]) > 0)[1h:5m]
            )) >= 3
            unless sum without (outcome) (increase(dynamo_kv_requests_total{outcome="served"}[1h])) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "More than 5% of the requests fail." }
      - alert: DynamoTokenRefused
        expr: >-
          sum without (method, outcome) (rate(dynamo_kv_requests_total{outcome="unauthorized"}[5m]))
            / sum without (method, outcome) (rate(dynamo_kv_requests_total[5m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Most requests lack the node's token." }
      - alert: DynamoStorageFailing
        expr: dynamo_storage_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations: {
          summary: "The disk is full or fails, or the store is gone. Run admin status before a restart.",
        }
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
        annotations:
          summary: "The node will soon refuse new keys. Run admin status."
          description: &tombstones >-
            {{- $node := printf "{job=%q,instance=%q}" $labels.job $labels.instance }}
            {{- with query (print "dynamo_deleted_keys" $node " >= dynamo_keys / 10") -}}
            Deleted keys count too, and it has {{ first . | value | printf "%.0f" }}.
            {{ with query (print "dynamo_held_back{work='reaping'} and on (job, instance) dynamo_keys" $node) -}}
            Their tombstones stay, because {{ first . | label "cause" }}.
            {{- else }}{{ with query (print "-dynamo_tombstone_past_grace_seconds" $node " > 0") -}}
            Their tombstones begin to go in {{ first . | value | humanizeDuration }} at the earliest.
            {{- else -}}
            The grace time of the oldest has ended.
            {{- end }}{{ end }}
            {{- else }}{{ with query (print "dynamo_deleted_keys" $node) -}}
            The node has few deleted keys, or none.
            {{- else -}}
            Deleted keys count too, but the node has not counted them.
            {{- end }}{{ end }}
      - alert: DynamoKeysAtLimit
        expr: dynamo_keys >= dynamo_keys_max
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The node refuses new keys. Run admin status."
          description: *tombstones
      # The node itself decides what is overdue, because the limits depend on its settings and size.
      - alert: DynamoWorkOverdue
        expr: >-
          label_replace(dynamo_warnings{code=~".*-overdue"}, "work", "$1", "code", "(.*)-overdue") > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The node's {{ $labels.work }} is overdue. Run admin status."
          description: >-
            {{- $work := printf "{job=%q,instance=%q,work=%q}" $labels.job $labels.instance $labels.work }}
            {{- range $i, $each := query (print "dynamo_held_back" $work) | sortByLabel "cause" }}
            {{- if $i }} {{ end }}Cause: {{ label "cause" $each }}.
            {{- else -}}
            The node knows no cause.
            {{- end }}
      - alert: DynamoRecoveryStuck
        expr: dynamo_recovering == 1 and changes(dynamo_recovery_ranges_left[15m]) == 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "Recovery makes no progress. Run admin status." }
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
      - alert: DynamoCertificateExpiring
        # The node itself decides when to warn, because it knows the lifetime of its certificates.
        expr: >-
          dynamo_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          and ignoring (file, code) dynamo_warnings{code="certificate-expiring"} > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A certificate ends soon. Run admin status." }
      # This uses the last scraped value, because Prometheus cannot scrape a node whose certificate
      # has expired.
      - alert: DynamoCertificateExpired
        expr: last_over_time(dynamo_certificate_expiry_timestamp_seconds[1h]) < time()
        labels: { severity: critical }
        annotations: { summary: "A certificate has expired. Run admin status." }
      # The warning codes that this rule excludes have their own rules.
      - alert: DynamoWarning
        expr: >-
          dynamo_warnings{code!~"storage-failing|store-gone|record-unreadable|ranges-lost|ranges-in-doubt|loss-possible|keys-.*-limit|.*-overdue|certificate-expir.*"}
          > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The node has a warning. Run admin status." }
