# Alerts for Prometheus. `critical` needs action now, `warning` today.
# Each description ends with one page of the manual, and advises nothing that can lose likes.
# docs/operating/monitoring.md explains the metrics. deploy/compose/alerts.test.yml tests some of the rules, and
# deploy/compose/faults.test.yml tests that each fault fires only one of them.
#
# The nodes of a cluster have the same labels `job`, `namespace` and `service`. In Kubernetes, all releases have the same
# job, and differ in namespace or service.

groups:
  - name: likewise-causes
    rules:
      - record: likewise:cause
        # The alerts that name a fault. The alerts for the consequences of a fault stay silent meanwhile, and so must wait
        # some minutes longer before they fire. A cause counts for five more minutes, because rates fall slowly.
        expr: |
          last_over_time(ALERTS{alertstate="firing", alertname=~"LikewiseNode(Down|NotReady|ReadOnly|Overloaded)"}[5m])
            or last_over_time(ALERTS{alertstate="firing", alertname=~"LikewiseNode(Behind|Unsure|Restarts)"}[5m])
            or last_over_time(ALERTS{alertstate="firing", alertname=~"Likewise(MemoryFull|CommitsSlow|LinkedButDown)"}[5m])
            or last_over_time(ALERTS{alertstate="firing", alertname=~"Likewise(NoMajority|VoterWithoutVote)"}[5m])
            or last_over_time(ALERTS{alertstate="firing", alertname=~"Likewise(TooFewCopies|ShardUnreachable)"}[5m])

      - record: likewise:joining
        # A new or replaced node that gets its likes, while other nodes take the writes. It fires no critical alert.
        expr: likewise_health{state="joining"} == 1 and on (job, namespace, service) likewise_ready == 1

  - name: likewise-check
    rules:
      - alert: LikewiseCheckFails
        # All nodes of a cluster report the same findings, which makes one alert. A rolling update or a rotation of tokens
        # takes less than 30 minutes. A finding counts only if no other alert reports its fault, as for a node that is not scraped.
        expr: |
          max by (job, namespace, service, finding) (
            likewise_check_finding == 1
              unless (
                likewise_check_finding{finding=~"node-down|nodes-missing|shard-lost|join-unanswered|not-current|one-zone|no-spare-.*"}
                  and on (job, namespace, service) likewise:cause
              )
              unless (
                likewise_check_finding{finding=~"same-name|voters-differ"}
                  and on (job, namespace, service) likewise:cause{alertname=~"Likewise(NoMajority|NodeNotReady|VoterWithoutVote)"}
              )
              unless (
                likewise_check_finding{finding=~"not-writable|files-missing|disk-low"}
                  and on (job, namespace, service)
                    ALERTS{alertstate="firing", alertname=~"Likewise(NodeReadOnly|CommitsSlow|SnapshotsFail)"}
              )
              unless (
                likewise_check_finding{finding="memory-low"}
                  and on (job, namespace, service) ALERTS{alertstate="firing", alertname=~"LikewiseMemory(High|Full)"}
              )
              unless (
                likewise_check_finding{finding="backup-stopped"}
                  and on (job, namespace, service) ALERTS{alertstate="firing", alertname="LikewiseBackupOld"}
              )
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "`likewise check` has reported {{ $labels.finding }} for 30 minutes"
          description: Run `likewise check`, which names the nodes, the harm and the remedy. See docs/operating/check.md

  - name: likewise-nodes
    rules:
      - alert: LikewiseNodeDown
        # A node is a target with metrics of Likewise in the last week, whatever the name of the job. Its loss is critical if
        # it had no peers, or if no other node takes writes. LikewiseNoMajority reports that too few voters are left.
        expr: |
          up == 0 and on (job, instance) (last_over_time(likewise_ready[1w]) or up{job="likewise"})
            unless (
              up and on (job, namespace, service) (likewise_ready == 1 or likewise_votes_voters_askable < likewise_votes_majority)
                unless on (job, instance) max_over_time(likewise_cluster_members{state="alive"}[1w]) == 1
            )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: >-
            Prometheus has not reached the node for a minute. If the node still runs, don't restart it. If it has
            stopped, remove the cause that its log names, and start it. Never empty its data folder. See
            docs/operating/alerts.md#a-node-is-down

      - alert: LikewiseNodeDown
        # This rule must follow the critical one, whose state it reads.
        expr: |
          up == 0 and on (job, instance) (last_over_time(likewise_ready[1w]) or up{job="likewise"})
            unless on (job, instance) ALERTS{alertname="LikewiseNodeDown", severity="critical"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down, and other nodes are running"
          description: >-
            Don't restart another node now, because the loss of one more voter can stop writes. If this node has stopped,
            remove the cause that its log names, and start it. Never empty its data folder. See
            docs/operating/alerts.md#a-node-is-down

      - alert: LikewiseNodeNotReady
        # A failed or slow disk, a lack of copies and a lack of voters have alerts of their own.
        expr: |
          likewise_ready == 0
            unless on (job, instance) likewise:cause{alertname!~"Likewise(NodeNotReady|VoterWithoutVote|NodeRestarts|LinkedButDown)"}
            unless on (job, instance) ALERTS{alertname="LikewiseCommitsSlow"}
            unless on (job, instance) (likewise_copies_zones < (likewise_copies_min > 1) unless on (job, instance) likewise:joining)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not been ready for five minutes"
          description: >-
            The node is catching up, restores or waits for its backup, can't store likes, has a slow disk, or is
            stopping. `likewise health` names the cause. Keep the data folder. See
            docs/operating/health.md#why-a-node-is-not-ready

      - alert: LikewiseNodeReadOnly
        expr: likewise_writable == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is read-only"
          description: >-
            The node's disk is full, hangs or has failed, and `likewise health` says which. Leave the node running,
            unless `likewise check` says that a restart is safe.
            Enlarge a full disk, and otherwise save the node's likes. Delete nothing in the data folder, which may have
            the only copy of some likes. See docs/operating/alerts.md#a-disk-is-full-hangs-or-has-failed

      - alert: LikewiseNodeOverloaded
        # The window bridges short pauses in an overload. A peak of less than a minute does not fire the alert.
        expr: max_over_time(likewise_overloaded[1m]) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          description: >-
            The node gets more work than it can finish, so some clients time out. Spread the clients over all nodes.
            Add nodes for more reads, or a shard for more writes. Before you resize a machine, save its likes, because a
            resize can wipe a disk. See docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseMemoryHigh
        expr: |
          likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.8
            unless on (job, instance) max_over_time(likewise_memory_full[5m]) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for likes"
          description: >-
            At 100%, the node refuses new likes. If spammers have filled the memory, save an export, and erase those
            users. Otherwise restart the nodes with more memory and the same data folder, one at a time. Before you
            resize a machine, save its likes. See docs/operating/alerts.md#the-memory-is-full

      - alert: LikewiseMemoryFillsUp
        # A new node grows quickly, so the trend counts only from half of the capacity on. LikewiseMemoryHigh follows at 80%.
        expr: |
          predict_linear(likewise_memory_used_bytes[6h], 259200) > likewise_memory_capacity_bytes
            and likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.5 <= 0.8
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The memory of {{ $labels.instance }} will be full within three days"
          description: >-
            Check whether the growth is expected, and give all nodes more memory. See
            docs/operating/alerts.md#the-memory-is-full

      - alert: LikewiseMemoryFull
        expr: max_over_time(likewise_memory_full[5m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses new likes: its memory is full"
          description: >-
            No like is lost. If spammers have filled the memory, save an export, and erase those users. Otherwise
            restart the nodes with more memory and the same data folder, one at a time. Before you resize a machine,
            save its likes, because a resize can wipe a disk. See docs/operating/alerts.md#the-memory-is-full

      - alert: LikewiseNodeBehind
        # A node that knows the cause has the alert for that cause.
        expr: |
          likewise_behind == 1
            unless on (job, instance) likewise_writable == 0
            unless on (job, instance) max_over_time(likewise_memory_full[5m]) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is behind: its disk hangs, has failed or is full, or its memory is full"
          description: >-
            The node can't store the new likes of the other nodes, and `likewise health` says why. Keep its data folder.
            If the disk hangs or has failed, leave the node running, and save its likes. See
            docs/operating/alerts.md#a-disk-is-full-hangs-or-has-failed

      - alert: LikewiseNodeUnsure
        expr: |
          likewise_health{state="unsure"} == 1
            unless on (job, namespace, service) likewise:cause{alertname=~"Likewise(NodeDown|NoMajority|TooFewCopies)"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is unsure: it is in touch with too few other nodes, so its answers may be
            old
          description: >-
            The node keeps answering. Run `likewise check` with the URL of this node, and start or reconnect the
            members that are unreachable. See docs/operating/alerts.md#nodes-cant-reach-each-other

      - alert: LikewiseNodeRestarts
        expr: |
          changes(process_start_time_seconds[15m]) >= 3 and on (job, instance) likewise_ready
            unless on (job, instance) likewise:cause{alertname="LikewiseNodeDown"}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes"
          description: >-
            Something keeps stopping the node. Read the last lines of its log. If they give no reason, check whether the
            system has killed the node for using too much memory. See docs/operating/alerts.md#a-node-is-down

      - alert: LikewiseFilesNearBound
        expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) likewise_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: >-
            At the limit, the node accepts no more connections, and writes can fail. Raise the limit of open files, or
            lower connections-max. See docs/operating/alerts.md#a-node-is-overloaded-or-slow

  - name: likewise-cluster
    rules:
      - alert: LikewiseLinkedButDown
        expr: likewise_cluster_linked_but_down > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has links to members that it sees as down"
          description: >-
            TCP works between the nodes, but UDP does not. Open the cluster port for UDP in both directions between all
            nodes. See docs/operating/alerts.md#nodes-cant-reach-each-other

      - alert: LikewiseLagging
        expr: |
          likewise_cluster_lag_seconds > 5 unless on (job, namespace, service) likewise:cause
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
          description: >-
            New likes take long to reach the disk of the other node. If all nodes report the same node, that node's disk
            or CPU is slow. If one node reports all others, check the network of the reporting node. See
            docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseNodesDiffer
        expr: |
          likewise_cluster_sync{state="catching-up"} == 1
            unless on (job, namespace, service) (likewise:cause or ALERTS{alertstate="firing", alertname="LikewiseLagging"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen a member as {{ $labels.state }} for 15 minutes"
          description: >-
            `likewise members` names the member. Check its disk, CPU and network. See
            docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseRepairWhileIdle
        expr: |
          increase(likewise_repair_rounds_total{result="mended"}[10m]) > 3
            unless on (job, instance)
          (increase(likewise_journal_entries_total[10m]) > 1000)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps repairing differences although there are hardly any writes"
          description: >-
            The nodes keep finding differences between their likes, which may be a bug. Make a backup of each node, keep
            the logs and the data folders, and report the problem. See docs/operating/backup.md#a-single-backup

      - alert: LikewiseRepairFails
        expr: |
          increase(likewise_repair_rounds_total{result="failed"}[10m]) > 3
            unless on (job, namespace, service) (likewise:cause or ALERTS{alertstate="firing", alertname="LikewiseLinksBreak"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "repairs of {{ $labels.instance }} keep failing"
          description: >-
            The node keeps losing its connections while it compares its likes with other nodes. Check the network, and
            the logs of the other nodes. See docs/operating/alerts.md#nodes-cant-reach-each-other

      - alert: LikewiseGossipRefused
        expr: |
          rate(likewise_gossip_refused_total[5m]) > 0.1 unless on (job, namespace, service) likewise:cause
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses gossip: {{ $labels.reason }}"
          description: >-
            The node refuses packets on its cluster port, and its log names the sender. The reason `cluster` means
            another cluster name, and `secret` means another cluster key. With `stale`, the clocks differ by more than a
            minute, or packets are replayed. For any other reason, check whether strangers can reach the port. See
            docs/operating/troubleshooting.md#nodes-dont-find-each-other

      - alert: LikewiseLinksRefused
        expr: |
          rate(likewise_link_refused_total[5m]) > 0.1
            unless on (job, namespace, service) (likewise:cause or ALERTS{alertstate="firing", alertname="LikewiseGossipRefused"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "links of {{ $labels.instance }} are refused: {{ $labels.reason }}"
          description: >-
            Connections between nodes fail, and the node's log has the addresses. The reason `connect` means that a
            member's TCP port can't be reached. With `cluster`, `secret` or `version`, the nodes differ in their cluster
            name, key or release. For any other reason, check whether strangers can reach the port. See
            docs/operating/troubleshooting.md#nodes-dont-find-each-other

      - alert: LikewiseLinksBreak
        expr: |
          sum by (job, namespace, service, instance) (increase(likewise_link_broken_total[15m])) > 10
            unless on (job, namespace, service) last_over_time(likewise:cause[10m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost {{ $value | humanize }} links in 15 minutes"
          description: >-
            The network between the nodes drops connections, or a node keeps pausing. Check the network, and the CPU
            limits of the nodes. See docs/operating/alerts.md#nodes-cant-reach-each-other

  - name: likewise-copies
    rules:
      - alert: LikewiseTooFewCopies
        # With min-copies 1, a node takes writes even if it does not sync, and so counts no zone. Missing voters, failed
        # disks and a full memory have alerts of their own.
        expr: |
          likewise_copies_zones < (likewise_copies_min > 1)
            unless on (job, instance) (likewise_votes_voters_askable < likewise_votes_majority or likewise:joining)
            unless on (job, namespace, service) (likewise_writable == 0 or likewise_memory_full == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes for lack of copies; zones that it reaches: {{ $value }}"
          description: >-
            No acknowledged like is lost. Bring back the nodes that `likewise members` shows as down, unreachable or
            behind. Keep all data folders, and don't lower min-copies. See docs/operating/alerts.md#writes-lack-copies

  - name: likewise-shards
    rules:
      - alert: LikewiseShardUnreachable
        # One alert for a shard, not one for each node that reports it. A node that is cut off has an alert of its own.
        expr: |
          count by (job, namespace, service, shard) (
            likewise_shard_reachable == 0
              unless on (job, instance) (likewise_votes_voters_askable < likewise_votes_majority or likewise:joining)
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "shard {{ $labels.shard }} can't be reached; nodes that report it: {{ $value }}"
          description: >-
            The posts of this shard can't be read or liked through the reporting nodes. `likewise members` shows the
            nodes of the shard. Leave running nodes running, and check the network to them. Start the others with their
            own data folders. See docs/operating/alerts.md#a-shard-cant-be-reached

      - alert: LikewiseMoveStuck
        # One alert for a reason, not one for each node. The restart of a node holds a move up for less time.
        expr: |
          count by (job, reason) (likewise_shard_move_stuck == 1 unless on (job, namespace, service) likewise:cause)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "a move between shards is stuck: {{ $labels.reason }}; nodes that report it: {{ $value }}"
          description: >-
            No like is lost, but writes to the moving posts may get a 503 until the cause is gone. `likewise shard list`
            names the nodes and the remedy. See docs/operating/scaling.md#if-a-move-is-refused-or-stuck

  - name: likewise-votes
    rules:
      - alert: LikewiseNoMajority
        # Each node reports the voters of its own shard. Further nodes are no substitute for them.
        expr: |
          likewise_votes_voters_askable < on (job, instance) likewise_votes_majority unless on (job, instance) likewise:joining
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't reach a majority of its shard's voters ({{ $value }} online)"
          description: >-
            All writes to this shard get a 503, and so do quorum and linearizable reads. With min-copies 1, local writes
            go on. `likewise members` shows which voters are missing. Start or reconnect them with their data folders,
            and don't shorten the list of voters. See docs/operating/alerts.md#too-few-voters-answer

      - alert: LikewiseVoterWithoutVote
        expr: |
          likewise_votes_active == 0 and on (job, instance) likewise_votes_voter == 1
            unless on (job, instance) likewise:cause{alertname!="LikewiseVoterWithoutVote"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is a voter, but has been inactive for ten minutes"
          description: >-
            The voter reaches too few other voters with the same list, or another node has taken its name. `likewise
            members` and the voter's log say which. Don't stop another voter until this one is active. See
            docs/operating/alerts.md#too-few-voters-answer

      - alert: LikewiseVotesUnanswered
        expr: |
          sum by (job, namespace, service, instance) (rate(likewise_votes_requests_total{outcome="unanswered"}[5m]))
            / sum by (job, namespace, service, instance) (rate(likewise_votes_requests_total[5m])) > 0.01
            unless on (job, namespace, service) (likewise:cause or ALERTS{alertstate="firing", alertname="LikewiseErrors"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the quorum requests of {{ $labels.instance }} time out"
          description: >-
            Voters are missing, or their disks are slow. Start the voters that `likewise members` shows as down, and
            then check the disks. See docs/operating/alerts.md#too-few-voters-answer

  - name: likewise-requests
    rules:
      - alert: LikewiseErrors
        # Only a critical cause silences this alert, so that failing requests always alert an operator at once.
        expr: |
          sum by (job, namespace, service, instance) (rate(likewise_http_requests_total{status="5xx", route!~"/readyz.*"}[5m]))
            / sum by (job, namespace, service, instance) (rate(likewise_http_requests_total{route!~"/readyz.*"}[5m])) > 0.01
            unless on (job, namespace, service) likewise:cause{severity="critical"}
            unless on (job, instance) likewise:joining
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests"
          description: >-
            Run `likewise health`, and read the body of a failed response, which has the reason. See
            docs/operating/alerts.md#requests-fail

      - alert: LikewiseSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(likewise_http_request_duration_seconds_bucket{route=~"/v1/posts/.*|/v1/query|/likes?"}[5m])
          )) > 0.25
            unless on (job, instance) likewise:cause
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the 99th percentile latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: >-
            If reads are slow, give the node more CPU. If only writes are slow, check the disks of all nodes, and the
            network between them. The Grafana dashboard shows both. See
            docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseSheds
        expr: |
          rate(likewise_shed_total[5m]) > 0.1 unless on (job, instance) likewise:cause
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects clients at its limit of {{ $labels.at }}"
          description: >-
            For the limit `connections`, give the node more memory and open files, or raise connections-max if you have
            set it. For `requests`, spread the clients over all nodes. For `bulk`, send at most 8 bulk requests at a
            time. See docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseWritesShed
        expr: |
          rate(likewise_writes_shed_total[5m]) > 0.1 unless on (job, instance) likewise:cause
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects writes because its queue is full"
          description: >-
            Writes arrive faster than the disk can store them. Use a faster disk, spread the clients over all nodes, or
            add a shard. See docs/operating/alerts.md#a-node-is-overloaded-or-slow

  - name: likewise-disk
    rules:
      - alert: LikewiseSnapshotDamaged
        # The counter has its value from the start of the process on, so it never increases. The alert ends after a day.
        expr: >-
          likewise_journal_damaged_snapshots_total > 0
          and on (job, instance) time() - process_start_time_seconds < 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set a damaged snapshot aside"
          description: >-
            The node has started from older files with the same likes, so no like is lost. Its log names the damaged
            file. Make a backup, and check the disk. See docs/operating/data.md#if-the-folder-is-damaged

      - alert: LikewiseCommitsSlow
        expr: |
          rate(likewise_journal_commit_seconds_total[5m]) / (rate(likewise_journal_commits_total[5m]) > 0) > 0.1
            unless on (job, instance) likewise:cause{severity="critical"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "group commits on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: >-
            Every write waits that long for the disk. Move other programs off the disk, or use a faster one. See
            docs/operating/alerts.md#a-node-is-overloaded-or-slow

      - alert: LikewiseSnapshotsFail
        expr: |
          likewise_journal_size_bytes > 4 * clamp_min(likewise_snapshot_size_bytes, 64 * 1024 * 1024)
            unless on (job, instance) likewise_writable == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the journal of {{ $labels.instance }} has grown to {{ $value | humanize1024 }}B without a snapshot"
          description: >-
            Until the node can write a snapshot, the disk keeps filling up, and restarts take longer. The node's log has
            the reason, usually a lack of space. Never delete files in the data folder to make room. See
            docs/operating/alerts.md#a-disk-is-full-hangs-or-has-failed

  - name: likewise-backup
    rules:
      - alert: LikewiseBackupOld
        # A node with --backup has the same metrics as a follower. Each one that runs is judged alone, because two clusters
        # may have targets of the same name. A node that has just joined gets an hour for its first backup.
        #
        # The last value of a writer that is gone counts for a day, unless the writer has a successor or another target, or
        # is reported as down. A node that is no longer scraped counts only if no other node takes writes.
        expr: |
          (
            abs(time() - likewise_backup_last_success_timestamp_seconds) > 300
              unless on (job, instance) (last_over_time(likewise:joining[1h]) or likewise:cause{severity="critical"})
          ) or (
            time() - max by (job, namespace, target) (last_over_time(likewise_backup_last_success_timestamp_seconds[1d])) > 300
              unless on (job, namespace, target) likewise_backup_last_success_timestamp_seconds
              unless on (job, namespace, target) (
                last_over_time(likewise_backup_last_success_timestamp_seconds[1d]) and on (job, instance) (
                  up == 0
                    or (likewise_ready and on (job, instance) likewise_backup_last_success_timestamp_seconds)
                    or (last_over_time(likewise_ready[1w]) unless on (job, instance) up)
                      and on (job, namespace, service) likewise_ready == 1
                )
              )
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.target }} has had no restore point for five minutes"
          description: >-
            The backup lacks the latest likes. During a restore, or a first full backup without errors, just wait.
            For a node with --backup, `likewise check` names the cause and the remedy.
            Otherwise read the log of `likewise backup --follow`. See docs/operating/alerts.md#the-backup-has-stopped

      - alert: LikewiseBackupFails
        # A backup tries to delete old backups every ten minutes. A lack of likes and a stopped backup have alerts of their own.
        expr: |
          increase(likewise_backup_failures_total[15m]) > 0
            unless likewise_backup_cluster_lacks_likes == 1
            unless on (job, instance) ALERTS{alertstate="firing", alertname="LikewiseBackupOld"}
            unless on (job, instance) likewise_check_finding{finding="backup-stopped"} == 1
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "the backup to {{ $labels.target }} keeps failing"
          description: >-
            Changes may still be saved, while new full backups fail or old ones can't be deleted. Then the target grows,
            and erased ids stay in it. The log of the node, or of `likewise backup --follow`, has the error. See
            docs/operating/alerts.md#the-backup-has-stopped

      - alert: LikewiseBackupDown
        # A follower is a target with its metrics in the last week, whatever the name of the job. A node with --backup
        # has those metrics too, and LikewiseNodeDown reports it.
        expr: >-
          up == 0 and on (job, instance)
          (last_over_time(likewise_backup_failures_total[1w]) or up{job="likewise-backup"})
          unless on (job, instance) last_over_time(likewise_ready[1w])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "the backup at {{ $labels.instance }} is not running"
          description: >-
            The separate follower is not backing up new likes. The last line of its log has the reason, usually the
            token or the credentials for the bucket. See docs/operating/alerts.md#the-backup-has-stopped

      - alert: LikewiseBackupOfOtherCluster
        expr: likewise_backup_other_cluster_deletion_timestamp_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "the backups of another cluster in {{ $labels.target }} will be deleted from {{ $value | humanizeTimestamp }} on"
          description: >-
            Before that time, give this node or follower a target of its own. Keep the present target only if you
            are sure that you no longer need the backups of the other cluster. See
            docs/operating/alerts.md#the-backup-does-not-match-the-cluster

      - alert: LikewiseClusterLacksLikes
        expr: likewise_backup_cluster_lacks_likes == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the cluster lacks likes that {{ $labels.target }} has"
          description: >-
            The cluster has lost likes, or the backup belongs to another cluster. No new backup is made until you
            resolve that. Keep the backup, and find out whose it is before you restore it. For a node with --backup,
            `likewise check` names the remedy. See docs/operating/alerts.md#the-backup-does-not-match-the-cluster
