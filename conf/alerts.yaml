# Alert rules for Prometheus: see docs/operate/monitor.md. Each cluster is one job, whose
# name contains "debros". The thresholds for Raft, requests and disks are those of etcd.
groups:
  - name: debros
    rules:
      - alert: DebrosMemberDown
        expr: up{job=~".*debros.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus gets no metrics from {{ $labels.instance }}."
          action: Check that the node runs, and that the token of Prometheus is valid.

      - alert: DebrosVoterLost
        expr: debros_voters_reachable < debros_voters
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach all voters."
          action: Run `debros cluster members`. Start the missing member, or replace it.

      - alert: DebrosNoMajority
        expr: debros_voters_reachable <= debros_voters / 2
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no majority of the voters."
          action: Start the missing members, or repair the network.

      - alert: DebrosNoLeader
        expr: debros_raft_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader."
          action: Run `debros health` on each voter.

      # Each member tells each token the state of all groups. These two count a cluster once.
      - alert: DebrosGroupDown
        expr: max by (job) (debros_health_state{check="groups"} == 2)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A Raft group of {{ $labels.job }} has no leader or no majority."
          action: Run `debros health` and `debros group list`. Start the missing members.

      - alert: DebrosGroupDegraded
        expr: max by (job) (debros_health_state{check="groups"} == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A Raft group of {{ $labels.job }} lacks a voter, or still moves a replica."
          action: Run `debros group list`. It says why a repair waits.

      - alert: DebrosFrequentLeaderChanges
        expr: max by (job) (increase(debros_raft_leader_changes_total[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} has changed four times or more in 15 minutes."
          action: Look for a slow network, disk or machine.

      - alert: DebrosFrequentGroupLeaderChanges
        expr: max by (job, group) (increase(debros_group_leader_changes_total[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader of group {{ $labels.group }} of {{ $labels.job }} has changed four times or more in 15 minutes."
          action: Look for a slow network, disk or machine.

      - alert: DebrosUnhealthy
        expr: debros_health_state{check!="groups"} == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The check {{ $labels.check }} of {{ $labels.instance }} is unhealthy."
          action: Run `debros health` there. It names the reason.

      # The checks that it leaves out have alerts of their own, or follow from your layout.
      - alert: DebrosDegraded
        expr: debros_health_state{check!~"archive|disk_free|groups|quorum|relays|zones"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} of {{ $labels.instance }} stays degraded."
          action: Run `debros health` there. It names the reason.

      # Errors of the caller, such as wrong SQL or a missing key, do not count.
      - alert: DebrosFailedRequests
        expr: >-
          sum by (job, instance, kind) (rate(debros_requests_total{status=~"EBUSY|EINTERNAL|EIO|ENOMEM|ENOSPC|EPROTO|EQUORUM|ETIMEDOUT|EUNREACHABLE"}[5m]))
          / sum by (job, instance, kind) (rate(debros_requests_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the requests of the kind {{ $labels.kind }} fail at {{ $labels.instance }}."
          action: Look at the label `status` of debros_requests_total, and at the log.

      - alert: DebrosSlowRequests
        expr: histogram_quantile(0.99, rate(debros_request_duration_seconds_bucket{kind!~"admin|backup|dht"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the requests of the kind {{ $labels.kind }} take more than 100 ms at {{ $labels.instance }}."
          action: Run `debros requests slow`.

      - alert: DebrosSlowNetwork
        expr: histogram_quantile(0.99, rate(debros_peer_rtt_seconds_bucket[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the round trips of {{ $labels.instance }} to other members take more than 100 ms."
          action: Check the network, and the load of the machines.

      - alert: DebrosSlowApply
        expr: histogram_quantile(0.99, rate(debros_apply_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the batches of writes take more than 250 ms at {{ $labels.instance }}."
          action: Look for large writes with `debros requests slow`, and check the disk.

      - alert: DebrosSlowFlush
        expr: histogram_quantile(0.99, rate(debros_log_flush_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the flushes of the log take more than 500 ms at {{ $labels.instance }}."
          action: Give the node a faster disk, or one that it does not share.

      - alert: DebrosDatabaseNearlyFull
        expr: max by (job, namespace) (debros_database_size_bytes / debros_database_limit_bytes) > 0.95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The namespace {{ $labels.namespace }} uses more than 95 % of its limit."
          action: Delete data, or raise the limit with `debros ns set`.

      - alert: DebrosLowDisk
        expr: debros_health_state{check="disk_free"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full."
          action: Make room on the disk, or make it larger.

      - alert: DebrosDamageRemains
        expr: sum by (job, instance) (debros_damage) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Data of {{ $labels.instance }} is damaged, and is not repaired yet."
          action: Run `debros health` there. It names the file and the next step.

      # A start can find damage before the first sample, so this is no increase().
      - alert: DebrosDamageFound
        expr: debros_damage_found_total > 0 unless debros_damage_found_total == debros_damage_found_total offset 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged data on its disk."
          action: Run `debros cluster verify`. Replace the disk if it happens again.

      # Writes stop at the reserve. A member before 0.10.12 does not tell it.
      - alert: DebrosDiskFillsUp
        expr: predict_linear(debros_disk_free_bytes[1h], 4 * 3600) < (debros_disk_reserve_bytes or 0 * debros_disk_free_bytes)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "At the rate of the last hour, the disk of {{ $labels.instance }} is full in four hours."
          action: Make room on the disk, or make it larger.

      # For backups that are made once a day or more often.
      - alert: DebrosOldBackup
        expr: time() - max by (job, namespace) (debros_backup_timestamp_seconds) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.namespace }} is more than 26 hours old."
          action: Run `debros health` on the members that make backups. If you have turned them off, run `debros ns set NAME last_backup=`.

      - alert: DebrosOldArchive
        expr: min by (job) (debros_health_state{check="archive"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} is behind."
          action: Read the log of `debros archive run`.

      - alert: DebrosLostMessages
        expr: increase(debros_pubsub_lost_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Messages have not reached a subscriber at {{ $labels.instance }}: {{ $labels.reason }}."
          action: Look for a slow subscriber, or for a member that was cut off.

      - alert: DebrosConsumerBehind
        expr: >-
          max by (job, namespace, stream, consumer)
          (debros_consumer_lag_messages >= debros_consumer_lag_messages offset 10m) > 1000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The consumer {{ $labels.consumer }} of {{ $labels.stream }} does not catch up."
          action: Start more workers, or drop the consumer. Until then, its stream grows.

      - alert: DebrosHttpErrors
        expr: >-
          sum by (job, instance) (rate(debros_http_requests_total{code=~"5.."}[5m]))
          / sum by (job, instance) (rate(debros_http_requests_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the HTTP requests get a status of 5xx at {{ $labels.instance }}."
          action: Look at the labels `route` and `code` of debros_http_requests_total.
