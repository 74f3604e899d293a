// The page as a browser meets it, on real sockets: at a node, and at `quorate dev`, which takes orders.
import type { ClusterOverview } from '@quorate/dashboard'
import { listNodes } from '@quorate/inspection'
import type { NodeStatus } from '@quorate/node'
import { type HistoryReader, QuorateError } from '@quorate/protocol'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { openDevDashboard } from '../../../cli/src/dev/dashboard-server.ts'
import type { HttpPort } from '../../src/http/http-port.ts'
import { openOperatorHttp } from '../../src/operator-port/operator-http.ts'
import { FakeCache } from '../../../cli/test/support/fake-cache.ts'
import {
  answered,
  nodeStatus,
  shardMap,
  shardStatus,
  unanswered,
} from '../../../inspection/test/support/reports.ts'
import { historyOf } from '../support/histories.ts'
import { operatorDeps, quietNode } from '../support/operator-deps.ts'

let port: HttpPort
let cache: FakeCache & HistoryReader
let tokens: (string | null)[]
const html = { accept: 'text/html,application/xhtml+xml' }
const names = ['n1', 'n2', 'n3']

beforeEach(() => {
  tokens = []
  const silent = new QuorateError('TIMEOUT', 'not-done', 'the node did not answer in time')
  cache = Object.assign(new FakeCache(), { readHistory: () => Promise.reject(silent) })
  cache.map = shardMap([names], names)
  cache.reports = names.map((name) =>
    answered(
      nodeStatus(
        name,
        [0, 1].map((group) => shardStatus(group, name === 'n1' ? 'leader' : 'follower')),
      ),
    ),
  )
})
afterEach(async () => port.close())

const fetchPath = (path: string, init: RequestInit = {}) => fetch(`http://${port.address}${path}`, init)
const fetchOverview = async (init: RequestInit = {}) =>
  (await (await fetchPath('/page/picture', init)).json()) as ClusterOverview

