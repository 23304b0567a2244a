# Alerts for Prometheus. `critical` needs action now, `warning` today.
# docs/operating/monitoring.md explains the metrics, and deploy/compose/alerts.test.yml tests some of the rules.

groups:
  - name: likewise-check
    rules:
      - alert: LikewiseCheckFails
        # All nodes of a cluster report the same findings, which makes one alert. In Kubernetes, all releases have the same
        # job, and differ in namespace or service. A rolling update or a rotation of tokens takes less than 30 minutes.
        expr: max by (job, namespace, service, finding) (likewise_check_finding) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "`likewise check` has reported {{ $labels.finding }} for 30 minutes"
          description: Run `likewise check`, which names the nodes, the harm and the remedy. See docs/operating/check.md

  - name: likewise-nodes
    rules:
      - alert: LikewiseNodeDown
        # A node is a target with metrics of Likewise in the last week, whatever the name of the job.
        expr: up == 0 and on (job, instance) (last_over_time(likewise_ready[1w]) or up{job="likewise"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: >-
            Prometheus could not scrape it for a minute. The other nodes keep serving. Check its last log lines and
            start it again with its data: acknowledged likes are on its disk.

      - alert: LikewiseNodeNotReady
        # A failed disk and a lack of copies have alerts of their own.
        expr: >-
          likewise_ready == 0 and on (job, instance) likewise_writable == 1
          unless on (job, instance) likewise_copies_zones < (likewise_copies_min > 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not been ready for five minutes"
          description: >-
            It is catching up with its peers, is behind, has a slow disk, or is stopping. `GET /readyz` says which. If
            it waits for a link, check the refused links of this node, and the network.

      - alert: LikewiseNodeReadOnly
        expr: likewise_writable == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is read-only"
          description: >-
            Its disk hangs, has failed or is full; `GET /readyz` says which. If it is full, free some space, and the
            node recovers by itself. If it has failed, replace the disk and start the node with an empty data folder;
            it copies all data from its peers.

      - alert: LikewiseNodeOverloaded
        # The window bridges short pauses in an overload. A peak of less than a minute does not fire the alert.
        expr: max_over_time(likewise_overloaded[1m]) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          description: >-
            It takes new connections only as fast as it can serve them, so other clients get connect timeouts. Add CPU,
            or grow to three nodes. Beyond three nodes, add shards of three. See docs/operating/overload.md

      - alert: LikewiseMemoryHigh
        expr: likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for likes"
          description: At 100% it refuses new likes. Give all nodes more memory, one after the other.

      - alert: LikewiseMemoryFillsUp
        # A new node grows quickly, so the trend counts only from half of the capacity on.
        expr: >-
          predict_linear(likewise_memory_used_bytes[6h], 259200) > likewise_memory_capacity_bytes
          and likewise_memory_used_bytes / likewise_memory_capacity_bytes > 0.5
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The memory of {{ $labels.instance }} will be full within three days"
          description: Check whether the growth is expected, and give all nodes more memory.

      - alert: LikewiseMemoryFull
        expr: max_over_time(likewise_memory_full[5m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses new likes: its memory is full"
          description: Reads go on. Give it more memory or raise memory-max, and restart it.

      - alert: LikewiseNodeBehind
        expr: likewise_behind == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is behind: its disk hangs, has failed or is full, or its memory is full"
          description: >-
            New likes have one copy less, and it gets no reads. `GET /readyz` has the cause. Remove that, and the node
            catches up. See docs/operating/health.md#behind

      - alert: LikewiseNodeUnsure
        expr: likewise_health{state="unsure"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is unsure: it is in touch with too few other nodes, so its answers may be
            old
          description: >-
            It keeps answering. Start or reconnect the members that `likewise members` shows as unreachable there, or
            remove those that will not come back with `likewise forget NAME`. See docs/operating/health.md#unsure

      - alert: LikewiseNodeRestarts
        expr: changes(process_start_time_seconds[15m]) >= 3 and on (job, instance) likewise_ready
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes"
          description: >-
            Something keeps stopping it. Check its last log lines; if they say nothing, check whether the system
            killed it because of its memory use.

      - alert: LikewiseFilesNearBound
        expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) likewise_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: >-
            At the limit it accepts no more connections, and writes can fail. Raise the limit for open files, or lower
            connections-max.

  - name: likewise-cluster
    rules:
      - alert: LikewiseMembersDown
        expr: likewise_cluster_members{state="down"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees members down: {{ $value }}"
          description: >-
            `likewise members` shows which. Start them again with their data, or remove one that will not come back
            with `likewise forget NAME`. If the nodes disagree about who is down, the network is split.

      - alert: LikewiseLinkedButDown
        expr: likewise_cluster_linked_but_down > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has links to members that it sees as down"
          description: >-
            TCP works between the nodes, but UDP does not. Open the cluster port for UDP in both directions between
            all nodes.

      - alert: LikewiseLagging
        expr: likewise_cluster_lag_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
          description: >-
            Likes written on one node are not durable on the other yet. If all nodes report the same peer, its disk or
            CPU is slow: check its group commits. If one node reports all peers, check the network of that node.

      - alert: LikewiseOutboxNearBound
        expr: likewise_cluster_outbox_entries > 500000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} pending entries for {{ $labels.peer }}"
          description: >-
            At 1,000,000 the outbox is dropped, and repair takes over: no like is lost, but repair costs more than
            replication. Find out why the peer is slow.

      - alert: LikewiseNodesDiffer
        expr: likewise_cluster_sync{state=~"catching-up|unreachable"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen a member as {{ $labels.state }} for ten minutes"
          description: >-
            `likewise members` says which one, and how many changes it is missing. Repair syncs nodes within seconds:
            check the replication lag, failed repairs and broken links.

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
            Something makes the nodes diverge again and again, which may be a bug. Compare `digest` in `GET
            /v1/cluster` on all nodes; with shards, only within a shard. Keep the logs and report it.

      - alert: LikewiseRepairFails
        expr: increase(likewise_repair_rounds_total{result="failed"}[10m]) > 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "repairs of {{ $labels.instance }} keep failing"
          description: >-
            Links break or peers stop during repairs. Check the broken links of this node, and the logs of its peers.

      - alert: LikewiseGossipRefused
        expr: rate(likewise_gossip_refused_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses gossip: {{ $labels.reason }}"
          description: >-
            cluster: the sender has another cluster name. secret: it has another key; complete the key rotation.
            stale: the clocks differ by more than a minute, or packets are replayed. Any other reason points to a
            sender that is not a member: check who can reach the port. The log has the addresses.

      - alert: LikewiseLinksRefused
        expr: rate(likewise_link_refused_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "links of {{ $labels.instance }} are refused: {{ $labels.reason }}"
          description: >-
            connect: the TCP port of a member can't be reached. cluster, secret: as for gossip. version: the two
            releases are incompatible. Any other reason points to a sender that is not a member. The log has the
            addresses.

      - alert: LikewiseLinksBreak
        expr: sum by (job, instance) (increase(likewise_link_broken_total[15m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost {{ $value | humanize }} links in 15 minutes"
          description: >-
            The network between the nodes drops connections, or a node is overloaded and stops responding.

  - name: likewise-copies
    rules:
      - alert: LikewiseTooFewCopies
        # With min-copies 1, a node takes writes even if it does not sync, and so counts no zone.
        expr: likewise_copies_zones < (likewise_copies_min > 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes for lack of copies; zones that it reaches: {{ $value }}"
          description: >-
            Reads go on. `likewise members` shows which nodes of its shard are down, cut off or behind. Bring one of
            another zone back, and writes resume. See docs/operating/copies.md#when-too-few-zones-are-left

      - alert: LikewiseNoSpareZone
        # The restart of a node takes a zone away for less time.
        expr: likewise_copies_zones == (likewise_copies_min > 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will refuse writes if it loses one more of its {{ $value }} zones"
          description: >-
            Don't restart a node of its shard now. Bring back the nodes that `likewise members` shows as missing, or
            give the shard three nodes in three zones. See docs/operating/copies.md#when-too-few-zones-are-left

      - alert: LikewiseCopySettingsDiffer
        # One alert for a cluster, and only if some node asks for copies. A rolling restart takes less time.
        expr: count by (job) (likewise_copies_settings_differ == 1) and on (job) likewise_copies_min > 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "nodes have different settings for copies; nodes that report it: {{ $value }}"
          description: >-
            Some acknowledged likes may have fewer copies than you expect. `likewise members` shows the settings of
            each node. Restart those that differ. See docs/operating/copies.md#turning-it-on-in-a-running-cluster

  - name: likewise-shards
    rules:
      - alert: LikewiseShardUnreachable
        # One alert for a shard, not one for each node that reports it.
        expr: count by (job, shard) (likewise_shard_reachable == 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "shard {{ $labels.shard }} can't be reached; nodes that report it: {{ $value }}"
          description: >-
            Through these nodes, its posts can't be read or liked, and lists of all posts get 503. `likewise members`
            shows the nodes of the shard. If all are down, start them again with their data. If they are alive, check
            the network between them and the nodes that report it, and `GET /readyz` on them.

      - alert: LikewiseMoveStuck
        # One alert for a reason, not one for each node. The restart of a node holds a move up for less time.
        expr: count by (job, reason) (likewise_shard_move_stuck == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "a move between shards is stuck: {{ $labels.reason }}; nodes that report it: {{ $value }}"
          description: >-
            The move goes on when the cause is gone. `likewise shard list` names the nodes in the way and says what to
            do, and docs/operating/scaling.md explains each reason.

  - name: likewise-votes
    rules:
      - alert: LikewiseNoMajority
        expr: likewise_votes_voters_askable < on (job, instance) likewise_votes_majority
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't reach a majority of the voters ({{ $value }} online)"
          description: >-
            It answers quorum and linearizable requests with 503; local ones still work. `likewise members` shows
            which voters are missing or have another list. Start them again. A voter that lost its disk first copies
            the data from the others.

      - alert: LikewiseVoterWithoutVote
        expr: likewise_votes_active == 0 and on (job, instance) likewise_votes_voter == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is a voter, but has been inactive for ten minutes"
          description: >-
            It can't copy the data that it needs, because too few voters are reachable or have the same list, or
            another node has taken over its voter identity. `likewise members` and the log (`standing`) show which.
            Don't stop another voter until this one is active.

      - alert: LikewiseVotesUnanswered
        expr: |
          sum by (job, instance) (rate(likewise_votes_requests_total{outcome="unanswered"}[5m]))
            / sum by (job, instance) (rate(likewise_votes_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the quorum requests of {{ $labels.instance }} time out"
          description: >-
            Voters are missing, or their disks are slower than the clients' timeouts. First check that there is a
            majority, then the group commits of the voters.

  - name: likewise-requests
    rules:
      - alert: LikewiseErrors
        expr: |
          sum by (job, instance) (rate(likewise_http_requests_total{status="5xx", route!~"/readyz.*"}[5m]))
            / sum by (job, instance) (rate(likewise_http_requests_total{route!~"/readyz.*"}[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests"
          description: >-
            The dashboard shows the routes. The body of a 503 has the reason: read-only, too many requests, no majority
            or a shard that can't be reached. Any other 5xx is a bug: keep the log and report it.

      - alert: LikewiseSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(likewise_http_request_duration_seconds_bucket{route=~"/v1/posts/.*|/v1/query|/likes?"}[5m])
          )) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the 99th percentile latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: >-
            Reads need only the CPU, writes also the disk, and linearizable requests also the voters. Compare them on
            the dashboard: more CPU speeds up reads, a faster disk speeds up writes. Beyond three nodes, add shards of
            three.

      - alert: LikewiseSheds
        expr: rate(likewise_shed_total[5m]) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects clients at its limit of {{ $labels.at }}"
          description: >-
            connections: give the node more memory and open files, or raise connections-max if you have set it.
            requests: more than 4,096 concurrent requests overload the node; spread the clients over all nodes. bulk:
            the limit is 8 concurrent bulk requests; send them one after the other.

      - alert: LikewiseWritesShed
        expr: rate(likewise_writes_shed_total[5m]) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects writes because its queue is full"
          description: >-
            Writes arrive faster than the disk can sync them. Check the group commits, and spread the writers over all
            nodes.

  - name: likewise-disk
    rules:
      - alert: LikewiseJournalStalled
        # A disk that hangs makes the node read-only, so the metrics can't tell it from one that is full or has failed.
        expr: likewise_journal_waiting_seconds > 10
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "the disk of {{ $labels.instance }} has not finished a sync for {{ $value | humanizeDuration }}"
          description: >-
            The node refuses writes, and clients can use any other node. `GET /readyz` says whether the disk hangs, has
            failed or is full. Check the system log for errors. If the disk does not recover, kill the node and start
            it again with its data, or with an empty data folder on another disk.

      - alert: LikewiseSnapshotDamaged
        # The counter has its value from the start of the process on, so it never increases. The alert ends after a day.
        expr: >-
          likewise_journal_damaged_snapshots_total > 0
          and on (job, instance) time() - process_start_time_seconds < 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set a damaged snapshot aside"
          description: >-
            It has started from older files with the same likes, so none is lost. Its log names the file. Check its
            disk. See docs/operating/data.md#if-the-folder-is-damaged

      - alert: LikewiseCommitsSlow
        expr: |
          rate(likewise_journal_commit_seconds_total[5m])
            / (rate(likewise_journal_commits_total[5m]) > 0) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "group commits on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: >-
            Every durable write waits that long. The disk is slow, or another process writes a lot to it.

      - alert: LikewiseSnapshotsFail
        expr: |
          likewise_journal_size_bytes
            > 4 * clamp_min(likewise_snapshot_size_bytes, 64 * 1024 * 1024)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the journal of {{ $labels.instance }} has grown to {{ $value | humanize1024 }}B without a snapshot"
          description: >-
            A snapshot was due at 64 MiB, or at the size of the last one. The log has the reason for the failure,
            usually a lack of disk space. Until a snapshot succeeds, the disk keeps filling up, and restarts take
            longer.

  - name: likewise-backup
    rules:
      - alert: LikewiseBackupOld
        # Each follower that runs is judged alone, because two clusters may have targets of the same name. The last value
        # of a follower that is gone counts for a day, unless it has a successor.
        expr: |
          abs(time() - likewise_backup_last_success_timestamp_seconds) > 300
            or (
              time() - max by (job, namespace, target) (
                last_over_time(likewise_backup_last_success_timestamp_seconds[1d])
              ) > 300
              unless on (job, namespace, target) likewise_backup_last_success_timestamp_seconds
            )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.target }} has had no restore point for five minutes"
          description: >-
            If all nodes are lost now, so are the changes since. The log of `likewise backup --follow` says whether it
            waits for the nodes, a shard or the target, or reads from a node whose answers may be old. The alert also
            fires until the first full backup is complete, and if the clock of the follower is wrong.

      - alert: LikewiseBackupFails
        # The follower tries to delete old backups every ten minutes. A lack of likes has an alert of its own.
        expr: increase(likewise_backup_failures_total[15m]) > 0 unless likewise_backup_cluster_lacks_likes == 1
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: "the backup to {{ $labels.target }} keeps failing"
          description: >-
            Changes may still be saved, while new full backups fail or old ones can't be deleted. Then the target
            grows, and erased ids stay in it. The log of `likewise backup --follow` has the error.

      - alert: LikewiseBackupDown
        # A follower is a target with its metrics in the last week, whatever the name of the job.
        expr: >-
          up == 0 and on (job, instance)
          (last_over_time(likewise_backup_failures_total[1w]) or up{job="likewise-backup"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "the backup at {{ $labels.instance }} is not running"
          description: Its last log line has the reason, usually the token or the credentials for the bucket.

      - alert: LikewiseBackupOfOtherCluster
        expr: likewise_backup_other_cluster_deletion_timestamp_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "the backups of another cluster in {{ $labels.target }} will be deleted from {{ $value | humanizeTimestamp }} on"
          description: >-
            If this cluster has replaced the other one, that is right, and the alert ends with the last deletion.
            Otherwise stop the follower, and give it a target of its own.

      - alert: LikewiseClusterLacksLikes
        expr: likewise_backup_cluster_lacks_likes == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the cluster lacks likes that {{ $labels.target }} has"
          description: >-
            It has lost data, or is another cluster. Until you restore the target into it or follow into another
            target, no new full backup replaces the last one, and erased ids stay in that.
