// Each check of `quorate doctor` finds what it is for, and is silent about a sound cluster.
import { QuorateError } from '@quorate/protocol'
import { beforeEach, describe, expect, test } from 'vitest'
import { listNodes, summariseShards } from '../../src/cluster/cluster-status.ts'
import { checks, runChecks } from '../../src/doctor/examine.ts'
import type { ClusterInfo } from '../../src/doctor/finding.ts'
import {
  type Change,
  infoWith,
  names,
  reports,
  soundView,
  viewOf,
  withNode,
} from '../support/cluster-info.ts'
import { moveView, nodeView } from '../support/fake-admin.ts'
import { openTerminal, type Terminal } from '../../../cli/test/support/fake-cache.ts'
import { shardMap, shardStatus, unanswered } from '../support/reports.ts'

const onMachines = (...machines: readonly (string | null)[]) =>
  machines.map((machine, at) => nodeView(`n${at + 1}`, { machine }))
const underKernels = (...boots: readonly string[]) =>
  listNodes(reports).map((node, at) => ({ ...node, machineBoot: boots[at] })) as ClusterInfo['nodes']

const withCertificate = (fields: object): Change => ({
  nodes: withNode(1, { certificates: [{ between: 'nodes', daysLeft: 300, objections: [], ...fields }] }),
})

const withDelays = (...changes: readonly object[]): Change => {
  const delay = { address: '10.0.0.7:51234', token: 'shop', recalls: 1, longestMs: 600, lastMsAgo: 5000 }
  return { nodes: withNode(1, { near: { delays: changes.map((change) => ({ ...delay, ...change })) } }) }
}

const withDatabase = (bytes: number, bytesMax: number): Change => ({
  nodes: withNode(1, {
    shards: [shardStatus(2, 'leader', { databases: [{ database: 16, bytes, bytesMax }] })],
  }),
})

