// What the page knows of a cluster that is healthy, degraded, unreachable or empty: its overview, its events, and its server's answers.
import type {
  ClusterOverview,
  CopyOverview,
  EntryDetails,
  EntryPage,
  EntryRow,
  ShardOverview,
} from '../../src/index.ts'
import type { HotResponse, LoggedEvent, ClientsReport } from '../../../inspection/src/reports.ts'
import type { CacheActivity, CacheTotals } from '../../../inspection/src/cluster/cache-counts.ts'
import { mergeHistories } from '../../../server/src/dashboard/history.ts'
import { historyOf, START, times } from '../../../server/test/support/histories.ts'
import { node, overview } from '../fixtures.ts'

export interface Scene {
  readonly picture: ClusterOverview
  readonly events: readonly LoggedEvent[]
  /** By path below `/page/`. */
  readonly answers: {
    readonly entries?: EntryPage | Response
    readonly entry?: EntryDetails | Response | null
    readonly hot?: readonly HotResponse[] | Response
    readonly clients?: readonly ClientsReport[] | Response
  }
}

const MIB = 2 ** 20

const copy = (name: string, role: CopyOverview['role'], lag: number | null = 0): CopyOverview => ({
  node: name,
  role,
  lag,
})

export const shard = (number: number, fields: Partial<ShardOverview> = {}): ShardOverview => ({
  shard: number,
  leader: 'n1',
  term: 3,
  slots: 8_192,
  slotsPlanned: 8_192,
  keys: 6_000,
  bytes: 32 * MIB,
  copies: [copy('n1', 'leader'), copy('n2', 'follower', 2)],
  ...fields,
})

const counts = { hits: 0, nearHits: 0, misses: 0, evictions: 0, expiries: 0 }
const noTotals: CacheTotals = { ...counts, keys: 0, bytes: 0, maxBytes: 0, databases: [] }
const idle: CacheActivity = { ...counts, reads: 0, writes: 0, p50Ms: null, p99Ms: null }

const busy = node('n1', {
  leads: 2,
  readsPerSecond: 700,
  writesPerSecond: 50,
  requestMs: 1.5,
  busy: 0.25,
  diskMs: 2,
  memoryBytes: 90 * MIB,
  memoryBytesMax: 512 * MIB,
})

const { history, activity } = mergeHistories([
  historyOf(
    'n1',
    times(60, {
      members: 2,
      slots: 16_384,
      keys: 12_000,
      bytes: 82 * MIB,
      reads: 700,
      writes: 50,
      hits: 600,
      nearHits: 100,
      misses: 200,
      evictions: 3,
      expiries: 4,
      durations: [100],
      durationMs: 150,
      busyMs: 250,
      diskMs: 2,
      memoryBytes: 90 * MIB,
    }),
  ),
  historyOf('n2', times(60, { members: 2, memoryBytes: 80 * MIB })),
])

export const well: ClusterOverview = overview([busy, node('n2', { leads: 0, memoryBytes: 80 * MIB })], {
  checks: 24,
  shards: 2,
  servedShards: 2,
  servedBy: 'n1',
  placement: [shard(1), shard(2)],
  totals: {
    ...noTotals,
    keys: 12_000,
    bytes: 64 * MIB,
    maxBytes: 128 * MIB,
    evictions: 17,
    databases: [
      { database: 16, bytes: 9 * MIB, bytesMax: 10 * MIB },
      { database: 17, bytes: 9 * MIB, bytesMax: 10 * MIB, policy: 'allkeys-lru' },
    ],
  },
  activity,
  history,
})

const unreported = {
  leads: null,
  readsPerSecond: null,
  writesPerSecond: null,
  requestMs: null,
  busy: null,
  diskMs: null,
  memoryBytes: null,
}

const troubled: ClusterOverview = {
  ...well,
  servedShards: 1,
  findings: [
    {
      level: 'wrong',
      node: 'n2',
      what: 'n2 is unreachable',
      means: 'Shard 2 has no majority.',
      do: 'start it, or: quorate node remove n2',
    },
    { level: 'advice', what: 'n3 lags', means: 'It is catching up.', do: 'wait' },
  ],
  nodes: [
    { ...busy, zone: 'a', isDiskFull: true },
    node('n2', { ...unreported, zone: 'b', state: 'unreachable' }),
    node('n3', { zone: 'b', machine: 'm3' }),
  ],
  placement: [
    shard(1, { slotsPlanned: 9_000, copies: [copy('n1', 'leader'), copy('n3', 'learner', 450)] }),
    shard(2, {
      leader: null,
      slotsPlanned: 7_384,
      copies: [copy('n1', 'follower'), copy('n2', 'down', null)],
    }),
  ],
  replicaMoves: {
    running: [
      {
        shard: 1,
        coming: ['n3'],
        going: ['n2'],
        why: 'drain',
        isRollingBack: false,
        copy: { bytes: 2 ** 25, copiedBytes: 2 ** 23 },
      },
      { shard: 2, coming: ['n3'], going: [], why: 'copies', isRollingBack: false, copy: null },
      { shard: 0, coming: [], going: ['n2'], why: 'drain', isRollingBack: true, copy: null },
    ],
    planned: 2,
    waits: 'no node has room',
  },
  slotMoves: {
    left: 808,
    done: 192,
    moves: [{ from: 2, to: 1, isRollingBack: false, copy: { bytes: 2 ** 22, copiedBytes: 2 ** 20 } }],
    waits: null,
  },
  activity: idle,
  history: {
    ...history,
    annotations: [{ at: START + 30, kind: 'down', text: 'n2 down' }],
    missing: [
      { node: 'n2', seconds: 29 },
      { node: 'n3', seconds: 4 },
    ],
  },
}

