# Rules for Prometheus. Give each cluster a job of its own whose name begins with `quorate`. docs/operations/metrics.md says what each metric is.
# `task` names the page that says what to do. The package has the pages: `npm root --global` says where it is.
groups:
  - name: quorate
    rules:
      - alert: QuorateGone
        expr: max by (job) (up{job=~"quorate.*"}) == 0 or absent(up{job=~"quorate.*"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node answers. Start them, or look at the network between them and Prometheus.
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      # Every node tells how many copies each shard misses. Those that host a shard may all be gone, and a sum over nothing is nothing.
      - alert: QuorateShardNotServed
        expr: >-
          count by (job, shard) (quorate_shard_copies_missing)
          unless max by (job, shard) (quorate_shard_serves_reads) == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: Nobody serves shard {{ $labels.shard }}. Start the missing nodes.
          task: docs/operations/tasks.md#read-the-doctor
      - alert: QuorateNodeGone
        expr: up{job=~"quorate.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer. One more, and shards stand still.'
          task: docs/operations/tasks.md#when-a-node-does-not-come-back
      # A node that gets copies is not ready until it has them, which takes its time.
      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} does not do its part: /readyz?verbose says why.'
          task: docs/operations/troubleshooting.md#health
      - alert: QuorateReplicaStopped
        expr: quorate_shard_live == 0
        labels: { severity: critical }
        annotations:
          summary: The replica of shard {{ $labels.shard }} on {{ $labels.node }} cannot go on by itself.
          task: docs/operations/tasks.md#when-a-shard-has-stopped
      - alert: QuorateLowOnSpace
        expr: quorate_low_on_space == 1
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.node }} is nearly full. Writes are refused, or soon will be.
          task: docs/operations/tasks.md#when-a-disk-is-full
      # Others take the place of a lost node after five minutes, and then copy.
      - alert: QuorateCopiesMissing
        expr: max by (job, shard) (quorate_shard_copies_missing) > 0
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: Shard {{ $labels.shard }} lacks {{ $value }} of its copies, and nobody has replaced them.
          task: docs/operations/tasks.md#let-the-cluster-heal
      - alert: QuorateMovesPaused
        expr: max by (job) (quorate_moves_paused) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Moves are paused for an hour, so that lost copies are not replaced. "quorate rebalance resume" ends that.
          task: docs/operations/tasks.md#read-the-doctor
      - alert: QuorateCertificateEnds
        expr: min by (job, node, between) (quorate_certificate_days) < 21
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.node }} between {{ $labels.between }} ends in {{ $value }} days.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateCertificateEndsNow
        expr: min by (job, node, between) (quorate_certificate_days) < 3
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.node }} between {{ $labels.between }} ends in {{ $value }} days.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateAuthorityEnds
        expr: min by (job) (quorate_authority_days) < 90
        labels: { severity: warning }
        annotations:
          summary: The authority of the nodes ends in {{ $value }} days, and all certificates with it.
          task: docs/operations/security.md#changing-secrets
      - alert: QuorateClockWrong
        expr: abs(quorate_clock_ahead_seconds) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.node }} is {{ $value }} s ahead of or behind the others. Look at its time service.
          task: docs/operations/limits.md#of-a-cluster
      - alert: QuorateElections
        expr: max by (job, shard) (changes(quorate_shard_term[10m])) > 3
        labels: { severity: warning }
        annotations:
          summary: Shard {{ $labels.shard }} changes its leader again and again. Look at disks, network and load.
          task: docs/operations/metrics.md#what-to-watch
      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, rate(quorate_log_write_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One write of the log in a hundred takes {{ $value }} s on {{ $labels.node }}.
          task: docs/operations/metrics.md#what-to-watch
      - alert: QuorateOverloaded
        expr: sum by (job, node) (rate(quorate_client_requests_total{outcome="OVERLOADED"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} refuses requests, as more is asked for than it can do.'
          task: docs/operations/settings.md#more-cores
      # A cache evicts. One that loses a tenth of its entries in an hour hardly keeps anything long enough to be of use.
      - alert: QuorateEvictions
        expr: >-
          sum by (job) (increase(quorate_shard_evictions_total[1h]))
          > 0.1 * sum by (job) (quorate_shard_keys)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A tenth of all entries was evicted within an hour. The limit is small for what is written.
          task: docs/operations/settings.md#how-much-it-keeps