/** What makes each check speak, and what it says then. */
const cases: readonly (readonly [check: string, facts: Change, what: string, hint: string])[] = [
  [
    'shards are served',
    { nodes: listNodes([unanswered('n1'), ...reports.slice(1)]) },
    'shards meta, 1 have no leader',
    'make n1:7400 reachable',
  ],
  ['slots are assigned', { map: shardMap([]) }, 'some slots are not assigned to a shard yet', '--bootstrap'],
  [
    'upgrade is finalized',
    { nodes: listNodes(reports).map((node) => ({ ...node, level: { cluster: 6, supported: 11 } })) },
    'the cluster is at level 6, but all nodes support level 11',
    'quorate finalize-upgrade',
  ],
  [
    'databases have space',
    withDatabase(80e6, 100e6),
    'Redis database 0 uses 76 MiB of its 95 MiB',
    '--max-bytes',
  ],
  [
    'clocks agree',
    { nodes: withNode(1, { shards: [shardStatus(2, 'leader', { clockLeadMs: 7_200_000 })] }) },
    'the log clock of shard 2 is 2.0 h ahead of the wall clock',
    'the lead is gone in about 20.0 h',
  ],
  [
    'queues are kept',
    {
      nodes: listNodes(reports).map((node, at) => ({
        ...node,
        shards: [shardStatus(2, 'follower', { queueEvictions: 3 - at })],
      })),
    },
    'shard 2 evicted 3 lists or streams without a time to live',
    'noeviction or volatile-lru',
  ],
  [
    'nodes are heard',
    viewOf({ state: 'lost' }),
    'n3 is lost',
    'start a new node with --join n1:7500,n2:7500',
  ],
  [
    'nodes are heard',
    viewOf({ state: 'lost', replicas: 0 }),
    'n3 is lost and hosts no replicas',
    'quorate node remove n3',
  ],
  ['nodes are heard', viewOf({ state: 'silent' }), 'n3 is silent', 'start n3'],
  [
    'nodes answer',
    { nodes: listNodes([...reports.slice(0, 2), unanswered('n3')]) },
    'n3 is not responding',
    'n3:7400',
  ],
  ['nodes serve', { nodes: withNode(1, { state: 'halted' }) }, 'n2 is halted', 'log'],
  ['nodes serve', { nodes: withNode(1, { state: 'recovering' }) }, 'n2 is recovering', 'wait'],
  [
    'disks have space',
    { nodes: withNode(1, { lowOnSpace: true }) },
    'the disk of n2 is full',
    'free space on the disk of n2',
  ],
  [
    'memory suffices',
    {
      nodes: withNode(1, {
        memory: { limitBytes: 1000, usedBytes: 950, entryBytes: 9, entryBytesMax: 9, changedBytes: 0 },
      }),
    },
    "n2 is using 95 % of its container's memory limit",
    '--memory',
  ],
  [
    'disks have space',
    { nodes: withNode(1, { log: { batches: 9, syncs: 9, bytesWritten: 9, lifetimeUsed: 0.76 } }) },
    'the log of n2 has used 76 % of its segment numbers',
    'quorate node drain n2',
  ],
  ['disks are sound', viewOf({ state: 'unfit' }), 'the disk of n3 is unhealthy', 'quorate node drain n3'],
  [
    'disks are fast',
    { nodes: withNode(1, { log: { batches: 9, syncs: 9, bytesWritten: 9, meanWriteMs: 200 } }) },
    'the disk of n2 takes 200 ms for a write',
    'iostat',
  ],
  [
    'clocks agree',
    { nodes: withNode(1, { clockAheadMs: 3_600_000 }) },
    'the clock of n2 is 60 min ahead',
    'chrony',
  ],
  ['clocks agree', { nodes: withNode(1, { clockAheadMs: -700 }) }, 'the clock of n2 is 1 s behind', 'chrony'],
  [
    'certificates are believed',
    withCertificate({ objections: ['its extended key usage lacks clientAuth'] }),
    'the certificate that n2 presents to nodes will be rejected',
    'overwrite the old files',
  ],
  [
    'certificates hold',
    withCertificate({ daysLeft: 20 }),
    'the certificate that n2 presents to nodes expires in 20 days',
    'overwrite the old files',
  ],
  [
    'certificates hold',
    withCertificate({ daysLeft: -3, objections: ['it ended on Dec 1'] }),
    'the certificate that n2 presents to nodes has expired',
    'overwrite the old files',
  ],
  [
    'certificates hold',
    withCertificate({ authorityDaysLeft: 1 }),
    'the CA of the certificate that n2 presents to nodes expires in 1 day',
    'trust a new CA',
  ],
  [
    'replicas are sound',
    {
      nodes: withNode(1, { shards: [shardStatus(1, 'follower', { state: 'condemned', reason: 'damaged' })] }),
    },
    'shard 1: n2 condemned: damaged',
    'start n2 on an empty data directory',
  ],
  [
    'copies are complete',
    { map: shardMap([['n1', 'n2'], names, names], names), view: { replaceAfterMs: 0 } },
    'shard 1 has fewer than 3 copies',
    'quorate rebalance apply',
  ],
  [
    'copies are complete',
    { map: shardMap([['n1', 'n2'], names, names], names), view: { next: [moveView(1)] } },
    'shard 1 has fewer than 3 copies',
    'rebalance status --watch',
  ],
  [
    'moves go on',
    { view: { paused: true, next: [moveView(1)] } },
    'moves are paused, and 1 is pending',
    'quorate rebalance resume',
  ],
  [
    'nothing waits',
    { view: { waits: 'n4 cannot be emptied' } },
    'a move is blocked: n4 cannot be emptied',
    '--join',
  ],
  ['one version', { nodes: withNode(1, { version: '0.12.0' }) }, 'n1, n3 run an older version', 'upgrade'],
  [
    'plan is seen',
    { view: 'this node lets only programs here' },
    'cannot read the cluster plan',
    '--endpoints',
  ],
  [
    'copies are spread',
    { view: { nodes: names.map((name) => nodeView(name, { labels: { zone: 'a' } })) } },
    'all copies of each shard are in one zone',
    'quorate node label',
  ],
  [
    'copies are spread',
    {
      map: shardMap([names, names, ['n1', 'n2', 'n4']], names),
      view: {
        nodes: [
          ...names.map((name) => nodeView(name, { labels: { host: 'h' } })),
          nodeView('n4', { labels: { host: 'i' } }),
        ],
      },
    },
    'most copies of each shard are on one host',
    'on another host, start a new node',
  ],
  [
    'copies are spread',
    {
      map: shardMap([names, names, ['n1', 'n3', 'n4']], ['n1', 'n3', 'n4']),
      view: {
        nodes: [
          ...['n1', 'n2'].map((name) => nodeView(name, { machine: '10.0.0.1' })),
          nodeView('n3', { machine: '10.0.0.3' }),
          nodeView('n4', { machine: '10.0.0.4' }),
        ],
      },
    },
    'most copies of shards 1, 2 are on one host',
    'rebalance status --watch',
  ],
  [
    'copies are spread',
    {
      map: shardMap([['n1', 'n2', 'n3'], names, names], names),
      view: { nodes: [...onMachines('a', 'a', 'b'), nodeView('n4', { machine: 'c', state: 'lost' })] },
    },
    'most copies of each shard are on one host',
    'start n4 with its data directory; otherwise, on another host',
  ],
  [
    'copies are spread',
    {
      map: shardMap([['n1', 'n2', 'n3', 'n4', 'n5']], ['n1', 'n3', 'n4']),
      view: { nodes: onMachines('a', 'a', 'b', 'c', 'd') },
    },
    'two copies of shard 1 are on one host',
    'on another host, start a new node',
  ],
  [
    'copies are spread',
    { nodes: underKernels('k1', 'k2', 'k1'), view: { nodes: onMachines('db1', 'db2', 'db1.example') } },
    'n1, n3 run on one machine, but their addresses and labels do not show it',
    'quorate node label n1 host=',
  ],
  [
    'several copies',
    { map: shardMap([['n1'], names, names], names), view: { copies: 1 } },
    'some shards have only one copy',
    'quorate rebalance set --copies 3',
  ],
  ['several copies', { view: { nodes: [nodeView('n1')] } }, 'there are fewer than three nodes', '--join'],
  [
    'nodes are replaced',
    { view: { replaceAfterMs: 0 } },
    'lost nodes are not replaced',
    '--replace-after 5m',
  ],
  [
    'leaders are even',
    { shards: summariseShards(listNodes(reports)).map((shard) => ({ ...shard, leader: 'n1' })) },
    'n1 leads 3 of 3 shards',
    'quorate shard transfer-leader 1 --to n3',
  ],
  [
    'drained nodes go',
    viewOf({ drained: true, replicas: 0 }),
    'n3 is drained and empty',
    'quorate node remove n3',
  ],
  [
    'near caches are prompt',
    withDelays({}),
    'the client at 10.0.0.7:51234 (token shop) delayed responses from n2 by up to 600 ms',
    'close()',
  ],
  [
    'near caches are prompt',
    withDelays({ token: null, recalls: 9 }),
    'the client at 10.0.0.7:51234 (no token) delayed responses from n2 by up to 600 ms',
    'blocked event loop',
  ],
  [
    'clients keep to their shares',
    {
      nodes: withNode(1, {
        heldClients: [
          { address: '10.0.0.7:51234', protocol: 'redis', token: 'batch', heldMs: 4000, lastMsAgo: 5000 },
        ],
      }),
    },
    'the client at 10.0.0.7:51234 (token batch) was throttled by the Redis port of n2 for exceeding its fair share',
    'reduce its concurrency',
  ],
  [
    'commands are within limits',
    {
      nodes: withNode(1, {
        exceededLimits: [
          { limit: 'pages', count: 9, command: 'lrem', database: 0, lastMsAgo: 3_600_000 },
          { limit: 'keys', count: 2, command: 'evalsha', database: 16, lastMsAgo: 5000 },
        ],
      }),
    },
    '2 Redis commands at n2 exceeded the limit "keys", most recently EVALSHA in database 0, 5 s ago',
    'redis_limit_exceeded',
  ],
]