const event = (level: string, code: string, fields: object = {}): LoggedEvent => ({
  level,
  time: '2027-01-15T08:00:00.000Z',
  node: 'n1',
  code,
  ...fields,
})

export const row = (name: string, fields: Partial<EntryRow> = {}): EntryRow => ({
  id: Buffer.from(name).toString('hex'),
  name,
  isBinary: false,
  database: 0,
  type: 'object',
  bytes: 2_048,
  leftMs: 600_000,
  ...fields,
})

export const details = (fields: Partial<EntryDetails> = {}): EntryDetails => ({
  ...row('user:1'),
  version: 41,
  slot: 77,
  shard: 2,
  isEvictable: true,
  tags: ['users'],
  value: { format: 'json', text: '{"name":"Ada"}', isCut: false },
  members: null,
  ...fields,
})

export const nothingHot: HotResponse = {
  node: 'n1',
  prefix: '',
  seconds: 5,
  shards: [1, 2],
  operations: 0,
  busiestKeys: [],
  busiestPrefixes: [],
  accesses: [],
  entries: 0,
  entriesSeen: 0,
  largestKeys: [],
  largestPrefixes: [],
  unsampledBytes: 0,
}

const client = {
  protocol: 'native',
  address: '10.0.0.7:5001',
  token: 'web',
  connectedMsAgo: 45_000,
  underWay: 2,
  done: 1_500,
  heldMs: 0,
}

const failure = (): Response => new Response('shard 2 has no leader', { status: 503 })

export const scenes: Readonly<Record<'healthy' | 'degraded' | 'unreachable' | 'empty', Scene>> = {
  healthy: {
    picture: well,
    events: [event('info', 'leads', { group: 2 }), event('info', 'cluster_formed')],
    answers: {
      entries: {
        rows: [row('user:1'), row('visits', { type: 'number', bytes: 9, leftMs: null })],
        next: null,
        scanned: 2,
        progress: 1,
      },
      entry: details(),
      hot: [
        {
          ...nothingHot,
          operations: 3_750,
          busiestKeys: [
            { key: 'user:1', operations: 500 },
            { key: '\0db3\0cart', operations: 50 },
          ],
          busiestPrefixes: [{ prefix: 'user:', operations: 2_000 }],
          entries: 12_000,
          entriesSeen: 6_000,
          largestKeys: [{ key: 'report', bytes: MIB }],
          largestPrefixes: [{ prefix: 'page:', bytes: 20 * MIB, standardError: 0 }],
        },
      ],
      clients: [
        {
          node: 'n1',
          connections: 2,
          clients: [
            { ...client, protocol: 'redis', address: '10.0.0.8:5002', token: null, done: 3, heldMs: 4_000 },
            client,
          ],
        },
      ],
    },
  },
  degraded: {
    picture: troubled,
    events: [
      event('warn', 'peer_lost', { name: 'n2' }),
      event('error', 'disk_full', { free: { bytes: 0 } }),
      event('info', 'stopping'),
    ],
    answers: { entries: failure(), entry: failure(), hot: failure(), clients: failure() },
  },
  // The server of `quorate dev` still answers when all its nodes are gone.
  unreachable: {
    picture: overview([node('n1', { ...unreported, state: 'unreachable' })], {
      findings: [
        { level: 'wrong', what: 'no node answers', means: 'Connection refused.', do: 'start the nodes' },
      ],
      checks: 0,
      shards: 0,
      servedShards: 0,
      demo: {
        processes: [{ name: 'n1', order: 'start' }],
        load: { isOn: true, done: 1_200, failed: 3, waitingMs: 2_500 },
      },
    }),
    events: [],
    answers: { entries: failure(), hot: [], clients: [] },
  },
  empty: {
    picture: overview([node('n1')], {
      checks: 24,
      shards: 1,
      servedShards: 1,
      totals: noTotals,
      activity: idle,
      placement: [
        shard(1, {
          keys: 0,
          bytes: 0,
          slots: 16_384,
          slotsPlanned: 16_384,
          copies: [copy('n1', 'leader')],
        }),
      ],
    }),
    events: [],
    answers: {
      entries: { rows: [], next: null, scanned: 0, progress: 1 },
      entry: null,
      hot: [nothingHot],
      clients: [{ node: 'n1', connections: 0, clients: [] }],
    },
  },
}
