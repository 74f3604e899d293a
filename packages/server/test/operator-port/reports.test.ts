// What the port for operators reports in JSON, on a real socket, and the commands that show it.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { ClientReport, HotReport } from '@quorate/node'
import { type ClientGroup, tagStatePrefix } from '@quorate/protocol'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { waitingMax } from '../../src/operator-port/hot-reports.ts'
import type { HttpPort } from '../../src/http/http-port.ts'
import { openOperatorHttp, type OperatorHttpDeps } from '../../src/operator-port/operator-http.ts'
import { RecentEvents } from '../../src/log/recent-events.ts'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'
import { answered, nodeStatus, unanswered } from '../../../inspection/test/support/reports.ts'
import { operatorDeps, quietNode } from '../support/operator-deps.ts'

let http: HttpPort
let clients: readonly ClientReport[] = []
let redisClients: ReturnType<OperatorHttpDeps['redisClients']> = []
let groups: readonly ClientGroup[] = []
let hotKeys = quietNode.hotKeys
let time = Date.parse('2026-12-22T12:00:00Z')
let events: RecentEvents
/** What each token may do; an empty one is that of nobody. Null: nobody needs one. */
let rights: Readonly<Record<string, readonly string[]>> | null = null

async function open(): Promise<void> {
  events = new RecentEvents('n1', () => time)
  rights = null
  groups = []
  const node: OperatorHttpDeps['node'] = {
    ...quietNode,
    admits: (token = '', right) =>
      rights === null ||
      (rights[token] !== undefined && (right === undefined || rights[token].includes(right))),
    clients: () => clients,
    meters: { ...quietNode.meters, groups: () => groups },
    status: () => nodeStatus('n1', []),
    hotKeys: (durationMs, prefix) => hotKeys(durationMs, prefix),
    tokenName: (secret) => (secret === 'secret' ? 'web' : null),
  }
  http = await openOperatorHttp(operatorDeps({ node, events, redisClients: () => redisClients }))
}

afterEach(async () => http.close())

async function fetchPath(
  pathname: string,
  init: RequestInit = {},
): Promise<{ status: number; body: string }> {
  const response = await fetch(`http://${http.address}${pathname}`, init)
  return { status: response.status, body: await response.text() }
}

