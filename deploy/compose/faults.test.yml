# promtool test rules deploy/compose/faults.test.yml
#
# Each test has all metrics that one fault changes in a cluster of the voters a, b and c. The test then lists every alert
# that has fired at any time in that hour.

rule_files: [../helm/likewise/files/alerts.yml]
evaluation_interval: 30s

tests:
  - name: a crashed voter is a warning, also where nodes of 0.10.0 report its consequences as findings
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="c"}', values: "1 0x59"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "1 stale"}
      - {series: 'likewise_cluster_members{job="likewise", instance="c", state="alive"}', values: "3 stale"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="c", target="c"}', values: "0 stale"}
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_copies_min{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_copies_zones{job="likewise", instance="a"}', values: "3 2x59"}
      - {series: 'likewise_votes_majority{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="a"}', values: "3 2x59"}
      - {series: 'likewise_cluster_members{job="likewise", instance="a", state="down"}', values: "0 1x59"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="unreachable"}', values: "0 1x59"}
      - {series: 'likewise_link_refused_total{job="likewise", instance="a", reason="connect"}', values: "0+30x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="node-down"}', values: "0 1x59"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="no-spare-zone"}', values: "0 1x59"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="no-spare-voter"}', values: "0 1x59"}
      - {series: 'likewise_shard_move_stuck{job="likewise", instance="a", reason="too-few-nodes"}', values: "0 1x59"}
    promql_expr_test:
      - expr: &fired count by (alertname, severity, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="c"}', value: 1}

  - name: the check reports a missing voter that Prometheus no longer scrapes
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="c"}', values: "1 stale"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "1 stale"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="c", target="c"}', values: "0 stale"}
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="nodes-missing"}', values: "0 1x59"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseCheckFails", severity="warning"}', value: 1}

  - name: a node that is down hides neither failing requests nor an unrelated finding
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="disk-low"}', values: "1x60"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="a", status="5xx"}', values: "0+100x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="c"}', value: 1}
          - {labels: '{alertname="LikewiseCheckFails", severity="warning"}', value: 1}
          - {labels: '{alertname="LikewiseErrors", severity="critical", instance="a"}', value: 1}

  - name: the loss of a second voter is the only critical alert
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="b"}', values: "0x60"}
      - {series: 'up{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "0x60"}
      - {series: 'likewise_health{job="likewise", instance="a", state="unsure"}', values: "1x60"}
      - {series: 'likewise_copies_min{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_copies_zones{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_votes_majority{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_votes_requests_total{job="likewise", instance="a", outcome="unanswered"}', values: "0+10x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="node-down"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="not-current"}', values: "1x60"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="a", status="5xx"}', values: "0+100x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="b"}', value: 1}
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="c"}', value: 1}
          - {labels: '{alertname="LikewiseNoMajority", severity="critical", instance="a"}', value: 1}

  - name: the loss of all nodes is critical
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="a"}', values: "1 0x59"}
      - {series: 'up{job="likewise", instance="b"}', values: "1 0x59"}
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1 stale"}
      - {series: 'likewise_ready{job="likewise", instance="b"}', values: "1 stale"}
      - {series: 'likewise_cluster_members{job="likewise", instance="a", state="alive"}', values: "2 stale"}
      - {series: 'likewise_cluster_members{job="likewise", instance="b", state="alive"}', values: "2 stale"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="critical", instance="a"}', value: 1}
          - {labels: '{alertname="LikewiseNodeDown", severity="critical", instance="b"}', value: 1}

  - name: the loss of a single node is critical, although another single node has the same job
    interval: 1m
    input_series:
      - {series: 'up{job="likewise", instance="shop"}', values: "1 0x59"}
      - {series: 'likewise_cluster_members{job="likewise", instance="shop", state="alive"}', values: "1 stale"}
      - {series: 'likewise_ready{job="likewise", instance="blog"}', values: "1x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="critical", instance="shop"}', value: 1}

  - name: a voter that is cut off has one alert, which names that voter
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="unreachable"}', values: "1x60"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="c", state="unreachable"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="node-down"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="c", finding="node-down"}', values: "1x60"}
      - {series: 'likewise_link_refused_total{job="likewise", instance="a", reason="connect"}', values: "0+30x60"}
      - {series: 'likewise_link_refused_total{job="likewise", instance="c", reason="connect"}', values: "0+30x60"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_health{job="likewise", instance="c", state="unsure"}', values: "1x60"}
      - {series: 'likewise_copies_min{job="likewise", instance="c"}', values: "2x60"}
      - {series: 'likewise_copies_zones{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_votes_majority{job="likewise", instance="c"}', values: "2x60"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_shard_reachable{job="likewise", instance="c", shard="other"}', values: "0x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="c", finding="not-current"}', values: "1x60"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="c", target="c"}', values: "0x60"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="c", status="5xx"}', values: "0+100x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNoMajority", severity="critical", instance="c"}', value: 1}

  - name: a disk that hangs or is full has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a", peer="c"}', values: "0+60x60"}
      - {series: 'likewise_cluster_outbox_entries{job="likewise", instance="a", peer="c"}', values: "600000x60"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="catching-up"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="not-writable"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="disk-low"}', values: "1x60"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_writable{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_behind{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_journal_waiting_seconds{job="likewise", instance="c"}', values: "0+60x60"}
      - {series: 'likewise_writes_shed_total{job="likewise", instance="c"}', values: "0+100x60"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="c", target="c"}', values: "0x60"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="c", status="5xx"}', values: "0+100x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeReadOnly", severity="critical", instance="c"}', value: 1}

  - name: a full memory has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a", peer="c"}', values: "0+60x60"}
      - {series: 'likewise_cluster_outbox_entries{job="likewise", instance="a", peer="c"}', values: "600000x60"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="catching-up"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="memory-low"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="not-current"}', values: "1x60"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_behind{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_memory_full{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_memory_used_bytes{job="likewise", instance="c"}', values: "1000+1x60"}
      - {series: 'likewise_memory_capacity_bytes{job="likewise", instance="c"}', values: "1000x60"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="c", status="5xx"}', values: "0+100x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseMemoryFull", severity="critical", instance="c"}', value: 1}

  - name: a memory that is nearly full has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_check_finding{job="likewise", instance="c", finding="memory-low"}', values: "1x60"}
      - {series: 'likewise_memory_used_bytes{job="likewise", instance="c"}', values: "850+1x60"}
      - {series: 'likewise_memory_capacity_bytes{job="likewise", instance="c"}', values: "1000x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseMemoryHigh", severity="warning", instance="c"}', value: 1}

  - name: a slow disk has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a", peer="c"}', values: "0+60x60"}
      - {series: 'likewise_cluster_outbox_entries{job="likewise", instance="a", peer="c"}', values: "600000x60"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="catching-up"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="not-writable"}', values: "1x60"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_journal_commits_total{job="likewise", instance="c"}', values: "0+20x60"}
      - {series: 'likewise_journal_commit_seconds_total{job="likewise", instance="c"}', values: "0+60x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseCommitsSlow", severity="warning", instance="c"}', value: 1}

  - name: an overload has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_cluster_lag_seconds{job="likewise", instance="a", peer="c"}', values: "0+60x30 0x29"}
      - {series: 'likewise_cluster_outbox_entries{job="likewise", instance="a", peer="c"}', values: "600000x30 0x29"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="catching-up"}', values: "1x30 0x29"}
      - {series: 'likewise_overloaded{job="likewise", instance="c"}', values: "1x30 0x29"}
      - {series: 'likewise_shed_total{job="likewise", instance="c", at="requests"}', values: "0+100x30 3000x29"}
      - {series: 'likewise_writes_shed_total{job="likewise", instance="c"}', values: "0+100x30 3000x29"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="c", status="5xx"}', values: "0+100x30 3000x29"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeOverloaded", severity="critical", instance="c"}', value: 1}

  - name: a voter that is not active has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_votes_voter{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_votes_active{job="likewise", instance="c"}', values: "0x60"}
      - {series: 'likewise_votes_majority{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="no-spare-voter"}', values: "1x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseVoterWithoutVote", severity="warning", instance="c"}', value: 1}

  - name: the replacement of a machine fires only warnings while the other nodes take writes
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="nodes-missing"}', values: "0 1x24 0x34"}
      - {series: 'likewise_check_finding{job="likewise", instance="a", finding="not-current"}', values: "0x25 1x19 0x14"}
      - {series: 'likewise_cluster_sync{job="likewise", instance="a", state="catching-up"}', values: "0x25 1x19 0x14"}
      # The old machine stops, and leaves the settings of Prometheus after ten minutes.
      - {series: 'up{job="likewise", instance="old"}', values: "1 0x9 stale"}
      - {series: 'likewise_ready{job="likewise", instance="old"}', values: "1 stale"}
      - {series: 'likewise_cluster_members{job="likewise", instance="old", state="alive"}', values: "3 stale"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="old", target="c"}', values: "0 stale"}
      # The new machine is scraped before its node starts. The node then copies for 20 minutes, and begins its backup.
      - {series: 'up{job="likewise", instance="new"}', values: "_x20 0x5 1x34"}
      - {series: 'likewise_health{job="likewise", instance="new", state="joining"}', values: "_x26 1x19 0x14"}
      - {series: 'likewise_ready{job="likewise", instance="new"}', values: "_x26 0x19 1x14"}
      - {series: 'likewise_copies_min{job="likewise", instance="new"}', values: "_x26 2x34"}
      - {series: 'likewise_copies_zones{job="likewise", instance="new"}', values: "_x26 1x19 3x14"}
      - {series: 'likewise_votes_majority{job="likewise", instance="new"}', values: "_x26 2x34"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="new"}', values: "_x26 0x4 2x14 3x14"}
      - {series: 'likewise_votes_voter{job="likewise", instance="new"}', values: "_x26 1x34"}
      - {series: 'likewise_votes_active{job="likewise", instance="new"}', values: "_x26 0x19 1x14"}
      - {series: 'likewise_shard_reachable{job="likewise", instance="new", shard="other"}', values: "_x26 0x4 1x29"}
      - {series: 'likewise_http_requests_total{job="likewise", instance="new", status="5xx"}', values: "_x26 0+100x19 1900x14"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="new", target="c"}', values: "_x26 0x29 3360+60x4"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="old"}', value: 1}
          - {labels: '{alertname="LikewiseNodeDown", severity="warning", instance="new"}', value: 1}
          - {labels: '{alertname="LikewiseNodeNotReady", severity="warning", instance="new"}', value: 1}

  - name: empty voters that lack a majority are critical, because no node takes writes
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="a"}', values: "0x60"}
      - {series: 'likewise_health{job="likewise", instance="a", state="joining"}', values: "1x60"}
      - {series: 'likewise_votes_majority{job="likewise", instance="a"}', values: "2x60"}
      - {series: 'likewise_votes_voters_askable{job="likewise", instance="a"}', values: "0x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseNoMajority", severity="critical", instance="a"}', value: 1}

  - name: a backup that has stopped has one alert
    interval: 1m
    input_series:
      - {series: 'likewise_ready{job="likewise", instance="c"}', values: "1x60"}
      - {series: 'likewise_check_finding{job="likewise", instance="c", finding="backup-stopped"}', values: "1x60"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise", instance="c", target="c"}', values: "0x60"}
      - {series: 'likewise_backup_failures_total{job="likewise", instance="c", target="c"}', values: "0+1x60"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseBackupOld", severity="critical", instance="c"}', value: 1}

  - name: a follower that has stopped has one alert
    interval: 1m
    input_series:
      - {series: 'up{job="likewise-backup", instance="follower"}', values: "1 0x59"}
      - {series: 'likewise_backup_last_success_timestamp_seconds{job="likewise-backup", instance="follower", target="all"}', values: "0 stale"}
      - {series: 'likewise_backup_failures_total{job="likewise-backup", instance="follower", target="all"}', values: "0 stale"}
    promql_expr_test:
      - expr: *fired
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="LikewiseBackupDown", severity="critical", instance="follower"}', value: 1}
