// Prometheus itself judges the rules of docs/deploy/alerts.yaml.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { skipWithout } from '../../packages/harness/test/support/skip.ts'

const rulesFile = path.resolve(import.meta.dirname, '../../docs/deploy/alerts.yaml')
const { groups } = parse(readFileSync(rulesFile, 'utf8')) as {
  readonly groups: readonly [{ readonly rules: readonly { readonly alert: string }[] }]
}
const alerts = groups[0].rules.map(({ alert }) => alert)

/** Values by series, once a minute. Null: the series ends at the second value, as that of a node that is gone. */
type Series = Readonly<Record<string, string | null>>

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']
const always = (value: number): string => `${value}x200`
/** The nodes of each shard, first the one that leads it. */
const hosts: Readonly<Record<string, readonly string[]>> = { 1: ['n1', 'n2', 'n3'], 2: ['n4', 'n5', 'n1'] }

/** What five nodes report that are well. */
function soundCluster(job = 'quorate'): Record<string, string | null> {
  const ofNodes = nodes.flatMap((node) => {
    const labels = `job="${job}",node="${node}"`
    return [
      [`up{job="${job}",instance="${node}"}`, always(1)],
      [`quorate_ready{${labels}}`, always(1)],
      [`quorate_low_on_space{${labels}}`, always(0)],
      [`quorate_disk_free_bytes{${labels}}`, always(2100)],
      [`quorate_disk_reserve_bytes{${labels}}`, always(1000)],
      [`quorate_database_bytes{${labels},database="16"}`, always(790)],
      [`quorate_database_limit_bytes{${labels},database="16"}`, always(1000)],
      [`quorate_database_evicts{${labels},database="16"}`, always(0)],
      [`quorate_port_connections{${labels},port="redis"}`, always(7_900)],
      [`quorate_port_connections_max{${labels},port="redis"}`, always(10_000)],
      [`quorate_port_dropped_connections_total{${labels},port="redis"}`, always(7)],
      [`quorate_moves_paused{${labels}}`, always(0)],
      [`quorate_certificate_days{${labels},between="nodes"}`, always(100)],
      [`quorate_authority_days{${labels},between="nodes"}`, always(1000)],
      [`quorate_clock_ahead_seconds{${labels}}`, always(0.01)],
      [`quorate_client_requests_total{${labels},kind="read",outcome="OVERLOADED"}`, always(7)],
      [`quorate_overloaded_total{${labels},reason="protected_entries"}`, always(7)],
      [`quorate_overloaded_total{${labels},reason="write_queue"}`, always(0)],
      [`quorate_overloaded_total{${labels},reason="cache_full"}`, always(0)],
      [`quorate_log_write_seconds_bucket{${labels},le="0.01"}`, '0+600x200'],
      [`quorate_log_write_seconds_bucket{${labels},le="1"}`, '0+600x200'],
      [`quorate_log_write_seconds_bucket{${labels},le="+Inf"}`, '0+600x200'],
      ...nodes
        .filter((peer) => peer !== node)
        .map((peer) => [`quorate_peer_silence_seconds{${labels},peer="${peer}"}`, always(0.05)]),
      ...Object.keys(hosts).map((shard) => [
        `quorate_shard_copies_missing{${labels},shard="${shard}"}`,
        always(0),
      ]),
    ]
  })
  const ofShards = Object.entries(hosts).flatMap(([shard, names]) =>
    names.flatMap((node, at) => {
      const labels = `job="${job}",node="${node}",shard="${shard}"`
      return [
        [`quorate_shard_serves_reads{${labels}}`, always(at === 0 ? 1 : 0)],
        [`quorate_shard_live{${labels}}`, always(1)],
        [`quorate_shard_term{${labels}}`, always(4)],
        [`quorate_shard_bytes{${labels}}`, always(2000)],
        [`quorate_shard_keys{${labels}}`, always(1000)],
        [`quorate_shard_fill_ratio{${labels}}`, always(0.79)],
        [`quorate_shard_evictions_total{${labels}}`, '0+1x200'],
      ]
    }),
  )
  return Object.fromEntries([...ofNodes, ...ofShards])
}

