# promtool test rules deploy/compose/alerts.test.yml

rule_files: [../helm/likewise/files/alerts.yml]
evaluation_interval: 15s

tests:
  - name: a node without peers is reported after a minute, and no other target
    interval: 15s
    input_series:
      - {series: 'up{job="likewise", instance="a:8080"}', values: "1x8 0x12"}
      - {series: 'up{job="likewise", instance="b:8080"}', values: "1x20"}
      - {series: 'up{job="other", instance="c:80"}', values: "0x20"}
      # A job may have any name.
      - {series: 'up{job="shop", instance="d:8080"}', values: "1x8 0x12"}
      - {series: 'likewise_ready{job="shop", instance="d:8080"}', values: "1x8 stale"}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: LikewiseNodeDown, exp_alerts: []}
      - eval_time: 4m
        alertname: LikewiseNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, instance: "a:8080"}
            exp_annotations:
              summary: a:8080 is down
              description: >-
                Prometheus has not reached the node for a minute. If the node still runs, don't restart it. If it has
                stopped, remove the cause that its log names, and start it. Never empty its data folder. See
                docs/operating/alerts.md#a-node-is-down
          - exp_labels: {severity: critical, job: shop, instance: "d:8080"}
            exp_annotations:
              summary: d:8080 is down
              description: >-
                Prometheus has not reached the node for a minute. If the node still runs, don't restart it. If it has
                stopped, remove the cause that its log names, and start it. Never empty its data folder. See
                docs/operating/alerts.md#a-node-is-down

  - name: a shard that stays out of reach is one alert, however many nodes report it
    interval: 15s
    input_series:
      - {series: 'likewise_shard_reachable{job="likewise", instance="a1:8080", shard="b"}', values: "1x4 0x16"}
      - {series: 'likewise_shard_reachable{job="likewise", instance="a2:8080", shard="b"}', values: "1x4 0x16"}
      - {series: 'likewise_shard_reachable{job="likewise", instance="b1:8080", shard="b"}', values: "1x4 _x16"}
      - {series: 'likewise_shard_reachable{job="likewise", instance="a1:8080", shard="c"}', values: "1 0 0 1x18"}
    alert_rule_test:
      - {eval_time: 2m, alertname: LikewiseShardUnreachable, exp_alerts: []}
      - eval_time: 4m
        alertname: LikewiseShardUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, shard: b}
            exp_annotations:
              summary: "shard b can't be reached; nodes that report it: 2"
              description: >-
                The posts of this shard can't be read or liked through the reporting nodes. `likewise members` shows the
                nodes of the shard. Leave running nodes running, and check the network to them. Start the others with
                their own data folders. See docs/operating/alerts.md#a-shard-cant-be-reached

  - name: too few zones are critical, and just enough zones are not
    interval: 1m
    input_series:
      - {series: 'likewise_copies_min{job="likewise", instance="cut:8080"}', values: "2x20"}
      - {series: 'likewise_copies_zones{job="likewise", instance="cut:8080"}', values: "3 3 1x18"}
      - {series: 'likewise_ready{job="likewise", instance="cut:8080"}', values: "1 1 0x18"}
      - {series: 'likewise_writable{job="likewise", instance="cut:8080"}', values: "1x20"}
      - {series: 'likewise_copies_min{job="likewise", instance="rest:8080"}', values: "2x20"}
      - {series: 'likewise_copies_zones{job="likewise", instance="rest:8080"}', values: "3 3 2x18"}
    alert_rule_test:
      - {eval_time: 2m15s, alertname: LikewiseTooFewCopies, exp_alerts: []}
      - {eval_time: 15m, alertname: LikewiseNodeNotReady, exp_alerts: []}
      - eval_time: 15m
        alertname: LikewiseTooFewCopies
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, instance: "cut:8080"}
            exp_annotations:
              summary: "cut:8080 refuses writes for lack of copies; zones that it reaches: 1"
              description: >-
                No acknowledged like is lost. Bring back the nodes that `likewise members` shows as down, unreachable or
                behind. Keep all data folders, and don't lower min-copies. See
                docs/operating/alerts.md#writes-lack-copies

  - name: a cluster with one copy has no alert about copies
    interval: 1m
    input_series:
      - {series: 'likewise_copies_min{job="likewise", instance="alone:8080"}', values: "1x40"}
      - {series: 'likewise_copies_zones{job="likewise", instance="alone:8080"}', values: "1x40"}
      - {series: 'likewise_copies_min{job="likewise", instance="memory:8080"}', values: "1x40"}
      - {series: 'likewise_copies_zones{job="likewise", instance="memory:8080"}', values: "0x40"}
    alert_rule_test:
      - {eval_time: 35m, alertname: LikewiseTooFewCopies, exp_alerts: []}

  - name: less than a majority of the voters is critical, one missing voter is not
    interval: 15s
    input_series:
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="a:8080"}', values: "3x4 2x4 1x12"}
      - {series: 'likewise_votes_majority{job="likewise", instance="a:8080"}', values: "2x20"}
    alert_rule_test:
      - {eval_time: 2m, alertname: LikewiseNoMajority, exp_alerts: []}
      - eval_time: 4m
        alertname: LikewiseNoMajority
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, instance: "a:8080"}
            exp_annotations:
              summary: a:8080 can't reach a majority of its shard's voters (1 online)
              description: >-
                All writes to this shard get a 503, and so do quorum and linearizable reads. With min-copies 1, local
                writes go on. `likewise members` shows which voters are missing. Start or reconnect them with their
                data folders, and don't shorten the list of voters. See docs/operating/alerts.md#too-few-voters-answer

  - name: only a voter can be reported as inactive
    interval: 1m
    input_series:
      - {series: 'likewise_votes_active{job="likewise", instance="voter:8080"}', values: "0x20"}
      - {series: 'likewise_votes_voter{job="likewise", instance="voter:8080"}', values: "1x20"}
      - {series: 'likewise_votes_active{job="likewise", instance="other:8080"}', values: "0x20"}
      - {series: 'likewise_votes_voter{job="likewise", instance="other:8080"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LikewiseVoterWithoutVote", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{instance="voter:8080"}', value: 1}

  - name: a short lag is not reported
    interval: 15s
    input_series:
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a:8080", peer="b"}', values: "0 9 0 9x50"}
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a:8080", peer="c"}', values: "0 9 0 0.2x50"}
    promql_expr_test:
      - expr: count by (peer) (ALERTS{alertname="LikewiseLagging", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{peer="b"}', value: 1}

  - name: successful repairs are reported only if there are hardly any writes
    interval: 1m
    input_series:
      - series: 'likewise_repair_rounds_total{job="likewise", instance="idle:8080", result="mended"}'
        values: "0+1x40"
      - {series: 'likewise_journal_entries_total{job="likewise", instance="idle:8080"}', values: "0+2x40"}
      - series: 'likewise_repair_rounds_total{job="likewise", instance="busy:8080", result="mended"}'
        values: "0+1x40"
      - {series: 'likewise_journal_entries_total{job="likewise", instance="busy:8080"}', values: "0+5000x40"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LikewiseRepairWhileIdle", alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{instance="idle:8080"}', value: 1}

  - name: errors count as a share of requests, without readiness probes
    interval: 15s
    input_series:
      - series: 'likewise_http_requests_total{job="likewise", instance="a:8080", route="/v1/query", method="POST", status="2xx"}'
        values: "0+90x60"
      - series: 'likewise_http_requests_total{job="likewise", instance="a:8080", route="/v1/query", method="POST", status="5xx"}'
        values: "0+10x60"
      - series: 'likewise_http_requests_total{job="likewise", instance="b:8080", route="/v1/query", method="POST", status="2xx"}'
        values: "0+90x60"
      - series: 'likewise_http_requests_total{job="likewise", instance="b:8080", route="/readyz", method="GET", status="5xx"}'
        values: "0+90x60"
      - series: 'likewise_http_requests_total{job="likewise", instance="b:8080", route="/readyz/reads", method="GET", status="5xx"}'
        values: "0+90x60"
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LikewiseErrors", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{instance="a:8080"}', value: 1}

  - name: a node that stays behind or unsure is named with the cause, and a short doubt is not reported
    interval: 15s
    input_series:
      - {series: 'likewise_behind{job="likewise", instance="hangs:8080"}', values: "0 1x20"}
      - {series: 'likewise_health{job="likewise", instance="cut:8080", state="unsure"}', values: "0 1x30"}
      - {series: 'likewise_health{job="likewise", instance="well:8080", state="unsure"}', values: "0x9 1x2 0x8"}
      - {series: 'likewise_health{job="likewise", instance="well:8080", state="current"}', values: "1x9 0x2 1x8"}
    alert_rule_test:
      - eval_time: 3m
        alertname: LikewiseNodeBehind
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, instance: "hangs:8080"}
            exp_annotations:
              summary: "hangs:8080 is behind: its disk hangs, has failed or is full, or its memory is full"
              description: >-
                The node can't store the new likes of the other nodes, and `likewise health` says why. Keep its data
                folder. If the disk hangs or has failed, leave the node running, and save its likes. See
                docs/operating/alerts.md#a-disk-is-full-hangs-or-has-failed
      - eval_time: 6m
        alertname: LikewiseNodeUnsure
        exp_alerts:
          - exp_labels: {severity: warning, job: likewise, instance: "cut:8080", state: unsure}
            exp_annotations:
              summary: "cut:8080 is unsure: it is in touch with too few other nodes, so its answers may be old"
              description: >-
                The node keeps answering. Run `likewise check` with the URL of this node, and start or reconnect the
                members that are unreachable. See docs/operating/alerts.md#nodes-cant-reach-each-other

  - name: a damaged snapshot is reported from the first scrape on, and for a day
    interval: 1m
    input_series:
      # This process started an hour less than a day before the first scrape.
      - {series: 'process_start_time_seconds{job="likewise", instance="a:8080"}', values: "-82800x70"}
      - {series: 'likewise_journal_damaged_snapshots_total{job="likewise", instance="a:8080"}', values: "1x70"}
      - {series: 'process_start_time_seconds{job="likewise", instance="b:8080"}', values: "0x70"}
      - {series: 'likewise_journal_damaged_snapshots_total{job="likewise", instance="b:8080"}', values: "0x70"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="LikewiseSnapshotDamaged", instance="a:8080"}', value: 1}
    alert_rule_test:
      - {eval_time: 65m, alertname: LikewiseSnapshotDamaged, exp_alerts: []}

  - name: the 99th percentile latency is too high
    interval: 15s
    input_series:
      - series: 'likewise_http_request_duration_seconds_bucket{job="likewise", instance="a:8080", route="/v1/query", method="POST", le="0.1"}'
        values: "0+95x100"
      - series: 'likewise_http_request_duration_seconds_bucket{job="likewise", instance="a:8080", route="/v1/query", method="POST", le="1.0"}'
        values: "0+100x100"
      - series: 'likewise_http_request_duration_seconds_bucket{job="likewise", instance="a:8080", route="/v1/query", method="POST", le="+Inf"}'
        values: "0+100x100"
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LikewiseSlow", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="a:8080"}', value: 1}

  - name: a member that stays behind is reported, and load is not
    interval: 1m
    input_series:
      - {series: 'likewise_cluster_sync{job="likewise", instance="a:8080", state="catching-up"}', values: "1x20"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="b:8080", state="catching-up"}', values: "0 1 1 0 1x12 0x5"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="c:8080", state="in-sync"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LikewiseNodesDiffer", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{instance="a:8080"}', value: 1}

  - name: growing memory is reported days before likes are refused
    interval: 5m
    input_series:
      - {series: 'likewise_memory_used_bytes{instance="a"}', values: "500+1x100"}
      - {series: 'likewise_memory_capacity_bytes{instance="a"}', values: "1000x100"}
      - {series: 'likewise_memory_used_bytes{instance="b"}', values: "850x100"}
      - {series: 'likewise_memory_capacity_bytes{instance="b"}', values: "1000x100"}
    alert_rule_test:
      - eval_time: 2h
        alertname: LikewiseMemoryFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The memory of a will be full within three days
              description: >-
                Check whether the growth is expected, and give all nodes more memory. See
                docs/operating/alerts.md#the-memory-is-full
      - eval_time: 2h
        alertname: LikewiseMemoryHigh
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: b has used 85% of its memory for likes
              description: >-
                At 100%, the node refuses new likes. If spammers have filled the memory, save an export, and erase
                those users. Otherwise restart the nodes with more memory and the same data folder, one at a time.
                Before you resize a machine, save its likes. See docs/operating/alerts.md#the-memory-is-full

  - name: a backup is reported if it stands still or its follower is gone, but not if another follower took over
    interval: 1m
    input_series:
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="a", target="current"}', values: "0+60x30"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="b", target="stuck"}', values: "0+60x10 600x19"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="c", target="gone"}', values: "0+60x10 stale"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="d", target="moved"}', values: "0+60x10 stale"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="e", target="moved"}', values: "_x11 660+60x19"}
    alert_rule_test:
      - {eval_time: 15m, alertname: LikewiseBackupOld, exp_alerts: []}
      - eval_time: 25m
        alertname: LikewiseBackupOld
        exp_alerts:
          - exp_labels: {severity: critical, instance: b, target: stuck}
            exp_annotations:
              summary: stuck has had no restore point for five minutes
              description: &backup-old >-
                The backup lacks the latest likes. During a restore, or a first full backup without errors, just wait.
                For a node with --backup, `likewise check` names the cause and the remedy.
                Otherwise read the log of `likewise backup --follow`. See docs/operating/alerts.md#the-backup-has-stopped
          - exp_labels: {severity: critical, target: gone}
            exp_annotations:
              summary: gone has had no restore point for five minutes
              description: *backup-old

  - name: a healthy follower hides no failure of another one whose target has the same name
    interval: 1m
    input_series:
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="healthy", target="t"}', values: "0+60x70"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="stuck", target="t"}', values: "1x70"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{instance="ahead", target="t"}', values: "99999x70"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{namespace="gone", target="t"}', values: "0 stale"}
      - {series: 'likewise_backup_failures_total{instance="healthy", target="t"}', values: "0x49 3x20"}
      - series: 'likewise_backup_failures_total{instance="keeps-all", target="t"}'
        values: "0x9 1x9 2x9 3x9 4x9 5x9 6x10"
      - {series: 'likewise_backup_failures_total{job="shop", instance="down", target="t"}', values: "0 stale"}
      - {series: 'up{job="shop", instance="down"}', values: "1 0x69"}
    promql_expr_test:
      - expr: count by (alertname, instance, namespace) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="LikewiseBackupOld", instance="stuck"}', value: 1}
          - {labels: '{alertname="LikewiseBackupOld", instance="ahead"}', value: 1}
          - {labels: '{alertname="LikewiseBackupOld", namespace="gone"}', value: 1}
          - {labels: '{alertname="LikewiseBackupFails", instance="keeps-all"}', value: 1}
          - {labels: '{alertname="LikewiseBackupDown", instance="down"}', value: 1}

  - name: a node with a backup of its own has one alert when it is down, and none for a target that it has left
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="down"}', values: "1x5 0x24"}
      - {series: 'likewise_ready{job="likewise", instance="down"}', values: "1x5 stale"}
      - {series: 'likewise_backup_failures_total{job="likewise", instance="down", target="a"}', values: "0x5 stale"}
      - series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="down", target="a"}'
        values: "0+60x5 stale"
      - {series: 'likewise_ready{job="likewise", instance="stuck"}', values: "1x30"}
      - series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="stuck", target="b"}'
        values: "0+60x5 300x24"
      - {series: 'likewise_ready{job="likewise", instance="moved"}', values: "1x30"}
      - series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="moved", target="old"}'
        values: "0+60x5 stale"
      - series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="moved", target="new"}'
        values: "_x6 360+60x24"
      # This node runs on, but has lost its setting.
      - {series: 'up{job="likewise", instance="unset"}', values: "1x30"}
      - {series: 'likewise_ready{job="likewise", instance="unset"}', values: "1x30"}
      - series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="unset", target="dropped"}'
        values: "0+60x5 stale"
    promql_expr_test:
      - expr: count by (alertname, instance, target) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", instance="down"}', value: 1}
          - {labels: '{alertname="LikewiseBackupOld", instance="stuck", target="b"}', value: 1}
          - {labels: '{alertname="LikewiseBackupOld", target="dropped"}', value: 1}

  - name: the finding backup-stopped is an alert only if no other alert reports the old backup
    interval: 1m
    input_series:
      - {series: 'likewise_check_finding{namespace="old", instance="a", finding="backup-stopped"}', values: "1x40"}
      - {series: 'likewise_check_finding{namespace="old", instance="b", finding="backup-stopped"}', values: "1x40"}
      - {series: 'likewise_check_finding{namespace="old", instance="b", finding="one-copy"}', values: "1x40"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{namespace="old", instance="a"}', values: "0x40"}
      - {series: 'likewise_check_finding{namespace="unseen", instance="c", finding="backup-stopped"}', values: "1x40"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{namespace="unseen", instance="c"}', values: "0+60x40"}
    promql_expr_test:
      - expr: count by (alertname, namespace, finding) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="LikewiseBackupOld", namespace="old"}', value: 1}
          - {labels: '{alertname="LikewiseCheckFails", namespace="old", finding="one-copy"}', value: 1}
          - {labels: '{alertname="LikewiseCheckFails", namespace="unseen", finding="backup-stopped"}', value: 1}

  - name: a follower that never starts is reported, and so is a cluster that lacks likes for long
    interval: 1m
    input_series:
      - {series: 'up{job="likewise-backup", instance="a"}', values: "0x20"}
      - {series: 'likewise_backup_cluster_lacks_likes{instance="b", target="lost"}', values: "1x20"}
      - {series: 'likewise_backup_cluster_lacks_likes{instance="c", target="lagged"}', values: "0x13 1x2 0x4"}
    alert_rule_test:
      - eval_time: 6m
        alertname: LikewiseBackupDown
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise-backup, instance: a}
            exp_annotations:
              summary: the backup at a is not running
              description: >-
                The separate follower is not backing up new likes. The last line of its log has the reason, usually the
                token or the credentials for the bucket. See docs/operating/alerts.md#the-backup-has-stopped
      - eval_time: 15m
        alertname: LikewiseClusterLacksLikes
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, target: lost}
            exp_annotations:
              summary: the cluster lacks likes that lost has
              description: >-
                The cluster has lost likes, or the backup belongs to another cluster. No new backup is made until you
                resolve that. Keep the backup, and find out whose it is before you restore it. For a node with --backup,
                `likewise check` names the remedy. See docs/operating/alerts.md#the-backup-does-not-match-the-cluster

  - name: a follower that will delete the backups of another cluster is reported
    interval: 1m
    input_series:
      - {series: 'likewise_backup_other_cluster_deletion_timestamp_seconds{target="shared"}', values: "604800x5"}
      - {series: 'likewise_backup_other_cluster_deletion_timestamp_seconds{target="own"}', values: "0x5"}
    promql_expr_test:
      - expr: count by (alertname, target) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="LikewiseBackupOfOtherCluster", target="shared"}', value: 1}

  - name: a move that stays stuck is reported once with its reason, and one that waits for a restart is not
    interval: 1m
    input_series:
      - {series: 'likewise_shard_move_stuck{job="likewise", instance="a", reason="no-room"}', values: "1x14 0x5"}
      - {series: 'likewise_shard_move_stuck{job="likewise", instance="b", reason="no-room"}', values: "1x14 0x5"}
      - {series: 'likewise_shard_move_stuck{job="likewise", instance="a", reason="disk"}', values: "0x20"}
      - {series: 'likewise_shard_move_stuck{job="likewise", instance="c", reason="not-ready"}', values: "0x8 1x4 0x6"}
    alert_rule_test:
      - {eval_time: 9m, alertname: LikewiseMoveStuck, exp_alerts: []}
      - eval_time: 12m
        alertname: LikewiseMoveStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: likewise, reason: no-room}
            exp_annotations:
              summary: "a move between shards is stuck: no-room; nodes that report it: 2"
              description: >-
                No like is lost, but writes to the moving posts may get a 503 until the cause is gone. `likewise shard
                list` names the nodes and the remedy. See docs/operating/scaling.md#if-a-move-is-refused-or-stuck
      - {eval_time: 16m, alertname: LikewiseMoveStuck, exp_alerts: []}

  - name: an overload is reported even if it has pauses, and a short peak is not
    interval: 15s
    input_series:
      - {series: 'likewise_overloaded{job="likewise", instance="a:8081"}', values: "1x3 0 0 1x9 0x12"}
      - {series: 'likewise_overloaded{job="likewise", instance="b:8081"}', values: "1x2 0x24"}
      - {series: 'likewise_overloaded{job="likewise", instance="c:8081"}', values: "0x27"}
    alert_rule_test:
      - {eval_time: 1m45s, alertname: LikewiseNodeOverloaded, exp_alerts: []}
      - eval_time: 2m
        alertname: LikewiseNodeOverloaded
        exp_alerts:
          - exp_labels: {severity: critical, job: likewise, instance: "a:8081"}
            exp_annotations:
              summary: "a:8081 is overloaded"
              description: >-
                The node gets more work than it can finish, so some clients time out. Spread the clients over all
                nodes. Add nodes for more reads, or a shard for more writes. Before you resize a machine, save its likes,
                because a resize can wipe a disk. See docs/operating/alerts.md#a-node-is-overloaded-or-slow
      - {eval_time: 5m30s, alertname: LikewiseNodeOverloaded, exp_alerts: []}

  - name: a lasting finding is one alert for each cluster, also while nodes restart, and ends with its remedy
    interval: 1m
    input_series:
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="one-copy"}'
        values: "1x9 stale 1x29 0x5"
      - series: 'likewise_check_finding{job="likewise", instance="b", finding="one-copy"}'
        values: "1x19 stale 1x19 0x5"
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="open-node"}'
        values: "1x40 0x5"
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="no-backup"}'
        values: "0x46"
      - series: 'likewise_check_finding{job="likewise", namespace="shop", service="likes", instance="c", finding="one-copy"}'
        values: "1x40 0x5"
      - series: 'likewise_check_finding{job="likewise", namespace="shop", service="votes", instance="d", finding="one-copy"}'
        values: "1x40 0x5"
      - series: 'likewise_check_finding{job="likewise", namespace="blog", service="likes", instance="e", finding="one-copy"}'
        values: "1x40 0x5"
    alert_rule_test:
      - {eval_time: 29m, alertname: LikewiseCheckFails, exp_alerts: []}
      - eval_time: 31m
        alertname: LikewiseCheckFails
        exp_alerts:
          - exp_labels: {severity: warning, job: likewise, finding: one-copy}
            exp_annotations: &one-copy
              summary: "`likewise check` has reported one-copy for 30 minutes"
              description: &run-check >-
                Run `likewise check`, which names the nodes, the harm and the remedy. See docs/operating/check.md
          - exp_labels: {severity: warning, job: likewise, finding: open-node}
            exp_annotations:
              summary: "`likewise check` has reported open-node for 30 minutes"
              description: *run-check
          - exp_labels: {severity: warning, job: likewise, namespace: shop, service: likes, finding: one-copy}
            exp_annotations: *one-copy
          - exp_labels: {severity: warning, job: likewise, namespace: shop, service: votes, finding: one-copy}
            exp_annotations: *one-copy
          - exp_labels: {severity: warning, job: likewise, namespace: blog, service: likes, finding: one-copy}
            exp_annotations: *one-copy
      - {eval_time: 42m, alertname: LikewiseCheckFails, exp_alerts: []}

  - name: a rolling update and then a rotation of tokens raise no alert, although some finding lasts throughout
    interval: 1m
    input_series:
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="mixed-releases"}'
        values: "1x24 0x35"
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="node-down"}'
        values: "1x5 0x2 1x5 0x2 1x5 0x36"
      # The operator adds the new token on each node, and later removes the old one.
      - series: 'likewise_check_finding{job="likewise", instance="a", finding="tokens-differ"}'
        values: "0x23 1x14 0 1x14 0x5"
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="LikewiseCheckFails", alertstate="firing"}[1h])
        eval_time: 1h
        exp_samples: []