describe('/events', () => {
  interface Reported {
    readonly since: string
    readonly next: string
    readonly events: readonly { readonly code: string; readonly time: string }[]
  }
  const recent = async (query = '', token?: string): Promise<Reported> => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const { status, body } = await fetchPath(`/events${query}`, { headers })
    expect(status, body).toBe(200)
    return JSON.parse(body) as Reported
  }
  const codes = async (...given: Parameters<typeof recent>): Promise<string[]> =>
    (await recent(...given)).events.map(({ code }) => code)

  test('/events returns log events, filtered by level, by time or by the cursor of an earlier answer', async () => {
    await open()
    events.record({ code: 'leads', group: 3, term: 2 })
    time += 1000
    events.record({ code: 'led_elsewhere', group: 4, term: 2, leader: 'n2' })
    events.record({ code: 'halted', error: new Error('EIO\u009b'), path: 'x'.repeat(2000) })
    const { next, ...all } = await recent()
    expect(all).toMatchObject({
      node: 'n1',
      since: '2026-12-22T12:00:00.000Z',
      events: [
        { level: 'info', time: '2026-12-22T12:00:00.000Z', node: 'n1', code: 'leads', group: 3, term: 2 },
        { level: 'debug', code: 'led_elsewhere', leader: 'n2' },
        { level: 'error', code: 'halted', error: 'Error: EIO\u009b', path: `${'x'.repeat(1000)}…` },
      ],
    })
    expect((await fetchPath('/events')).body).toContain(String.raw`EIO\u009b`)
    expect(await codes('?level=info')).toEqual(['leads', 'halted'])
    expect(await codes('?since=2026-12-22T12:00:01Z')).toEqual(['led_elsewhere', 'halted'])
    expect(await codes(`?since=${next}`)).toEqual([])
    events.record({ code: 'stopping', reason: { version: 7n } })
    expect(await codes(`?since=${next}`)).toEqual(['stopping'])
    expect(await codes('?since=1500000000000-99'), 'of an earlier process').toHaveLength(4)
    for (const query of ['since=yesterday', 'since=7', 'since=2026-99-99', 'level=fatal'])
      expect((await fetchPath(`/events?${query}`)).status, query).toBe(400)
  })

  test('the event buffer is bounded, keeps other events during a flood of leader changes, and reports its start time', async () => {
    await open()
    const begin = time
    events.record({ code: 'listening' })
    for (let group = 1; group <= 2000; group += 1) {
      time += 1
      events.record({ code: 'led_elsewhere', group })
    }
    const { events: kept, since } = await recent()
    expect([kept.length, kept[0]?.code]).toEqual([501, 'listening'])
    expect(Date.parse(since) - begin).toBe(1500)
    for (let group = 1; group <= 2000; group += 1) events.record({ code: 'leads', group })
    expect((await recent()).events.map(({ code }) => code)).toEqual(
      Array.from({ length: 1000 }, () => 'leads'),
    )
  })

  test('/events needs a token if clients need tokens, and shows admin operations only to admins', async () => {
    await open()
    events.record({ code: 'operation', by: 'me', operation: { do: 'change' } })
    events.record({ code: 'leads', group: 3 })
    rights = { web: ['read', 'write'], me: ['admin'] }
    expect((await fetchPath('/events')).status).toBe(401)
    expect(await codes('', 'web')).toEqual(['leads'])
    expect(await codes('', 'me')).toEqual(['operation', 'leads'])
  })

  test('`quorate events` merges the events of several nodes in order, and names a node that does not answer', async () => {
    await open()
    vi.stubEnv('QUORATE_TOKEN', undefined)
    const broken = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
    await once(broken, 'listening')
    const silent = `127.0.0.1:${(broken.address() as AddressInfo).port}`
    events.record({ code: 'replica_stopped', group: 3, reason: 'a\u001b[2J' })
    const terminal = openTerminal()
    const nodes = `${http.address},${silent}`
    const shown = await terminal.type('events', '--node', nodes)
    expect(shown.code, shown.err).toBe(0)
    expect(shown.out).toContain(String.raw`n1    error  replica_stopped  group=3 reason=a\u001b[2J`)
    expect(shown.err).toBe(`${silent}: socket hang up\n`)
    const { out } = await terminal.type('events', '--node', http.address, '-o', 'jsonl')
    expect(JSON.parse(out)).toMatchObject({ level: 'error', code: 'replica_stopped', reason: 'a\u001b[2J' })
    const none = await terminal.type('events', '--node', silent)
    expect([none.code, none.out]).toEqual([4, ''])
    rights = {}
    const refused = await terminal.type('events', '--node', http.address)
    expect([refused.code, refused.err]).toEqual([
      4,
      expect.stringMatching(/NOT_ALLOWED.*\nhint: pass a token with --token-file/),
    ])
    vi.unstubAllEnvs()
    broken.close()
  })
})

const bytes = (text: string, encoding: BufferEncoding = 'utf8'): Uint8Array => Buffer.from(text, encoding)
const report: HotReport = {
  seconds: 2.001,
  shards: [1],
  operations: 40,
  busiestKeys: [
    { key: bytes('user:\u001b[2J\u009b'), operations: 30 },
    { key: bytes('ff00', 'hex'), operations: 10 },
  ],
  busiestPrefixes: [{ prefix: bytes('user:'), operations: 30 }],
  accesses: [{ prefix: bytes('user:'), reads: 20, misses: 5, writes: 10 }],
  unsampledBytes: 0,
  entries: 1000,
  entriesSeen: 100,
  largestKeys: [{ key: bytes('film'), bytes: 1_000_000 }],
  largestPrefixes: [],
}