// The title shows the first two: facts are long.
const titled = cases.map(([check, change, what, hint]) => [check, what, hint, change] as const)
test.each(titled)('the doctor check "%s" reports: %s', (check, what, hint, change) => {
  const found = checks[check]?.(infoWith(change)) ?? []
  expect(found).toHaveLength(1)
  expect(found[0]).toMatchObject({ what, do: expect.stringContaining(hint) as string })
  expect(found[0]?.means).not.toBe('')
  // These checks may name several nodes in one finding.
  const isAboutSeveral = ['replicas are sound', 'one version', 'nothing waits', 'copies are spread'].includes(
    check,
  )
  expect(found[0]?.node).toBe(isAboutSeveral ? undefined : /\bn\d\b/.exec(what)?.[0])
})

/** The cases of these checks are in leader-checks.test.ts. */
const leaderChecks = ['leaders are near', 'leaders can be preferred']
/** The cases of these checks are in stability-checks.test.ts. */
const stabilityChecks = ['links are stable', 'elections are rare']
/** The cases of these checks are in room.test.ts and port-checks.test.ts. */
const roomChecks = ['shards have room', 'ports have room']
/** The cases of these checks are in pinned-checks.test.ts. */
const quotaChecks = ['the cache has space', 'protected entries have space']
/** The cases of this check are in database-checks.test.ts. */
const databaseChecks = ['busy databases are apart']

