// The port for operators on a real socket, with a node that says what the test wants.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, type ListenOptions, Server } from 'node:net'
import path from 'node:path'
import { text as readText } from 'node:stream/consumers'
import type { NodeEvent, NodeMeasures, ReadinessCheck } from '@quorate/node'
import { InvalidArgumentError } from 'commander'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { metricDescriptions } from '../../src/metrics/metrics.ts'
import { parseHostNames } from '../../../cli/src/serve/host-names.ts'
import type { HttpPort } from '../../src/http/http-port.ts'
import { openOperatorHttp, type OperatorHttpDeps } from '../../src/operator-port/operator-http.ts'
import { operatorDeps, quietNode } from '../support/operator-deps.ts'

const measures: NodeMeasures = {
  certificates: [{ between: 'nodes', daysLeft: 9, authorityDaysLeft: 99, objections: [] }],
  clockAheadMs: -250,
  copiesMissing: [
    { group: 0, count: 0 },
    { group: 7, count: 1 },
  ],
  maxBytes: 4096,
  movesPaused: false,
  mapEpoch: 9,
  lowOnSpace: false,
  log: {
    batches: 5,
    syncs: 4,
    bytesWritten: 1000,
    segments: 2,
    busyMs: 250,
    durations: { counts: [1, 0, 2, ...Array.from({ length: 14 }, () => 0), 1].slice(0, 17), sumMs: 3 },
  },
  clients: {
    connections: 3,
    requests: [
      { kind: 'read', outcome: 'answered', count: 7 },
      { kind: 'write', outcome: 'NOT_LEADER', count: 2 },
    ],
    operations: { read: 70, write: 0 },
    falseHits: 4,
    falseMisses: 1,
    unseenMisses: 3,
    durations: {
      read: { counts: [5, 0, 1, 0, 0, 1], sumMs: 6 },
      write: { counts: [], sumMs: 0 },
      scan: { counts: [], sumMs: 0 },
    },
  },
  locks: { held: 1, waiters: 2, grants: 3, renewals: 4, expiries: 0, missedTurns: 0 },
  overloads: { fair_share: 2, eviction: 0 } as NodeMeasures['overloads'],
  shares: { waiting: 3, tokens: [{ token: 'batch', heldMs: 1_500, waited: 40, refused: 2 }] },
  databases: [{ database: 16, bytes: 5, bytesMax: 9 }],
  exceededLimits: { keys: 2 },
  largePrograms: 1,
  pubsub: {
    subscriptions: 0,
    published: 0,
    notifications: 0,
    delivered: 0,
    dropped: 0,
    slowSubscribers: 0,
    waitingBytes: 0,
  },
  watches: { streams: 2, changes: 30, gaps: 1, windowBytes: 4096 },
  near: {
    reads: 900,
    grants: 30,
    recalls: 12,
    holders: 2,
    waits: { boundsMs: [], counts: [0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1], sumMs: 601 },
    awaited: [{ token: 'shop', sumMs: 601, delays: 1 }],
  },
  overlayBytes: 11,
  memory: { limitBytes: 900, usedBytes: 500, entryBytes: 20, entryBytesMax: 100, changedBytes: 11 },
  peers: [
    { name: 'n2', heardMsAgo: 100 },
    { name: 'n3', heardMsAgo: null },
  ],
  shards: [0, 1].map((group) => ({
    group,
    state: group === 0 ? 'live' : 'condemned',
    role: group === 0 ? 'leader' : 'follower',
    leaderKnown: group === 0,
    servesReads: group === 0,
    term: 3,
    lastIndex: 12,
    commitIndex: 11,
    appliedIndex: 10,
    checkpointIndex: 5,
    slots: 1,
    keys: 2,
    bytes: 3,
    hits: 7,
    internalHits: 2,
    internalMisses: 1,
    misses: 8,
    evictions: 9,
    queueEvictions: 0,
    expiries: 1,
    sessions: 4,
    queuedBytes: 5,
    fillRatio: 0,
    snapshotsInstalled: 6,
    elections: 2,
    transfers: 1,
  })),
}

let http: HttpPort
let callCount = 0
let checks: ReadinessCheck[] = []
let reported: NodeMeasures | null = measures
let halt: (error: Error) => void = () => undefined

const refusals: NodeEvent[] = []