/** Changes the series that match; they begin as they were. */
const changed = (cluster: Series, pattern: RegExp, value: string | null): Series =>
  Object.fromEntries(
    Object.entries(cluster).map(([name, before]) => [name, pattern.test(name) ? value : before]),
  )
const gone = (cluster: Series, names: readonly string[]): Series => {
  const isOf = new RegExp(`(?:node|instance)="(?:${names.join('|')})"`)
  return changed(changed(cluster, isOf, null), new RegExp(`^up.*${isOf.source}`), '1 0x200')
}

const sound = soundCluster()
const refusing = changed(sound, /OVERLOADED|protected_entries/, '0+9x200')
const full = changed(refusing, /^quorate_database_bytes/, always(999))
/** What happens, and which alerts stand after so many minutes, each for the shards, nodes or jobs that it names. */
const cases: readonly (readonly [
  what: string,
  series: Series,
  minutes: number,
  fired: Readonly<Record<string, readonly string[]>>,
])[] = [
  [
    'a database is nearly full',
    changed(sound, /^quorate_database_bytes/, always(810)),
    5,
    { QuorateDatabaseFull: ['quorate'] },
  ],
  [
    'a database is kept nearly full by its eviction policy',
    changed(changed(sound, /^quorate_database_bytes/, always(940)), /^quorate_database_evicts/, always(1)),
    5,
    {},
  ],
  ['all is well', sound, 80, {}],
  [
    'all hosts of a shard are gone, and tell nothing any more',
    gone(sound, hosts[1] ?? []),
    10,
    { QuorateShardNotServed: ['1'], QuorateNodeGone: ['n1', 'n2', 'n3'] },
  ],
  [
    'another cluster serves a shard of the same number',
    { ...soundCluster('quorate-b'), ...changed(sound, /serves_reads.*shard="2"/, '1 0x200') },
    10,
    { QuorateShardNotServed: ['2'] },
  ],
  ['all nodes are gone', gone(sound, nodes), 10, { QuorateGone: ['quorate'], QuorateNodeGone: nodes }],
  [
    'a pod vanishes, and its series up with it',
    changed(changed(sound, /peer="n2"/, '0+60x200'), /(?:node|instance)="n2"/, null),
    2,
    { QuorateNodeSilent: ['n2'] },
  ],
  [
    'a node is cut off from the others, but not from Prometheus',
    changed(sound, /silence.*"n2"/, '0+60x200'),
    2,
    { QuorateNodeSilent: ['n2'] },
  ],
  [
    'the former data directory of a node is silent while its replicas are rebuilt',
    {
      ...sound,
      [`quorate_peer_silence_seconds{job="quorate",node="n1",peer="was-${'4a'.repeat(16)}"}`]: '0+60x200',
    },
    5,
    {},
  ],
  ['nothing is asked any more', {}, 10, { QuorateGone: [''] }],
  ['a node is not ready', changed(sound, /ready.*n2/, always(0)), 10, { QuorateNodeNotReady: ['n2'] }],
  ['a replica stops', changed(sound, /shard_live.*n2/, always(0)), 1, { QuorateReplicaStopped: ['1'] }],
  [
    'a disk nears its reserve',
    changed(sound, /disk_free.*n2/, always(1900)),
    2,
    { QuorateDiskFilling: ['n2'] },
  ],
  [
    'a large store has little room to grow',
    changed(sound, /shard_bytes/, always(2400)),
    2,
    { QuorateDiskFilling: ['n1'] },
  ],
  [
    'a disk is full',
    changed(changed(sound, /disk_free.*n2/, always(900)), /low_on_space.*n2/, always(1)),
    2,
    { QuorateLowOnSpace: ['n2'] },
  ],
  [
    'a copy is missing',
    changed(sound, /copies_missing.*n4.*shard="1"/, always(1)),
    30,
    { QuorateCopiesMissing: ['1'] },
  ],
  ['a copy is missing for a while', changed(sound, /copies_missing.*n4.*shard="1"/, always(1)), 10, {}],
  ['moves are paused', changed(sound, /moves_paused/, always(1)), 70, { QuorateMovesPaused: ['quorate'] }],
  [
    'a certificate ends',
    changed(sound, /certificate_days.*n2/, always(20)),
    1,
    { QuorateCertificateEnds: ['n2'] },
  ],
  [
    'a certificate has ended',
    changed(sound, /certificate_days.*n2/, '-1x200'),
    1,
    { QuorateCertificateEnds: ['n2'], QuorateCertificateEndsNow: ['n2'] },
  ],
  [
    'the authority ends',
    changed(sound, /authority_days/, always(80)),
    1,
    { QuorateAuthorityEnds: ['quorate'] },
  ],
  ['a clock is behind', changed(sound, /clock_ahead.*n2/, '-3600x200'), 10, { QuorateClockWrong: ['n2'] }],
  ['leaders change', changed(sound, /shard_term.*shard="1"/, '0+1x200'), 20, { QuorateElections: ['1'] }],
  [
    'a disk is slow',
    changed(sound, /write_seconds_bucket.*n2.*0\.01/, always(0)),
    20,
    { QuorateSlowDisk: ['n2'] },
  ],
  ['a node is overloaded', refusing, 20, { QuorateOverloaded: nodes }],
  [
    'a full shard refuses SETs',
    changed(changed(sound, /OVERLOADED|cache_full/, '0+9x200'), /fill_ratio.*shard="2"/, always(1)),
    20,
    { QuorateShardFull: ['2'] },
  ],
  ['a full database refuses SETs', full, 20, { QuorateDatabaseFull: ['quorate'] }],
  [
    'a node is overloaded beside a full database',
    changed(full, /n2.*write_queue/, '0+9x200'),
    20,
    { QuorateDatabaseFull: ['quorate'], QuorateOverloaded: ['n2'] },
  ],
  [
    'a port is nearly full',
    changed(sound, /port_connections\{.*n2/, always(8_100)),
    5,
    { QuoratePortFull: ['n2'] },
  ],
  [
    'a port is full between scrapes',
    changed(sound, /port_dropped.*n2/, '0+9x200'),
    5,
    { QuoratePortFull: ['n2'] },
  ],
  ['much is evicted', changed(sound, /evictions/, '0+10x200'), 80, { QuorateEvictions: ['quorate'] }],
]

/** Reads what promtool found instead of nothing: for each case the alerts, with what they name. */
function firedIn(report: string): Record<string, Record<string, string[]>> {
  const found: Record<string, Record<string, string[]>> = {}
  for (const [, what = '', alert = '', got = ''] of report.matchAll(
    /name: (.*),\n\s+alertname: (\w+),([^]*?)\n\s+\]\n/g,
  )) {
    const labels = [...got.matchAll(/Labels:\{(.*)\}/g)].map(([, text = '']) =>
      Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value])),
    )
    const names = labels.map(
      ({ shard, node, peer, instance, job = '' }) => shard ?? node ?? peer ?? instance ?? job,
    )
    found[what] = { ...found[what], [alert]: names }
  }
  return found
}

test('each alert fires in its intended scenario, and in no other scenario', (context) => {
  skipWithout(context, { prometheus: 'promtool' })
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-alerts-'))
  const file = path.join(directory, 'test.yaml')
  try {
    const tests = cases.map(([name, series, minutes]) => ({
      name,
      interval: '1m',
      input_series: Object.entries(series).map(([one, values]) => ({
        series: one,
        values: values ?? '1 stale',
      })),
      // Nothing is expected, so that it lists what has fired.
      alert_rule_test: alerts.map((alertname) => ({ eval_time: `${minutes}m`, alertname, exp_alerts: [] })),
    }))
    writeFileSync(file, stringify({ rule_files: [rulesFile], evaluation_interval: '1m', tests }))
    const { stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
    expect(stderr, stdout).not.toContain('parse error')
    expect(firedIn(`${stdout}${stderr}`)).toEqual(
      Object.fromEntries(
        cases
          .map(([what, , , fired]) => [what, fired])
          .filter(([, fired]) => Object.keys(fired as object).length > 0),
      ),
    )
    expect(new Set(cases.flatMap(([, , , fired]) => Object.keys(fired)))).toEqual(new Set(alerts))
  } finally {
    rmSync(directory, { recursive: true })
  }
})
