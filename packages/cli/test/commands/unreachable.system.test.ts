// What a user sees who names a wrong address, or whose cluster is half down or down.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { quorate, until } from '../support/shell.ts'

const TIMEOUT = ['--timeout', '3s']
/** A command has to end within this time. It is far above its timeout, and the start of its process may take long on a busy machine. */
const ENDS_MS_MAX = 20_000

let cluster: DevCluster
beforeAll(async () => {
  cluster = await startDevCluster()
  await cluster.cache.set('key', 'value')
})
afterAll(async () => {
  await cluster.stop()
})

const at = (endpoints: string, ...args: string[]) => quorate(...args, '--endpoints', endpoints, ...TIMEOUT)
const all = (...args: string[]) => at(cluster.endpoints.join(','), ...args)

async function kill(names: readonly string[]): Promise<void> {
  const reports = await cluster.cache.status()
  for (const { name, status } of reports)
    if (names.includes(name)) process.kill(Number(status?.['pid']), 'SIGKILL')
}

/** Returns addresses at which this test has just stopped listening. */
async function closedPorts(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return addresses
}

test('an endpoint that is not a client port gives exit code 4 and the reason', async () => {
  const [host = '', port = ''] = (cluster.endpoints[0] ?? '').split(':')
  const wrong: readonly (readonly [string, RegExp])[] = [
    [`${host}:${Number(port) + 100}`, /unknown type of server frame/],
    [`${host}:${Number(port) + 200}`, /Unexpected server response/],
    [`${host}:1`, /ECONNREFUSED/],
    // The last text comes if the resolver takes its time.
    ['no-such-host.invalid:7400', /ENOTFOUND|EAI_AGAIN|did not answer in time/],
  ]
  const check = async ([address, reason]: (typeof wrong)[number]): Promise<void> => {
    const { code, out, err } = await at(address, 'get', 'key')
    expect([code, out], err).toEqual([4, ''])
    expect(err).toMatch(reason)
    expect(err).toMatch(/^hint: .*(?:their client addresses|--endpoints takes client ports)/m)
  }
  await Promise.all(wrong.map(check))
  // Wrong addresses do no harm beside a right one.
  expect((await at(`${host}:1,${cluster.endpoints[1]}`, 'get', 'key')).out).toBe('value\n')
})

test('the error for refused connections names each address once, and the reason once', async () => {
  const closed = await closedPorts(2)
  const [one = '', other = ''] = closed
  const ends = await Promise.all([
    at(one, 'get', 'key'),
    quorate('events', '--node', one, ...TIMEOUT),
    at(closed.join(','), 'get', 'key'),
  ])
  const [single, report, both] = ends.map(({ err }) => err.split('\n')[0])
  const begin = 'error: CANNOT_CONNECT (not-done):'
  expect(single).toBe(`${begin} no node answered at ${one}: ECONNREFUSED`)
  expect(report).toBe(`${begin} ${one}: ECONNREFUSED`)
  expect(
    [`${one}, ${other}`, `${other}, ${one}`].map(
      (list) => `${begin} no node answered at ${list}: ECONNREFUSED`,
    ),
  ).toContain(both)
})

test('without a majority, writes and linearizable reads fail in time, and a stale read still returns the value', async () => {
  await kill(['n2', 'n3'])
  // The last node goes on leading its groups until it misses its quorum. A write that it takes until then has an unknown outcome.
  await until(
    async () => {
      const { code, out } = await all('health')
      return code === 5 && !out.includes('led by') ? true : undefined
    },
    () => 'the last node still leads',
  )
  const startedAt = performance.now()
  const ends = await Promise.all([all('get', 'key'), all('set', 'key', 'new'), all('incr', 'count')])
  expect(performance.now() - startedAt).toBeLessThan(ENDS_MS_MAX)
  for (const { code, out, err } of ends) {
    // The code depends on the node met last: one that does not lead, or one that is down.
    expect([1, 4], err).toContain(code)
    expect([out, err]).toEqual(['', expect.stringContaining('(not-done)')])
  }
  expect((await all('get', 'key', '--consistency', 'stale')).out).toBe('value\n')
})

test('every command exits 4 when the cluster is down', async () => {
  await kill(['n1'])
  const commands = [['get', 'key'], ['set', 'key', 'new'], ['scan'], ['status'], ['health']]
  const ends = await Promise.all(commands.map((command) => all(...command)))
  expect(ends.map(({ code }) => code)).toEqual([4, 4, 4, 4, 4])
})
