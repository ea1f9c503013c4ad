# For `promtool test rules`. Each alert is silent at first, then fires for "bad", and never
# for "good".
rule_files: [../../conf/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="debros", instance="bad"}', values: '0x30'}
      - {series: 'up{job="debros", instance="good"}', values: '1x30'}
      - {series: 'up{job="web", instance="good"}', values: '0x30'}
    alert_rule_test:
      - {alertname: DebrosMemberDown, eval_time: 2m, exp_alerts: []}
      - alertname: DebrosMemberDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "Prometheus gets no metrics from bad."
              action: Check that the node runs, and that the token of Prometheus is valid.

  - interval: 1m
    input_series:
      - {series: 'debros_voters{job="debros", instance="bad"}', values: '3x30'}
      - {series: 'debros_voters{job="debros", instance="good"}', values: '3x30'}
      - {series: 'debros_voters_reachable{job="debros", instance="bad"}', values: '2x30'}
      - {series: 'debros_voters_reachable{job="debros", instance="good"}', values: '3x30'}
    alert_rule_test:
      - {alertname: DebrosVoterLost, eval_time: 2m, exp_alerts: []}
      - alertname: DebrosVoterLost
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "bad does not reach all voters."
              action: Run `debros cluster members`. Start the missing member, or replace it.

  - interval: 1m
    input_series:
      - {series: 'debros_voters{job="debros", instance="bad"}', values: '3x30'}
      - {series: 'debros_voters{job="debros", instance="good"}', values: '3x30'}
      - {series: 'debros_voters_reachable{job="debros", instance="bad"}', values: '1x30'}
      - {series: 'debros_voters_reachable{job="debros", instance="good"}', values: '2x30'}
    alert_rule_test:
      - {alertname: DebrosNoMajority, eval_time: 2m, exp_alerts: []}
      - alertname: DebrosNoMajority
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, instance: bad}
            exp_annotations:
              summary: "bad reaches no majority of the voters."
              action: Start the missing members, or repair the network.

  - interval: 1m
    input_series:
      - {series: 'debros_raft_has_leader{job="debros", instance="bad"}', values: '0x30'}
      - {series: 'debros_raft_has_leader{job="debros", instance="good"}', values: '1x30'}
    alert_rule_test:
      - {alertname: DebrosNoLeader, eval_time: 0m, exp_alerts: []}
      - alertname: DebrosNoLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, instance: bad}
            exp_annotations:
              summary: "bad knows no leader."
              action: Run `debros health` on each voter.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="debros", instance="a", check="groups"}', values: '2x60'}
      - {series: 'debros_health_state{job="debros", instance="b", check="groups"}', values: '2x60'}
    alert_rule_test:
      - {alertname: DebrosGroupDown, eval_time: 0m, exp_alerts: []}
      - alertname: DebrosGroupDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros}
            exp_annotations:
              summary: "A Raft group of debros has no leader or no majority."
              action: Run `debros health` and `debros group list`. Start the missing members.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="debros", instance="a", check="groups"}', values: '1x60'}
      - {series: 'debros_health_state{job="debros", instance="b", check="groups"}', values: '1x60'}
    alert_rule_test:
      - {alertname: DebrosGroupDegraded, eval_time: 0m, exp_alerts: []}
      - alertname: DebrosGroupDegraded
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros}
            exp_annotations:
              summary: "A Raft group of debros lacks a voter, or still moves a replica."
              action: Run `debros group list`. It says why a repair waits.

  - interval: 1m
    input_series:
      - {series: 'debros_raft_leader_changes_total{job="debros", instance="bad"}', values: '1x15 2 3 4x15 5 6 7 8 9x15'}
      - {series: 'debros_group_leader_changes_total{job="debros", instance="bad", group="2"}', values: '1x15 2 3 4x15 5 6 7 8 9x15'}
    alert_rule_test:
      - {alertname: DebrosFrequentLeaderChanges, eval_time: 30m, exp_alerts: []}
      - alertname: DebrosFrequentLeaderChanges
        eval_time: 43m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros}
            exp_annotations:
              summary: "The leader of debros has changed four times or more in 15 minutes."
              action: Look for a slow network, disk or machine.
      - {alertname: DebrosFrequentGroupLeaderChanges, eval_time: 30m, exp_alerts: []}
      - alertname: DebrosFrequentGroupLeaderChanges
        eval_time: 43m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, group: "2"}
            exp_annotations:
              summary: "The leader of group 2 of debros has changed four times or more in 15 minutes."
              action: Look for a slow network, disk or machine.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="debros", instance="bad", check="quorum"}', values: '2x30'}
      - {series: 'debros_health_state{job="debros", instance="good", check="quorum"}', values: '1x30'}
    alert_rule_test:
      - {alertname: DebrosUnhealthy, eval_time: 0m, exp_alerts: []}
      - alertname: DebrosUnhealthy
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, instance: bad, check: quorum}
            exp_annotations:
              summary: "The check quorum of bad is unhealthy."
              action: Run `debros health` there. It names the reason.

  - interval: 1m
    input_series:
      - {series: 'debros_requests_total{job="debros", instance="bad", kind="sql_write", status="OK"}', values: '0+980x30'}
      - {series: 'debros_requests_total{job="debros", instance="bad", kind="sql_write", status="ETIMEDOUT"}', values: '0+20x30'}
      - {series: 'debros_requests_total{job="debros", instance="good", kind="sql_write", status="OK"}', values: '0+500x30'}
      - {series: 'debros_requests_total{job="debros", instance="good", kind="sql_write", status="ESQL"}', values: '0+495x30'}
      - {series: 'debros_requests_total{job="debros", instance="good", kind="sql_write", status="ETIMEDOUT"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: DebrosFailedRequests, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosFailedRequests
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad, kind: sql_write}
            exp_annotations:
              summary: "More than 1 % of the requests of the kind sql_write fail at bad."
              action: Look at the label `status` of debros_requests_total, and at the log.

  - interval: 1m
    input_series:
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="bad", kind="sql_write", le="0.1"}', values: '0+950x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="bad", kind="sql_write", le="0.25"}', values: '0+1000x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="bad", kind="sql_write", le="+Inf"}', values: '0+1000x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="sql_write", le="0.1"}', values: '0+995x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="sql_write", le="0.25"}', values: '0+1000x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="sql_write", le="+Inf"}', values: '0+1000x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="backup", le="0.1"}', values: '0+0x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="backup", le="0.25"}', values: '0+1000x30'}
      - {series: 'debros_request_duration_seconds_bucket{job="debros", instance="good", kind="backup", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - {alertname: DebrosSlowRequests, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosSlowRequests
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad, kind: sql_write}
            exp_annotations:
              summary: "1 % of the requests of the kind sql_write take more than 100 ms at bad."
              action: Run `debros requests slow`.

  - interval: 1m
    input_series:
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="bad", le="0.1"}', values: '0+950x30'}
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="bad", le="0.25"}', values: '0+1000x30'}
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="bad", le="+Inf"}', values: '0+1000x30'}
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="good", le="0.1"}', values: '0+995x30'}
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="good", le="0.25"}', values: '0+1000x30'}
      - {series: 'debros_peer_rtt_seconds_bucket{job="debros", instance="good", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - {alertname: DebrosSlowNetwork, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosSlowNetwork
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "1 % of the round trips of bad to other members take more than 100 ms."
              action: Check the network, and the load of the machines.

  - interval: 1m
    input_series:
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="bad", le="0.25"}', values: '0+950x30'}
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="bad", le="0.5"}', values: '0+1000x30'}
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="bad", le="+Inf"}', values: '0+1000x30'}
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="good", le="0.25"}', values: '0+995x30'}
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="good", le="0.5"}', values: '0+1000x30'}
      - {series: 'debros_apply_duration_seconds_bucket{job="debros", instance="good", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - {alertname: DebrosSlowApply, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosSlowApply
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "1 % of the batches of writes take more than 250 ms at bad."
              action: Look for large writes with `debros requests slow`, and check the disk.

  - interval: 1m
    input_series:
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="bad", le="0.5"}', values: '0+950x30'}
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="bad", le="1"}', values: '0+1000x30'}
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="bad", le="+Inf"}', values: '0+1000x30'}
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="good", le="0.5"}', values: '0+995x30'}
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="good", le="1"}', values: '0+1000x30'}
      - {series: 'debros_log_flush_duration_seconds_bucket{job="debros", instance="good", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - {alertname: DebrosSlowFlush, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosSlowFlush
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "1 % of the flushes of the log take more than 500 ms at bad."
              action: Give the node a faster disk, or one that it does not share.

  - interval: 1m
    input_series:
      - {series: 'debros_database_size_bytes{job="debros", instance="a", namespace="bad"}', values: '96x30'}
      - {series: 'debros_database_size_bytes{job="debros", instance="a", namespace="good"}', values: '94x30'}
      - {series: 'debros_database_size_bytes{job="debros", instance="a", namespace="unlimited"}', values: '999x30'}
      - {series: 'debros_database_limit_bytes{job="debros", instance="a", namespace="bad"}', values: '100x30'}
      - {series: 'debros_database_limit_bytes{job="debros", instance="a", namespace="good"}', values: '100x30'}
    alert_rule_test:
      - {alertname: DebrosDatabaseNearlyFull, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosDatabaseNearlyFull
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, namespace: bad}
            exp_annotations:
              summary: "The namespace bad uses more than 95 % of its limit."
              action: Delete data, or raise the limit with `debros ns set`.

  - interval: 1m
    input_series:
      - {series: 'debros_damage{job="debros", instance="bad", kind="page"}', values: '2x90'}
      - {series: 'debros_damage{job="debros", instance="good", kind="page"}', values: '0x90'}
      - {series: 'debros_damage_found_total{job="debros", instance="bad"}', values: '2x90'}
      - {series: 'debros_damage_found_total{job="debros", instance="good"}', values: '0x90'}
    alert_rule_test:
      - {alertname: DebrosDamageRemains, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosDamageRemains
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, instance: bad}
            exp_annotations:
              summary: "Data of bad is damaged, and is not repaired yet."
              action: Run `debros health` there. It names the file and the next step.
      - {alertname: DebrosDamageFound, eval_time: 70m, exp_alerts: []}
      - alertname: DebrosDamageFound
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "bad has found damaged data on its disk."
              action: Run `debros cluster verify`. Replace the disk if it happens again.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="debros", instance="bad", check="disk_free"}', values: '1x30'}
      - {series: 'debros_health_state{job="debros", instance="good", check="disk_free"}', values: '0x30'}
      - {series: 'debros_health_state{job="debros", instance="good", check="loop_lag"}', values: '1x30'}
    alert_rule_test:
      - {alertname: DebrosLowDisk, eval_time: 4m, exp_alerts: []}
      - alertname: DebrosLowDisk
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: debros, instance: bad, check: disk_free}
            exp_annotations:
              summary: "The disk of bad is nearly full."
              action: Make room on the disk, or make it larger.

  - interval: 1m
    input_series:
      - {series: 'debros_disk_free_bytes{job="debros", instance="bad"}', values: '2000-10x60'}
      - {series: 'debros_disk_free_bytes{job="debros", instance="good"}', values: '2000-1x60'}
      - {series: 'debros_disk_reserve_bytes{job="debros", instance="good"}', values: '1000x60'}
      - {series: 'debros_disk_free_bytes{job="debros", instance="near"}', values: '2000-1x60'}
      - {series: 'debros_disk_reserve_bytes{job="debros", instance="near"}', values: '1900x60'}
    alert_rule_test:
      - {alertname: DebrosDiskFillsUp, eval_time: 29m, exp_alerts: []}
      - alertname: DebrosDiskFillsUp
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "At the rate of the last hour, the disk of bad is full in four hours."
              action: Make room on the disk, or make it larger.
          - exp_labels: {severity: warning, job: debros, instance: near}
            exp_annotations:
              summary: "At the rate of the last hour, the disk of near is full in four hours."
              action: Make room on the disk, or make it larger.

  - interval: 1m
    input_series:
      - {series: 'debros_backup_timestamp_seconds{job="debros", instance="a", namespace="bad"}', values: '0x1700'}
      - {series: 'debros_backup_timestamp_seconds{job="debros", instance="a", namespace="good"}', values: '0x1700'}
      - {series: 'debros_backup_timestamp_seconds{job="debros", instance="b", namespace="good"}', values: '0+60x1700'}
    alert_rule_test:
      - {alertname: DebrosOldBackup, eval_time: 25h, exp_alerts: []}
      - alertname: DebrosOldBackup
        eval_time: 27h
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, namespace: bad}
            exp_annotations:
              summary: "The last backup of bad is more than 26 hours old."
              action: Run `debros health` on the members that make backups. If you have turned them off, run `debros ns set NAME last_backup=`.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="bad", instance="a", check="archive"}', values: '1x10'}
      - {series: 'debros_health_state{job="good", instance="a", check="archive"}', values: '1x10'}
      - {series: 'debros_health_state{job="good", instance="b", check="archive"}', values: '0x10'}
    alert_rule_test:
      - {alertname: DebrosOldArchive, eval_time: 4m, exp_alerts: []}
      - alertname: DebrosOldArchive
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: "The archive of bad is behind."
              action: Read the log of `debros archive run`.

  - interval: 1m
    input_series:
      - {series: 'debros_pubsub_lost_total{job="debros", instance="bad", reason="gap"}', values: '0x10 3x20'}
      - {series: 'debros_pubsub_lost_total{job="debros", instance="good", reason="gap"}', values: '7x30'}
    alert_rule_test:
      - {alertname: DebrosLostMessages, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosLostMessages
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad, reason: gap}
            exp_annotations:
              summary: "Messages have not reached a subscriber at bad: gap."
              action: Look for a slow subscriber, or for a member that was cut off.

  - interval: 1m
    input_series:
      - {series: 'debros_http_requests_total{job="debros", instance="bad", route="/kv", code="200"}', values: '0+980x30'}
      - {series: 'debros_http_requests_total{job="debros", instance="bad", route="/kv", code="503"}', values: '0+20x30'}
      - {series: 'debros_http_requests_total{job="debros", instance="good", route="/kv", code="404"}', values: '0+995x30'}
      - {series: 'debros_http_requests_total{job="debros", instance="good", route="/kv", code="503"}', values: '0+5x30'}
    alert_rule_test:
      - {alertname: DebrosHttpErrors, eval_time: 9m, exp_alerts: []}
      - alertname: DebrosHttpErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad}
            exp_annotations:
              summary: "More than 1 % of the HTTP requests get a status of 5xx at bad."
              action: Look at the labels `route` and `code` of debros_http_requests_total.

  - interval: 1m
    input_series:
      - {series: 'debros_consumer_lag_messages{job="debros", namespace="shop", stream="s", consumer="bad"}', values: '2000x60'}
      - {series: 'debros_consumer_lag_messages{job="debros", namespace="shop", stream="s", consumer="good"}', values: '9000-10x60'}
    alert_rule_test:
      - {alertname: DebrosConsumerBehind, eval_time: 35m, exp_alerts: []}
      - alertname: DebrosConsumerBehind
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, namespace: shop, stream: s, consumer: bad}
            exp_annotations:
              summary: "The consumer bad of s does not catch up."
              action: Start more workers, or drop the consumer. Until then, its stream grows.

  - interval: 1m
    input_series:
      - {series: 'debros_health_state{job="debros", instance="bad", check="backup"}', values: '1x30'}
      - {series: 'debros_health_state{job="debros", instance="good", check="backup"}', values: '0x30'}
      - {series: 'debros_health_state{job="debros", instance="good", check="groups"}', values: '1x30'}
    alert_rule_test:
      - {alertname: DebrosDegraded, eval_time: 14m, exp_alerts: []}
      - alertname: DebrosDegraded
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: debros, instance: bad, check: backup}
            exp_annotations:
              summary: "The check backup of bad stays degraded."
              action: Run `debros health` there. It names the reason.