async function open(
  web: Partial<Pick<OperatorHttpDeps, 'address' | 'allowHosts' | 'allowOrigins'>> = {},
): Promise<void> {
  refusals.length = 0
  callCount = 0
  reported = measures
  checks = [{ name: 'running', ok: true, detail: 'running' }]
  http = await openOperatorHttp(
    operatorDeps({
      node: {
        ...quietNode,
        readiness: () => checks,
        measures: () => {
          callCount += 1
          return reported
        },
        halted: new Promise((resolve) => (halt = resolve)),
      },
      ownNames: ['10.0.0.1:7400', 'Cache1.example.com:7500'],
      log: (event) => refusals.push(event),
      ...web,
    }),
  )
}

/** Writes the request by hand, as `fetch` sets `Host` and `Origin` itself. */
function raw(...headers: readonly string[]): Promise<string> {
  const [host = '', port = ''] = http.address.split(':')
  return new Promise((resolve, reject) => {
    let text = ''
    const socket = connect({ host, port: Number(port) }, () =>
      socket.write(['GET /healthz HTTP/1.0', ...headers, '', ''].join('\r\n')),
    )
    socket.on('data', (bytes) => (text += bytes.toString('latin1')))
    socket.on('error', reject)
    socket.on('close', () => resolve(text))
  })
}

afterEach(async () => http.close())

async function fetchPath(
  pathname: string,
  init: RequestInit = {},
): Promise<{ status: number; body: string }> {
  const response = await fetch(`http://${http.address}${pathname}`, init)
  return { status: response.status, body: await response.text() }
}

test('the operator port can listen on [::] even if the machine has no IPv6', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen')
  listen.mockImplementation(function (this: Server, ...given: unknown[]) {
    listen.mockRestore()
    const [{ host, port }, listening] = given as [ListenOptions, () => void]
    if (host !== undefined) throw new Error(`EAFNOSUPPORT: ${host}`)
    // Without a host Node takes all addresses that there are. Here loopback stands for them.
    return this.listen({ host: '127.0.0.1', port }, listening)
  })
  await open({ address: '[::]:0' })
  expect(http.address).toMatch(/^\[::\]:\d+$/)
})

describe('/healthz and /readyz', () => {
  test('/healthz answers 200 until the node halts', async () => {
    await open()
    expect(await fetchPath('/healthz')).toEqual({ status: 200, body: 'ok\n' })
    halt(new Error('disk'))
    expect(await fetchPath('/healthz')).toEqual({ status: 503, body: 'halted\n' })
  })

  test('/readyz answers 503 and names each failing check, and ?verbose lists all checks', async () => {
    await open()
    expect(await fetchPath('/readyz')).toEqual({ status: 200, body: 'ready\n' })
    checks.push({ name: 'shard 3', ok: false, detail: 'hears no leader' })
    expect(await fetchPath('/readyz')).toEqual({ status: 503, body: 'not ready: shard 3\n' })
    expect(await fetchPath('/readyz?verbose')).toEqual({
      status: 503,
      body: '[+] running: running\n[-] shard 3: hears no leader\nnot ready: shard 3\n',
    })
  })

  test('an unknown path gets 404, POST gets 405, and HEAD gets no body', async () => {
    await open()
    expect((await fetchPath('/readyz/../etc')).status).toBe(404)
    expect((await fetchPath('/healthz', { method: 'POST', body: 'x' })).status).toBe(405)
    expect(await fetchPath('/healthz', { method: 'HEAD' })).toEqual({ status: 200, body: '' })
    expect((await fetchPath('/')).body).toContain('/metrics')
  })

  test('a connection that sends invalid HTTP gets 400 and is closed, and other clients are still served', async () => {
    await open()
    const [host = '', port = ''] = http.address.split(':')
    const received = await new Promise<string>((resolve) => {
      let text = ''
      const socket = connect({ host, port: Number(port) }, () =>
        socket.write('\u0000\u0001 nonsense\r\n\r\n'),
      )
      socket.on('data', (bytes) => (text += bytes.toString('latin1')))
      socket.on('error', () => undefined)
      socket.on('close', () => resolve(text))
    })
    expect(received).toMatch(/^HTTP\/1\.1 400/)
    expect((await fetchPath('/healthz')).status).toBe(200)
  })

  test('a health probe is answered while twenty browsers hold idle connections, which are then served too', async () => {
    await open()
    const [host, port] = http.address.split(':')
    const sockets = Array.from({ length: 20 * 6 }, () => connect(Number(port), host))
    const replies = Promise.all(sockets.map((socket) => readText(socket).catch(String)))
    await Promise.all(sockets.map((socket) => once(socket, 'connect')))
    expect(await raw()).toMatch(/^HTTP\/1\.1 200/)
    for (const socket of sockets) socket.write('GET / HTTP/1.0\r\n\r\n')
    expect((await replies).filter((reply) => !reply.startsWith('HTTP/1.1 200'))).toEqual([])
  })

  test('opening the operator port fails with EADDRINUSE if the port is in use', async () => {
    await open()
    const again = openOperatorHttp(operatorDeps({ address: http.address, name: 'n2' }))
    await expect(again).rejects.toMatchObject({ code: 'EADDRINUSE' })
  })
})