test.each(Object.keys(checks))(
  'the doctor check "%s" has a test case, and reports nothing for a healthy cluster',
  (check) => {
    expect([
      ...cases.map(([name]) => name),
      ...leaderChecks,
      ...stabilityChecks,
      ...roomChecks,
      ...quotaChecks,
      ...databaseChecks,
      // Its cases are in load-checks.test.ts.
      'threads keep up',
      // Its cases are in address-checks.test.ts.
      'addresses are distinct',
      // Its cases are in port-checks.test.ts.
      'Redis port is open',
      // Its cases are in token-checks.test.ts.
      'tokens are required',
    ]).toContain(check)
    expect(checks[check]?.(infoWith())).toEqual([])
  },
)

test('doctor does not report a shared kernel for nodes on loopback addresses', () => {
  const nodes = underKernels('k1', 'k1', 'k1')
  expect(runChecks(infoWith({ nodes, view: { nodes: onMachines(null, null, null) } }))).toEqual([])
})

test('doctor reports an unreachable node once, and lists problems before advice', () => {
  const info = infoWith({
    nodes: listNodes([...reports.slice(0, 2), unanswered('n3')]),
    view: { ...viewOf({ state: 'lost' }).view, replaceAfterMs: 0 },
  })
  expect(runChecks(info).map(({ check, level }) => [check, level])).toEqual([
    ['shards are served', 'wrong'],
    ['nodes are heard', 'wrong'],
    ['nodes are replaced', 'advice'],
  ])
})

test('doctor names only the five clients that delay other clients most often', () => {
  const delays = [1, 7, 2, 6, 3, 5, 4].map((recalls) => ({ recalls, token: `t${recalls}` }))
  const found = runChecks(infoWith(withDelays(...delays)))
  expect(found.map(({ what }) => /token (t\d)/.exec(what)?.[1])).toEqual(['t7', 't6', 't5', 't4', 't3'])
})

test('doctor promises to rebuild the replicas of a silent node only if another node can take them', () => {
  const means = (...others: readonly ReturnType<typeof nodeView>[]): string | undefined => {
    const nodes = [nodeView('n1'), nodeView('n2'), nodeView('n3', { state: 'silent' }), ...others]
    return runChecks(infoWith({ view: { nodes } })).find(({ check }) => check === 'nodes are heard')?.means
  }
  expect(means()).toContain('its replicas cannot be replaced')
  expect(means(nodeView('n4', { drained: true }))).toContain('its replicas cannot be replaced')
  expect(means(nodeView('n4'))).toBe('its replicas will be rebuilt on other nodes after 5 min')
})

test.each([
  [79, 100, []],
  [80, 100, ['advice']],
  [95, 100, ['wrong']],
  [95, 0, []],
])('a database with %i bytes and a limit of %i gives the doctor findings %j', (bytes, bytesMax, expected) => {
  expect(runChecks(infoWith(withDatabase(bytes, bytesMax))).map(({ level }) => level)).toEqual(expected)
})

