# Rules for Prometheus. Give each cluster its own job, with a name that begins with `quorate` (docs/operations/monitoring.md).
# `task` names the page that says what to do. The pages are in the installed package, under `$(npm root --global)/quorate`.
groups:
  - name: quorate
    rules:
      - alert: QuorateGone
        expr: max by (job) (up{job=~"quorate.*"}) == 0 or absent(up{job=~"quorate.*"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node answers. Start the nodes, or check the network between them and Prometheus.
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      # Every node reports copies_missing for every shard, so this fires even when all hosts of a shard are down.
      - alert: QuorateShardNotServed
        expr: >-
          count by (job, shard) (quorate_shard_copies_missing)
          unless max by (job, shard) (quorate_shard_serves_reads) == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: No node serves shard {{ $labels.shard }}. Start the missing nodes.
          task: docs/operations/tasks.md#when-a-shard-is-not-served
      - alert: QuorateNodeGone
        expr: up{job=~"quorate.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer. One more failure may stop shards.'
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      # With service discovery, as in Kubernetes, the series `up` ends when its pod vanishes, but the other nodes still miss that node.
      # The former data directory of a node, `was-ID`, stays silent while the cluster rebuilds its replicas.
      - alert: QuorateNodeSilent
        expr: min by (job, peer) (quorate_peer_silence_seconds{peer!~"was-[0-9a-f]{32}"}) > 60
        labels: { severity: critical }
        annotations:
          summary: No node has heard from {{ $labels.peer }} for over a minute. Start it, or remove it from the cluster.
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      # A new node is not ready until it has received its copies, which can take minutes.
      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} is not ready: /readyz?verbose says why.'
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      - alert: QuorateReplicaStopped
        expr: quorate_shard_live == 0
        labels: { severity: critical }
        annotations:
          summary: The replica of shard {{ $labels.shard }} on {{ $labels.node }} has stopped, and needs an operator.
          task: docs/operations/tasks.md#when-a-shard-has-stopped
      # As in `quorate doctor`: the room above the reserve is less than the reserve, or than a quarter of the node's entries.
      - alert: QuorateDiskFilling
        expr: >-
          (quorate_disk_free_bytes < 2 * quorate_disk_reserve_bytes
          or quorate_disk_free_bytes < quorate_disk_reserve_bytes + sum without (shard) (quorate_shard_bytes) / 4)
          unless quorate_low_on_space == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.node }} has only {{ $value | humanize1024 }}B free. `quorate status` shows what fills it.
          task: docs/operations/tasks.md#when-a-disk-is-full
      - alert: QuorateLowOnSpace
        expr: quorate_low_on_space == 1
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.node }} is nearly full. Writes are refused, or soon will be.
          task: docs/operations/tasks.md#when-a-disk-is-full
      # Other nodes replace a lost node after five minutes, and then need time to copy.
      - alert: QuorateCopiesMissing
        expr: max by (job, shard) (quorate_shard_copies_missing) > 0
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: Shard {{ $labels.shard }} lacks {{ $value }} of its copies, and they have not been replaced.
          task: docs/operations/tasks.md#let-the-cluster-heal
      - alert: QuorateMovesPaused
        expr: max by (job) (quorate_moves_paused) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Moves have been paused for an hour, so lost copies are not replaced. Run "quorate rebalance resume".
          task: docs/operations/tasks.md#let-the-cluster-heal
      - alert: QuorateCertificateEnds
        expr: min by (job, node, between) (quorate_certificate_days) < 21
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.node }} for {{ $labels.between }} expires in {{ $value }} days.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateCertificateEndsNow
        expr: min by (job, node, between) (quorate_certificate_days) < 3
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.node }} for {{ $labels.between }} expires in {{ $value }} days.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateAuthorityEnds
        expr: min by (job) (quorate_authority_days) < 90
        labels: { severity: warning }
        annotations:
          summary: The certificate authority expires in {{ $value }} days, and all certificates with it.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateClockWrong
        expr: abs(quorate_clock_ahead_seconds) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.node }} differs from the others by {{ $value }} s. Check its time service.
          task: docs/operations/tasks.md#when-a-clock-is-wrong
      - alert: QuorateElections
        expr: max by (job, shard) (changes(quorate_shard_term[10m])) > 3
        labels: { severity: warning }
        annotations:
          summary: Shard {{ $labels.shard }} keeps changing its leader. Check disks, network and load.
          task: docs/operations/tasks.md#when-the-cluster-is-slow
      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, rate(quorate_log_write_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The 99th percentile of log writes on {{ $labels.node }} is {{ $value }} s.
          task: docs/operations/tasks.md#when-the-cluster-is-slow
      # A full Redis database or shard refuses the first attempt of each SET, even of one that then succeeds. Other alerts report that.
      - alert: QuorateOverloaded
        expr: >-
          sum by (job, node) (rate(quorate_client_requests_total{outcome="OVERLOADED"}[5m])) > 0
          unless (
            sum by (job, node) (rate(quorate_overloaded_total{reason!~"protected_entries|cache_full|eviction"}[5m])) == 0
            and on (job) ALERTS{alertname=~"QuorateDatabaseFull|QuorateShardFull"}
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} is overloaded, and refuses requests.'
          task: docs/operations/tasks.md#when-the-cluster-is-slow
      - alert: QuoratePortFull
        expr: >-
          quorate_port_connections / quorate_port_connections_max > 0.8
          or increase(quorate_port_dropped_connections_total[5m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.port }} port of {{ $labels.node }} is at or near its limit of connections.
          task: docs/operations/settings.md#connection-limits
      # A database with an eviction policy is meant to be nearly full, and stays below 95 % while it has keys to evict.
      - alert: QuorateDatabaseFull
        expr: >-
          max by (job, database) (quorate_database_bytes / (quorate_database_limit_bytes > 0)) > 0.95
          or max by (job, database) (quorate_database_bytes / (quorate_database_limit_bytes > 0)) > 0.8
          unless max by (job, database) (quorate_database_evicts) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Redis database {{ $labels.database }} is {{ $value | humanizePercentage }} full, and evicts nothing.
          task: docs/operations/tasks.md#when-a-redis-database-is-full
      - alert: QuorateShardFull
        expr: max by (job, shard) (quorate_shard_fill_ratio) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Shard {{ $labels.shard }} is {{ $value | humanizePercentage }} full, and evicts nothing.
          task: docs/operations/tasks.md#when-a-redis-database-is-full
      # Evictions are normal, but at this rate few entries stay long enough to be useful.
      - alert: QuorateEvictions
        expr: >-
          sum by (job) (increase(quorate_shard_evictions_total[1h]))
          > 0.1 * sum by (job) (quorate_shard_keys)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A tenth of all entries was evicted within an hour. The size limit is too small for this load.
          task: docs/operations/tasks.md#when-the-cluster-is-slow