describe('operator ports', () => {
  afterEach(() => vi.unstubAllEnvs())
  const node = (id: string, clientAddress: string, httpAddress: string | null) =>
    answered({ ...nodeStatus(id, []), clientAddress, httpAddress })

  test.each([['events'], ['clients'], ['hot', '--seconds', '1']])(
    '%s discovers the operator ports through QUORATE_ENDPOINTS, and names each node that it cannot ask',
    async (...command) => {
      await open()
      hotKeys = async () => report
      vi.stubEnv('QUORATE_ENDPOINTS', 'cache.example')
      const terminal = openTerminal()
      terminal.cache.reports = [
        node('n1', '127.0.0.1:1', http.address.replace('127.0.0.1', '0.0.0.0')),
        node('n2', 'n2.example:7400', http.address),
        node('n3', 'n3.example:7400', null),
        unanswered('n4'),
      ]
      const { code, err } = await terminal.type(...command)
      expect(terminal.connections).toMatchObject([{ endpoints: ['cache.example:7400'] }])
      expect([code, ...err.trimEnd().split('\n')]).toEqual([
        0,
        `n2: its operator port ${http.address} is open only on its own machine`,
        'n3: it runs without --http',
        'n4: no answer at n4:7400',
      ])
    },
  )

  test('QUORATE_HTTP turns off the discovery of operator ports, unless --endpoints is given', async () => {
    await open()
    vi.stubEnv('QUORATE_HTTP', http.address).stubEnv('QUORATE_ENDPOINTS', 'cache.example')
    const terminal = openTerminal()
    terminal.cache.reports = [node('n1', '127.0.0.1:1', null)]
    expect([(await terminal.type('events')).code, terminal.connections]).toEqual([0, []])
    expect(await terminal.type('events', '--endpoints', 'other.example')).toMatchObject({
      code: 4,
      err: expect.stringMatching(/n1: it runs without --http\nhint: use --node/),
    })
  })
})