describe('requests from browsers', () => {
  test("the operator port refuses a Host header that is neither the node's own nor allowed by --allow-host", async () => {
    await open({ allowHosts: parseHostNames('probe.example.org, *.pods.example.org') })
    const own = ['127.0.0.1:7600', '10.1.2.3', '[::1]:7600', 'LOCALHOST:1', 'cache1.example.com.']
    const named = [
      'probe.example.org',
      'a.pods.example.org:80',
      'a.b.pods.example.org',
      'host.docker.internal',
    ]
    for (const host of [...own, ...named]) expect(await raw(`Host: ${host}`), host).toMatch(/^HTTP\/1\.1 200/)
    expect(await raw(), 'an old load balancer says none').toMatch(/^HTTP\/1\.1 200/)
    const foreign = [
      'evil.example',
      'example.com',
      'pods.example.org',
      '127.0.0.1.evil.example',
      'a b',
      'x/y',
    ]
    for (const host of [...foreign, 'evil.example'])
      expect(await raw(`Host: ${host}`), host).toMatch(/^HTTP\/1\.1 403[^]*--allow-host/)
    expect(refusals.map(({ code, host }) => [code, host])).toEqual(
      foreign.map((host) => ['host_refused', host.replace(' ', '?')]),
    )
  })

  test('the operator port refuses cross-site requests except links, and sends a CORS header to allowed origins', async () => {
    await open({ allowOrigins: ['http://localhost:3000'], allowHosts: parseHostNames('*') })
    const page = await raw('Host: any.example', 'Origin: http://localhost:3000')
    expect(page).toMatch(/^HTTP\/1\.1 200[^]*access-control-allow-origin: http:\/\/localhost:3000\r/i)
    const image = ['Sec-Fetch-Site: cross-site', 'Sec-Fetch-Dest: image']
    const link = ['Sec-Fetch-Site: cross-site', 'Sec-Fetch-Dest: document']
    for (const headers of [['Origin: http://localhost:3001'], ['Origin: null'], image])
      expect(await raw(...headers), headers[0]).toMatch(/^HTTP\/1\.1 403[^]*--allow-origin/)
    expect(await raw(...link)).toMatch(/^HTTP\/1\.1 200/)
    expect(refusals.map(({ code, origin }) => [code, origin])).toEqual(
      ['http://localhost:3001', 'null', 'unnamed'].map((origin) => ['origin_refused', origin]),
    )
  })

  test('--allow-host refuses invalid host names, and normalizes valid names', () => {
    for (const text of ['', '.', '*.', 'a,,b', 'http://cache1', 'a.*.b', 'a b', 'cache1:port', 'a..b'])
      expect(() => parseHostNames(text), text).toThrow(InvalidArgumentError)
    expect(parseHostNames('Cache1.example.com:7600, DB.5, [0::1]:80,*')).toEqual([
      'cache1.example.com',
      'db.5',
      '[::1]',
      '*',
    ])
  })
})