describe('the dashboard of a node', () => {
  beforeEach(async () => {
    port = await openOperatorHttp(
      operatorDeps({
        node: { ...quietNode, admits: (token) => token?.startsWith('good') === true },
        connect: async (token) => {
          tokens.push(token)
          return cache
        },
      }),
    )
  })

  test('/ serves the dashboard only to browsers, with no inline script and no external resource', async () => {
    const page = await fetchPath('/', { headers: html })
    expect(page.headers.get('content-type')).toBe('text/html; charset=utf-8')
    const policy = page.headers.get('content-security-policy')
    expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self';")
    expect(policy).toContain("frame-ancestors 'none'")
    // A port for operators has few connections, and a browser keeps those that it may.
    expect(page.headers.get('connection')).toBe('close')
    const text = await page.text()
    expect(text).not.toMatch(/<script(?! type="module" src="page\/page\.js"><)|\son\w+=|https?:/)
    expect(text).not.toContain('quorate-orders')
    // A proxy may serve the page under a path of its own.
    expect(text.match(/(?<=(?:href|src)=")[^/]*/g)).toEqual(['page', 'page', 'page'])
    expect(await (await fetchPath('/')).text()).toMatch(/^\/healthz\n\/readyz\n/)
  })

  test("the dashboard's own origin may load its script, and other origins get 403", async () => {
    const statusFor = async (origin: string) =>
      (await fetchPath('/page/page.js', { headers: { origin } })).status
    expect(await statusFor(`http://${port.address}`)).toBe(200)
    expect(await statusFor(`https://${port.address}`)).toBe(200)
    expect(await statusFor('http://127.0.0.1:1')).toBe(403)
    expect(await statusFor('null')).toBe(403)
  })

  test('all files of the dashboard together are smaller than 100 KiB', async () => {
    const sizes = await Promise.all(
      ['/', '/page/page.js', '/page/charts.js', '/page/page.css', '/page/icon.svg'].map(async (path) => {
        const response = await fetchPath(path, { headers: html })
        expect(response.status, path).toBe(200)
        return Number(response.headers.get('content-length'))
      }),
    )
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(100 * 1024)
    for (const path of ['/page/', '/page/index.html', '/page/../LICENSES', '/page/%2e%2e/cli.js', '/page.js'])
      expect((await fetchPath(path, { headers: html })).status, path).toBe(404)
  })

  test('viewing the cluster needs a token, and the dashboard uses the token of each viewer', async () => {
    expect((await fetchPath('/', { headers: html })).status).toBe(200)
    expect((await fetchPath('/page/picture')).status).toBe(401)
    expect((await fetchPath('/page/picture', { headers: { authorization: 'Bearer bad' } })).status).toBe(401)
    expect(tokens).toEqual([])
    const { nodes, findings, shards, servedShards } = await fetchOverview({
      headers: { authorization: 'Bearer good' },
    })
    // The meta group is no shard.
    expect([shards, servedShards]).toEqual([1, 1])
    expect(nodes.map(({ name, state, leads }) => [name, state, leads])).toEqual([
      ['n1', 'serving', 1],
      ['n2', 'serving', 0],
      ['n3', 'serving', 0],
    ])
    expect(findings.filter(({ level }) => level === 'wrong')).toEqual([])
    expect(tokens).toEqual(['good'])
  })

  test('requests within one second share one status query, and too many different tokens at once get 503', async () => {
    // On a busy machine the requests take longer than that second.
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    const status = vi.spyOn(cache, 'status')
    const headers = { authorization: 'Bearer good' }
    await Promise.all(Array.from({ length: 20 }, () => fetchOverview({ headers })))
    await fetchOverview({ headers })
    expect(status).toHaveBeenCalledTimes(1)
    const answers = await Promise.all(
      Array.from({ length: 9 }, (_, index) =>
        fetchPath('/page/picture', { headers: { authorization: `Bearer good${index}` } }),
      ),
    )
    expect(answers.filter((answer) => answer.status === 200)).toHaveLength(7)
    expect(answers.filter((answer) => answer.status === 503)).toHaveLength(2)
  })

  test('the routes that show keys or clients need a token', async () => {
    for (const path of ['/page/entries', '/page/entry?id=61', '/page/clients'])
      expect((await fetchPath(path)).status, path).toBe(401)
  })

  test('a key request in the body of a POST needs the token, and has a limit', async () => {
    const post = async (body: string, headers = {}) =>
      (await fetchPath('/page/entry', { method: 'POST', body, headers })).status
    const headers = { authorization: 'Bearer good' }
    expect(await post('id=61')).toBe(401)
    expect(await post('id=no', headers)).toBe(400)
    expect(await post('id='.padEnd(262_145, '6'), headers)).toBe(413)
  })

  test('/page/events returns the events of the node in an array, and needs a token', async () => {
    const headers = { authorization: 'Bearer good' }
    const report = await fetchPath('/page/events?level=info', { headers })
    expect(await report.json()).toMatchObject([{ node: 'n1', events: [] }])
    expect(report.headers.get('connection')).toBe('close')
    const refusal = await fetchPath('/page/events')
    expect([refusal.status, refusal.headers.get('connection')]).toEqual([401, 'close'])
  })

  test('the dashboard of a node refuses a request to kill a node', async () => {
    const headers = { authorization: 'Bearer good' }
    expect((await fetchPath('/page/kill?node=n1', { method: 'POST', headers })).status).toBe(405)
  })
})

describe('the dashboard of quorate dev', () => {
  let orders: string[]
  let stopped: string[]
  const kills = [{ level: 'warn', time: '2026-12-22T12:00:00.000Z', node: 'n2', code: 'killed_from_page' }]
  beforeEach(async () => {
    orders = []
    stopped = []
    port = await openDevDashboard({
      address: '127.0.0.1:0',
      allowHosts: [],
      token: null,
      nodes: {
        processStates: () =>
          names.map((name) => ({ name, order: stopped.includes(name) ? 'start' : 'kill' })),
        kills,
        kill: async (name) => (orders.push(`kill ${name}`), null),
        start: (name) => (orders.push(`start ${name}`), name === 'n1' ? 'n1 is already running' : null),
      },
      reports: {
        query: async (path) => {
          if (stopped.length === names.length) throw new Error('no node is reachable')
          return [{ node: 'n1', events: [path] }]
        },
        admits: async () => false,
      },
      connect: async () => cache,
    })
  })

  const secretOf = async (): Promise<string> =>
    /name="quorate-orders" content="([\w-]+)"/.exec(await (await fetchPath('/')).text())?.[1] ?? 'none'
  const order = (path: string, headers: Record<string, string>) =>
    fetchPath(path, { method: 'POST', headers })

  test('dev accepts kill and start requests only with the secret and the origin of its own dashboard', async () => {
    const secret = { 'x-quorate-orders': await secretOf() }
    const own = { ...secret, origin: `http://${port.address}` }
    for (const headers of [
      {},
      { 'x-quorate-orders': 'guess' },
      { ...secret, origin: 'http://evil.example' },
      { ...secret, origin: 'http://127.0.0.1:1' },
      { ...secret, origin: 'null' },
    ])
      expect((await order('/page/kill?node=n2', headers)).status, JSON.stringify(headers)).toBe(403)
    expect(orders).toEqual([])
    expect((await order('/page/kill?node=n2', own)).status).toBe(200)
    expect((await fetchPath('/page/kill?node=n2', { headers: own })).status).toBe(404)
    const refused = await order('/page/start?node=n1', own)
    expect([refused.status, await refused.text()]).toEqual([409, 'n1 is already running\n'])
    expect((await order('/page/drop', own)).status).toBe(409)
    expect(orders).toEqual(['kill n2', 'start n1'])
  })

  test('the demo load writes and reads while the dashboard is open, and counts its failures', async () => {
    const headers = { 'x-quorate-orders': await secretOf() }
    await fetchOverview()
    await order('/page/load?on=true', headers)
    await vi.waitFor(async () => expect((await fetchOverview()).demo?.load.done).toBeGreaterThan(7))
    expect((await fetchOverview()).demo?.load).toMatchObject({ isOn: true, failed: 0 })
    cache.failure = new Error('gone')
    await vi.waitFor(async () => expect((await fetchOverview()).demo?.load.failed).toBeGreaterThan(0))
    await order('/page/load?on=false', headers)
    expect((await fetchOverview()).demo?.load.isOn).toBe(false)
    cache.failure = null
    await order('/page/load?on=true', headers)
    expect((await fetchOverview()).demo?.load).toMatchObject({ isOn: true, failed: 0 })
  })

  test('dev starts querying the nodes while the browser is still loading the dashboard', async () => {
    const status = vi.spyOn(cache, 'status')
    await fetchPath('/', { headers: html })
    await vi.waitFor(() => expect(status).toHaveBeenCalledTimes(1))
  })

  test('dev lists the events of all nodes and its own kills, even when all nodes are stopped', async () => {
    const events = async (): Promise<unknown> => (await fetchPath('/page/events?since=x')).json()
    expect(await events()).toEqual([
      { node: 'n1', events: ['/events?since=x'] },
      { node: 'dev', events: kills },
    ])
    stopped = names
    expect(await events()).toEqual([{ node: 'dev', events: kills }])
  })

  test('dev reports a node that it has stopped as stopped, instead of as not responding', async () => {
    cache.reports = [...cache.reports.slice(0, 2), unanswered('n3')]
    // The last look has still seen n2.
    stopped = ['n2', 'n3']
    const { nodes, findings } = await fetchOverview()
    expect(nodes.map(({ state }) => state)).toEqual(['serving', 'stopped', 'stopped'])
    expect(findings[0]).toMatchObject({ what: 'n2, n3 are stopped', do: 'press Start on n2 or n3' })
    expect(findings.map(({ what }) => what)).not.toContain('n3 is not responding')
  })

  test('dev drops all findings about a stopped node, and keeps the findings about other nodes', async () => {
    cache.reports = names.map((name) =>
      answered({
        ...nodeStatus(
          name,
          [0, 1].map((group) => shardStatus(group, name === 'n1' ? 'leader' : 'follower')),
        ),
        lowOnSpace: true,
      }),
    )
    stopped = ['n2']
    const { findings } = await fetchOverview()
    expect(
      findings.filter(({ what }) => what.startsWith('the disk')).map(({ node, what }) => [node, what]),
    ).toEqual([
      ['n1', 'the disk of n1 is full'],
      ['n3', 'the disk of n3 is full'],
    ])
  })

  test('dev lists its nodes even when no node answers', async () => {
    cache.failure = new Error('nobody is there')
    const { nodes, findings, demo } = await fetchOverview()
    expect(nodes.map(({ name, state }) => [name, state])).toEqual(names.map((name) => [name, 'unreachable']))
    expect(findings).toMatchObject([{ what: 'no node is reachable', means: 'nobody is there' }])
    expect(demo?.processes).toHaveLength(3)
  })

  test('dev keeps the history of a node that it kills, so that the charts still show the time before', async () => {
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    cache.readHistory = async (address) => {
      const { id, dirId, boot } = listNodes(cache.reports).find(
        ({ clientAddress }) => clientAddress === address,
      ) as NodeStatus
      return historyOf(id, [id === 'n1' ? { slots: 16_384, reads: 7 } : {}], { dirId, boot }).history
    }
    await fetchOverview()
    await order('/page/kill?node=n1', { 'x-quorate-orders': await secretOf() })
    cache.reports = [unanswered('n1'), ...cache.reports.slice(1)]
    vi.advanceTimersByTime(2000)
    expect((await fetchOverview()).history.cache.reads).toEqual([7])
  })

  test('the dashboard reports an unreadable cluster plan only after an election has had time to finish', async () => {
    vi.useFakeTimers({ toFake: ['performance'] })
    await fetchOverview()
    cache.admin.failure = new QuorateError('NO_LEADER', 'not-done', 'no leader')
    vi.advanceTimersByTime(2000)
    const soon = (await fetchOverview()).findings
    vi.advanceTimersByTime(20_000)
    const late = (await fetchOverview()).findings
    vi.useRealTimers()
    const plan = 'cannot read the cluster plan'
    expect([soon, late].map((findings) => findings.some(({ what }) => what === plan))).toEqual([false, true])
  })

  test('the first finding of the dashboard is the node that does not respond', async () => {
    cache.reports = [...cache.reports.slice(0, 2), unanswered('n3')]
    const { nodes, findings } = await fetchOverview()
    expect(nodes[2]).toMatchObject({ name: 'n3', state: 'unreachable', readsPerSecond: null })
    expect(findings[0]).toMatchObject({ level: 'wrong', what: 'n3 is not responding' })
  })
})