describe('/clients', () => {
  const client = (address: string, done: number): ClientReport => ({
    address,
    token: 'web',
    connectedMsAgo: 5000,
    underWay: 1,
    done,
    heldMs: 0,
    operations: done,
    workMsPerSecond: 0,
    unreadBytes: 0,
    name: null,
    link: null,
  })

  test('/clients lists native and Redis clients, busiest first, and reveals no token secret', async () => {
    await open()
    clients = [client('10.0.0.1:5000', 3), client('10.0.0.2:5000', 9)]
    redisClients = [
      { address: '10.0.0.3:5000', since: 0, token: 'secret', underWay: 0, done: 5, heldMs: 7 },
      { address: '10.0.0.4:5000', since: 0, token: null, underWay: 0, done: 0, heldMs: 0 },
    ]
    const { status, body } = await fetchPath('/clients')
    expect(status).toBe(200)
    expect(body).not.toContain('secret')
    const { clients: shown, ...rest } = JSON.parse(body) as { clients: ClientReport[] }
    expect(rest).toEqual({ node: 'n1', connections: 4, groups: [] })
    expect(shown[0]).toEqual({ protocol: 'quorate', ...client('10.0.0.2:5000', 9) })
    expect(shown[1]).toMatchObject({
      protocol: 'redis',
      address: '10.0.0.3:5000',
      token: 'web',
      done: 5,
      heldMs: 7,
    })
    expect(shown.slice(2)).toMatchObject([{ address: '10.0.0.1:5000' }, { protocol: 'redis', token: null }])
    clients = Array.from({ length: 1500 }, (_, done) => client(`10.0.0.1:${done + 1}`, done))
    const many = JSON.parse((await fetchPath('/clients')).body) as {
      connections: number
      clients: ClientReport[]
    }
    expect([many.connections, many.clients.length, many.clients[0]?.done]).toEqual([1502, 1000, 1499])
  })

  test('`quorate clients` ranks by recent work, puts links last, and names the clients that stand out', async () => {
    await open()
    const native = (address: string, done: number, more: object) => ({
      ...client(address, done),
      ...more,
    })
    clients = [
      native('node:1', 900, { workMsPerSecond: 900, link: 'n2' }),
      native('reader:1', 20, { workMsPerSecond: 80, operations: 20_000 }),
    ]
    redisClients = [
      {
        address: 'web:1',
        since: 0,
        token: null,
        underWay: 0,
        done: 206,
        heldMs: 0,
        name: 'shop',
        workMsPerSecond: 2,
      },
    ]
    groups = clients.map((one) => ({ ...one, protocol: 'quorate', name: null, connections: 1 }))
    const lines = async () =>
      (await openTerminal().type('clients', '--node', http.address)).out.trim().split('\n')
    expect((await lines()).slice(1)).toEqual([
      expect.stringMatching(/reader:1 .* 20 +20000 +80 ms\/s$/),
      expect.stringMatching(/web:1 .* 206 +206 +2 ms\/s +shop$/),
      expect.stringMatching(/node:1 .* \(link of n2\)$/),
      'most work: the client at reader:1 (token web), 80 ms per second',
      'work of unlisted clients: the link of n2 at node:1 (token web), 900 ms per second',
    ])
    const behind = { ...groups[1], protocol: 'redis', workMsPerSecond: 450 }
    groups = [{ ...groups[0], link: 'n1' }, groups[1], behind]
    expect((await lines()).at(-1)).toMatch(/^most work: the Redis client/)
    const idle = Array.from({ length: 1_200 }, (_, at) => native(`pool:${at}`, 1, {}))
    clients = [...idle, native('stuck:1', 0, { unreadBytes: 2 ** 20 })]
    groups = [{ ...groups[1], address: 'pool:0', connections: 1_200, workMsPerSecond: 0 }]
    expect((await lines()).slice(-2)).toEqual([
      expect.stringMatching(/^most unread replies: the client at stuck:1 .*MiB$/),
      'most connections: the client at pool:0 (token web, 1200 connections)',
    ])
  })

  test('`quorate clients` shows the connected clients, and /clients needs the admin right if tokens are in use', async () => {
    await open()
    clients = [client('10.0.0.1:5000', 3), { ...client('10.0.0.2:5000', 2), heldMs: 4_000 }]
    redisClients = []
    const terminal = openTerminal()
    const { out } = await terminal.type('clients', '--node', http.address)
    expect(out).toMatch(
      /^NODE +ADDRESS .*\nn1 +10\.0\.0\.1:5000 +quorate +web +5 s +1 +3 +3 +0 ms\/s\nn1 .* 2 +0 ms\/s +4 s\n$/,
    )
    rights = { web: ['read', 'write'], me: ['admin'] }
    const statuses = ['', 'web', 'me'].map((token) =>
      fetchPath('/clients', token === '' ? {} : { headers: { authorization: `Bearer ${token}` } }),
    )
    expect((await Promise.all(statuses)).map(({ status }) => status)).toEqual([401, 403, 200])
  })
})