describe('/metrics', () => {
  test('/metrics shows one consistent sample, labelled with the name of the node', async () => {
    await open()
    const { status, body } = await fetchPath('/metrics')
    expect(status).toBe(200)
    for (const line of [
      'quorate_map_epoch{node="n1"} 9',
      'quorate_ready{node="n1"} 1',
      'quorate_log_syncs_total{node="n1"} 4',
      'quorate_log_busy_seconds{node="n1"} 0.25',
      'quorate_client_requests_total{kind="read",outcome="answered",node="n1"} 7',
      'quorate_client_requests_total{kind="write",outcome="NOT_LEADER",node="n1"} 2',
      'quorate_client_operations_total{kind="read",node="n1"} 70',
      'quorate_max_bytes{node="n1"} 4096',
      'quorate_near_reads_total{node="n1"} 900',
      'quorate_near_grants_total{node="n1"} 30',
      'quorate_near_recalls_total{node="n1"} 12',
      'quorate_near_holders{node="n1"} 2',
      'quorate_overloaded_total{reason="fair_share",node="n1"} 2',
      'quorate_overloaded_total{reason="eviction",node="n1"} 0',
      'quorate_share_waiting_requests{node="n1"} 3',
      'quorate_share_waits_total{token="batch",node="n1"} 40',
      'quorate_share_held_seconds_total{token="batch",node="n1"} 1.5',
      'quorate_share_refusals_total{token="batch",node="n1"} 2',
      'quorate_near_awaited_seconds_total{token="shop",node="n1"} 0.601',
      'quorate_near_delays_total{token="shop",node="n1"} 1',
      'quorate_near_wait_seconds_bucket{le="0.5",node="n1"} 3',
      'quorate_near_wait_seconds_bucket{le="1",node="n1"} 4',
      'quorate_peer_silence_seconds{peer="n2",node="n1"} 0.1',
      'quorate_shard_role{shard="meta",role="leader",node="n1"} 1',
      'quorate_shard_live{shard="1",node="n1"} 0',
      'quorate_shard_lag{shard="1",node="n1"} 1',
      'quorate_log_write_seconds_bucket{le="0.0001",node="n1"} 1',
      'quorate_log_write_seconds_bucket{le="0.0005",node="n1"} 3',
      'quorate_log_write_seconds_bucket{le="+Inf",node="n1"} 3',
      'quorate_log_write_seconds_sum{node="n1"} 0.003',
      'quorate_log_write_seconds_count{node="n1"} 3',
      'quorate_client_request_seconds_bucket{kind="read",le="0.0005",node="n1"} 6',
      'quorate_client_request_seconds_bucket{kind="read",le="0.0025",node="n1"} 6',
      'quorate_client_request_seconds_bucket{kind="read",le="0.005",node="n1"} 7',
      'quorate_client_request_seconds_count{kind="read",node="n1"} 7',
      'quorate_client_request_seconds_sum{kind="read",node="n1"} 0.006',
      'quorate_client_request_seconds_count{kind="scan",node="n1"} 0',
    ])
      expect(body.split('\n')).toContain(line)
    expect(body).not.toContain('peer="n3"')
    expect(body).toMatch(/^quorate_nodejs_eventloop_lag_seconds\{/m)
    expect(body).toMatch(/^quorate_process_cpu_seconds_total\{/m)
    expect(callCount).toBe(1)
  })

  test('/metrics drops a shard that the node no longer hosts, and shows no shard before the first sample', async () => {
    await open()
    expect((await fetchPath('/metrics')).body).toContain('quorate_shard_keys{shard="1"')
    reported = { ...measures, shards: measures.shards.slice(0, 1) }
    const { body } = await fetchPath('/metrics')
    expect(body).toContain('quorate_shard_keys{shard="meta"')
    expect(body).not.toContain('shard="1"')
    reported = null
    expect(await fetchPath('/metrics')).toMatchObject({
      status: 200,
      body: expect.not.stringContaining('quorate_shard_keys{') as string,
    })
  })

  test('docs/reference/metrics.md describes exactly the metrics that /metrics serves', async () => {
    await open()
    const { body } = await fetchPath('/metrics')
    // The metrics that the library has of a process differ between systems.
    const own = /^# TYPE (quorate_(?!process_|nodejs_)\w+) (\w+)$/gm
    const served = [...body.matchAll(own)].map(([, name = '', type = '']) => `${name} ${type}`)
    const page = readFileSync(
      path.resolve(import.meta.dirname, '../../../../docs/reference/metrics.md'),
      'utf8',
    )
    const described = metricDescriptions.map(({ name, type }) => `${name} ${type}`)
    expect(described.toSorted()).toEqual(served.toSorted())
    // `rate()` of a gauge is nonsense: it takes each fall for a new start.
    const rated = [...page.matchAll(/\brate\((\w+?)(?:_bucket)?[{[]/g)].map(([, name = '']) => name)
    expect(rated.length).toBeGreaterThan(1)
    expect(rated.filter((name) => served.includes(`${name} gauge`))).toEqual([])
  })
})