test('if the cluster plan cannot be read, doctor still runs the checks that do not need the plan', () => {
  const info = infoWith({ view: 'not from here', nodes: withNode(1, { lowOnSpace: true }) })
  expect(runChecks(info).map(({ check }) => check)).toEqual(['disks have space', 'plan is seen'])
})

test('without a majority, doctor advises starting the missing nodes, not changing settings or rights', () => {
  const nodes = listNodes([unanswered('n1'), ...reports.slice(1, 2), unanswered('n3')])
  const found = runChecks(infoWith({ nodes, view: 'no leader' }))
  expect(found.find(({ check }) => check === 'plan is seen')?.do).toMatch(
    /^start n1, n3 with their data directories/,
  )
  expect(found.map((finding) => finding.do).join('\n')).not.toMatch(/admin|--endpoints/)
})

describe('the doctor command', () => {
  let terminal: Terminal
  beforeEach(() => {
    terminal = openTerminal()
    terminal.cache.reports = reports
    terminal.cache.map = infoWith().map
    terminal.cache.admin.current = soundView
  })

  test('doctor exits 0 if nothing is wrong, and 5 otherwise', async () => {
    expect(await terminal.type('doctor')).toEqual({
      code: 0,
      out: 'cache: 0 B, no limit\nthe cluster survives the failure of 1 node\nnothing is wrong: 42 checks\n',
      err: '',
    })
    terminal.cache.admin.current = { ...soundView, replaceAfterMs: 0 }
    expect(await terminal.type('doctor')).toMatchObject({
      code: 0,
      out: expect.stringMatching(
        /^advice: lost nodes are not replaced\n {4}.*\n {4}.*\n\ncache: .*\nthe cluster survives .*\nnothing is wrong: 42 checks; 1 could be better\n$/,
      ) as string,
    })
    terminal.cache.admin.current = { ...soundView, paused: true }
    expect((await terminal.type('doctor')).code).toBe(5)
    const { code, out } = await terminal.type('doctor', '-o', 'json')
    expect(code).toBe(5)
    expect(JSON.parse(out)).toMatchObject({
      ok: false,
      findings: [
        { check: 'moves go on', level: 'wrong', what: 'moves are paused', do: 'quorate rebalance resume' },
      ],
    })
  })

  test('doctor reports nodes of an older version, and a cluster plan that it may not read', async () => {
    terminal.cache.reports = reports.map((report, at) => ({
      ...report,
      status: { ...report.status, version: at === 0 ? '0.10.0' : '0.11.0' },
    }))
    terminal.cache.admin.failure = new QuorateError('NOT_ALLOWED', 'not-done', 'only from \u001b[2Jhere')
    const { code, out } = await terminal.type('doctor')
    expect(code).toBe(5)
    expect(out).toContain('advice: cannot read the cluster plan\n')
    expect(out).toContain('wrong: n1 runs an older version\n')
    expect(out).toContain('only from \\u001b[2Jhere\n')
  })
})

test('doctor reports a database with an eviction policy only when eviction does not keep it below 95 %', () => {
  const findings = (bytes: number) => {
    const databases = [{ database: 16, bytes, bytesMax: 100, policy: 'volatile-lru' } as const]
    const nodes = withNode(1, { shards: [shardStatus(2, 'leader', { databases })] })
    return checks['databases have space']?.(infoWith({ nodes }))
  }
  expect(findings(94)).toEqual([])
  expect(findings(99)).toMatchObject([{ level: 'wrong', means: expect.stringContaining('volatile-lru') }])
})

test('doctor advises to finalize only an upgrade that will not finalize itself', () => {
  const findingsAt = (level: object) =>
    checks['upgrade is finalized'](
      infoWith({
        nodes: listNodes(reports).map((node) => ({
          ...node,
          level: { cluster: 16, supported: 17, ...level },
        })),
      }),
    ).map(({ what }) => what)
  expect([{ cluster: 17 }, { finalizesInMs: 5 }, { isHeld: true }, {}].map(findingsAt)).toEqual([
    [],
    [],
    ['the cluster is held at level 16, but all nodes support level 17'],
    ['the cluster is at level 16, but all nodes support level 17'],
  ])
})