describe('/hot', () => {
  test('/hot counts for the requested duration, and escapes control characters in keys', async () => {
    await open()
    const durations: number[] = []
    hotKeys = async (durationMs) => {
      durations.push(durationMs)
      return report
    }
    const { status, body } = await fetchPath('/hot')
    expect([status, durations]).toEqual([200, [10_000]])
    expect(body).toContain(String.raw`"user:\u001b[2J\u009b"`)
    expect(JSON.parse(body)).toMatchObject({
      node: 'n1',
      seconds: 2.001,
      busiestKeys: [{ operations: 30 }, { key: '0xff00', operations: 10 }],
      largestKeys: [{ key: 'film', bytes: 1_000_000 }],
    })
    for (const seconds of ['0', '61', '1.5', 'x', ''])
      expect((await fetchPath(`/hot?seconds=${seconds}`)).status, seconds).toBe(400)
    const { code, out } = await openTerminal().type('hot', '--seconds', '2', '--node', http.address)
    expect([code, durations]).toEqual([0, [10_000, 2000]])
    expect(out).toMatch(/^n1: 40 keys read or written in 2\.001 s\n/)
    expect(out).toMatch(/^user:\\u001b\[2J\\u009b +30 +75\.0 %$/m)
    expect(out).toMatch(/^film +977 KiB$/m)
  })

  test('`hot --prefix` passes the prefix on, and prints misses and only the sizes that the sample supports', async () => {
    await open()
    const prefixes: (string | undefined)[] = []
    const largestPrefixes = [
      { prefix: bytes('user:'), bytes: 2048, standardError: 20 },
      { prefix: bytes('user:\n:'), bytes: 1024, standardError: 500 },
    ]
    hotKeys = async (_, prefix) => {
      prefixes.push(prefix)
      return { ...report, largestPrefixes, unsampledBytes: 4096 }
    }
    const { out } = await openTerminal().type('hot', '--prefix', 'ü &?#:', '--node', http.address)
    expect(prefixes).toEqual(['ü &?#:'])
    expect(out).toMatch(/^BUSIEST PREFIXES .* READS +MISSES +WRITES\nuser: +30 +75\.0 % +20 +5 +10$/m)
    expect(out).toMatch(/^MOST MISSED PREFIXES .*\nuser: +20 +5 +10$/m)
    expect(out).toMatch(/^LARGEST PREFIXES +AT LEAST\nuser: +2(\.0)? KiB\nuser:\\\w+: +too few samples$/m)
  })

  test('/hot shows no keys to a token that was revoked during the count', async () => {
    await open()
    rights = { web: ['read'] }
    hotKeys = async () => {
      rights = {}
      return report
    }
    expect((await fetchPath('/hot', { headers: { authorization: 'Bearer web' } })).status).toBe(401)
  })

  test('`hot` prints the names that applications use, and stored names in JSON', async () => {
    await open()
    const keys = ['\0db16\0{16}job', `${tagStatePrefix('')}tag/users`]
    hotKeys = async () => ({
      ...report,
      busiestKeys: keys.map((key) => ({ key: Buffer.from(key), operations: 5 })),
    })
    const typed = async (...flags: string[]): Promise<string> =>
      (await openTerminal().type('hot', '--node', http.address, ...flags)).out
    expect(await typed()).toMatch(/^\[db 0\] job +5 .*\n\[tag\] users +5 /m)
    expect(JSON.parse(await typed('-o', 'json'))).toMatchObject([
      { busiestKeys: keys.map((key) => ({ key })) },
    ])
  })

  test('/hot needs a token that may read all keys', async () => {
    await open()
    hotKeys = async () => report
    rights = { web: ['read', 'write'], part: [], me: ['admin'] }
    const statuses = ['', 'web', 'part', 'me'].map((token) =>
      fetchPath('/hot', token === '' ? {} : { headers: { authorization: `Bearer ${token}` } }),
    )
    expect((await Promise.all(statuses)).map(({ status }) => status)).toEqual([401, 200, 403, 403])
  })

  test("without tokens, /hot and /clients answer only requests from the node's own machine", async () => {
    await open()
    hotKeys = async () => report
    const elsewhere = { headers: { 'x-forwarded-for': '10.0.0.9' } }
    const statusOf = async (path: string): Promise<number[]> => [
      (await fetchPath(path)).status,
      (await fetchPath(path, elsewhere)).status,
    ]
    expect(await Promise.all(['/hot', '/clients', '/events', '/page/hot'].map(statusOf))).toEqual([
      [200, 403],
      [200, 403],
      [200, 200],
      [200, 403],
    ])
  })

  test('/hot limits its waiting requests so that probes still get through, and answers 503 if the node is not running', async () => {
    await open()
    let end = (): void => undefined
    const ended = new Promise<void>((resolve) => (end = resolve))
    let waiting = 0
    hotKeys = async () => {
      waiting += 1
      return ended.then(() => report)
    }
    const answers = Array.from({ length: waitingMax }, () => fetchPath('/hot'))
    await vi.waitUntil(() => waiting === waitingMax)
    expect((await fetchPath('/hot')).status).toBe(503)
    expect((await fetchPath('/healthz')).status).toBe(200)
    end()
    expect((await Promise.all(answers)).every(({ status }) => status === 200)).toBe(true)
    hotKeys = quietNode.hotKeys
    expect(await fetchPath('/hot')).toEqual({ status: 503, body: 'it does not run\n' })
  })
})
