// The port for Redis clients admits the same clients as the other ports of its node.
import { createAuthority, createCertificate } from '@quorate/certificates'
import { connect } from '@quorate/client'
import { createNode, type NodeEvent, type NodeOptions, type QuorateNode } from '@quorate/node'
import { tagStatePrefix, VACANT } from '@quorate/protocol'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect as dial, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as dialSecure } from 'node:tls'
import { afterEach, expect, test, vi } from 'vitest'
import { claimPeriod } from '../../../cli/src/lock/claim-period.ts'
import { metricDefinitions } from '../../src/metrics/node-metrics.ts'
import { openRedisPort, type RedisPortDeps } from '../../src/redis-port/redis-port.ts'
import { freePort } from '../../../cli/test/support/shell.ts'

const QUIT_REPLY = '+OK\r\n'

const ends: (() => unknown)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end()
})

interface Opened {
  readonly port: number
  readonly node: QuorateNode
  readonly events: NodeEvent[]
}

async function open(
  options: Partial<NodeOptions>,
  { isCluster = false, ...flags }: RedisPortDeps['flags'] & Pick<RedisPortDeps, 'isCluster'>,
  addressOf: (node: QuorateNode) => string = ({ clientAddress }) => clientAddress,
): Promise<Opened> {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-redis-port-'))
  ends.push(() => rmSync(root, { recursive: true }))
  const node = createNode({ name: 'n1', dataDirectory: path.join(root, 'n1'), shards: 1, ...options })
  ends.push(() => node.stop())
  await node.start()
  const events: NodeEvent[] = []
  const redisServer = await openRedisPort({
    address: `127.0.0.1:${await freePort()}`,
    isCluster,
    flags,
    node: {
      clientAddress: addressOf(node),
      credentials: node.credentials,
      addPort: (port, usage) => node.addPort(port, usage),
      admits: (token) => node.admits(token),
      limitExceeded: (where, error) => node.limitExceeded(where, error),
      meters: node.meters,
      measures: () => node.measures(),
      openMessages: (token, listener) => node.openMessages(token, listener),
      hotKeyCounts: () => node.hotKeyCounts(),
      portLink: () => node.portLink(),
      watchRedisSettings: (listener) => node.watchRedisSettings(listener),
      openShare: (address, resume) => node.openShare(address, resume),
    },
    log: (event) => void events.push(event),
  })
  ends.push(() => redisServer.close())
  return { port: Number(redisServer.address.split(':').at(-1)), node, events }
}

/**
 * Sends inline commands, and returns their replies. It ends with QUIT instead of closing its side, because the port drops the commands
 * of a client that leaves while they wait for the new cluster's first election (docs/correctness.md, rule 53).
 */
async function sendCommands(socket: Socket, ...lines: readonly string[]): Promise<string> {
  socket.write(`${lines.join('\r\n')}\r\nQUIT\r\n`)
  const replies = await text(socket)
  expect(replies.slice(-QUIT_REPLY.length)).toBe(QUIT_REPLY)
  return replies.slice(0, -QUIT_REPLY.length)
}

const authority = await createAuthority({ name: 'test', days: 2 })
const uris = ['quorate:node:n1']
const files = await createCertificate(authority, { name: 'n1', hosts: ['127.0.0.1'], uris, days: 1 })

test("a node's status and metrics count the connections of each port", async () => {
  const { port, node } = await open({}, {})
  const socket = dial(port, '127.0.0.1')
  ends.push(() => void socket.destroy())
  const redis = { port: 'redis', connections: 1, hosts: [{ host: '127.0.0.1', connections: 1 }] }
  await expect.poll(() => node.status().ports).toMatchObject([{ port: 'peer' }, { port: 'client' }, redis])
  const metric = metricDefinitions.find(({ name }) => name === 'quorate_port_connections')
  const measures = node.measures()
  expect(measures && metric?.read(measures)).toContainEqual({
    labels: { port: 'redis' },
    value: 1,
  })
})

test('with optional TLS, the Redis port serves both TLS clients and plain clients', async () => {
  const tls = { ...files, ca: authority.cert, optional: true }
  const flags = { tlsCert: files.cert, tlsKey: files.key, tlsCa: authority.cert, tlsOptional: true }
  const { port, events } = await open({ tls }, flags)
  const host = '127.0.0.1'
  expect(await sendCommands(dial({ port, host }), 'SET a plain')).toBe('+OK\r\n')
  expect(await sendCommands(dialSecure({ port, host, ca: authority.cert }), 'GET a')).toBe('$5\r\nplain\r\n')
  const malformed = dial({ port, host }).end('\u0016 is how TLS begins, and this is none\r\nPING\r\n')
  expect(await text(malformed).catch(String)).not.toContain('PONG')
  await expect.poll(() => events.map(({ code }) => code)).toContain('handshake_refused')
})

test('the Redis port reaches its own node in process, without a socket', async () => {
  const { port } = await open({}, {})
  const host = '127.0.0.1'
  await sendCommands(dial({ port, host }), 'SET a 1')
  const write = vi.spyOn(Socket.prototype, 'write')
  ends.push(() => write.mockRestore())
  expect(await sendCommands(dial({ port, host }), 'GET a')).toBe('$1\r\n1\r\n')
  const written = write.mock.calls.map(([bytes]) => Buffer.from(bytes).toString()).join('')
  expect(written).toBe(`GET a\r\nQUIT\r\n$1\r\n1\r\n${QUIT_REPLY}`)
})

test('CLUSTER SLOTS returns the advertised Redis address, or else the address that the client connected to', async () => {
  const redisAdvertise = [{ name: 'n1', address: 'cache.example.com:6379' }]
  const own = await open({}, { isCluster: true })
  expect(await sendCommands(dial(own.port, '127.0.0.1'), 'CLUSTER SLOTS')).toContain(
    `127.0.0.1\r\n:${own.port}\r\n`,
  )
  const mapped = await open({}, { isCluster: true, redisAdvertise })
  expect(await sendCommands(dial(mapped.port, '127.0.0.1'), 'CLUSTER SLOTS')).toContain(
    'cache.example.com\r\n:6379\r\n',
  )
})

test('SENTINEL returns the plain port, although the address of the cluster port is advertised', async () => {
  const redisAdvertise = [{ name: 'n1', address: 'cache.example.com:6379' }]
  const { port } = await open({}, { redisCluster: '127.0.0.1:1', redisSentinel: ['cache'], redisAdvertise })
  expect(await sendCommands(dial(port, '127.0.0.1'), 'SENTINEL get-master-addr-by-name cache')).toContain(
    `127.0.0.1\r\n$${String(port).length}\r\n${port}\r\n`,
  )
})

test('the Redis port accepts a token without TLS, even if the node advertises a non-loopback address', async () => {
  const secret = 'secret-of-the-administrator'
  // 0.0.0.0 is no loopback address, so the node counts as reachable by other machines.
  const { port, node } = await open({ tokens: { admin: secret } }, {}, ({ clientAddress }) =>
    clientAddress.replace('127.0.0.1', '0.0.0.0'),
  )
  const admin = await connect(node.clientAddress, { token: secret })
  const token = await admin.admin.createToken('web', { rights: ['read', 'write'] })
  await admin.close()
  const host = '127.0.0.1'
  expect(await sendCommands(dial({ port, host }), `AUTH ${token}`, 'SET a 1', 'GET a')).toBe(
    '+OK\r\n+OK\r\n$1\r\n1\r\n',
  )
  for (const wrong of ['wrong', 'wört'])
    expect(await sendCommands(dial({ port, host }), `AUTH ${wrong}`, 'GET a')).toMatch(
      /^-WRONGPASS .*\r\n-NOAUTH /,
    )
})

test('each unsupported Redis command or subcommand is logged once, by name only', async () => {
  const { port, events } = await open({}, {})
  const socket = dial({ port, host: '127.0.0.1' })
  const answers = await sendCommands(
    socket,
    'GEOADD user name secret',
    'GEOADD user name other',
    'CLIENT NOSUCH secret',
    'OBJECT FREQ a',
    'FUNCTION LOAD secret',
    'SENTINEL masters',
    // Client libraries expect this one to fail.
    'CLIENT MAINT_NOTIFICATIONS ON',
    // These commands exist and refuse their arguments.
    'GET',
    'EVAL "while true" 0',
    'INCRBY a secret',
  )
  expect(answers.match(/^-ERR /gm)).toHaveLength(10)
  expect(events).toEqual(
    ['geoadd', 'client nosuch', 'object freq', 'function load', 'sentinel masters'].map((command) => ({
      code: 'redis_command_missing',
      command,
    })),
  )
})

test('the placeholder of a WATCH does not make `quorate lock --once` skip its job', async () => {
  const { node } = await open({}, {})
  const cache = await connect(node.clientAddress)
  ends.push(() => cache.close())
  await cache.set('report:once', VACANT)
  expect(
    await claimPeriod(cache, {}, { name: 'report', periodMs: 3_600_000, wallMs: Date.now() }),
  ).not.toBeNull()
})

test('FLUSHALL does not let `quorate lock --once` repeat a job within its period', async () => {
  const { port, node } = await open({}, { isCluster: true })
  const cache = await connect(node.clientAddress)
  ends.push(() => cache.close())
  const claim = () => claimPeriod(cache, {}, { name: 'report', periodMs: 3_600_000, wallMs: Date.now() })
  await claim()
  await cache.set('shown:once', { startedAt: 1 })
  expect(await sendCommands(dial(port, '127.0.0.1'), 'FLUSHALL', 'EXISTS shown:once')).toBe('+OK\r\n:0\r\n')
  expect(await claim()).toBeFalsy()
})

test('a copy of a tagged entry keeps its tags, KEYS hides tag state, and FLUSHALL deletes both in any scope', async () => {
  const { port, node } = await open({}, { isCluster: true })
  const cache = await connect(node.clientAddress, { timeout: 30_000 })
  ends.push(() => cache.close())
  const send = (line: string): Promise<string> => sendCommands(dial({ port, host: '127.0.0.1' }), line)
  const shop = cache.keyspace('shop:', { tagScope: 'shop:' })
  await shop.set('a', 'old', { tags: ['news'] })
  expect(await send('KEYS *')).toBe('*1\r\n$6\r\nshop:a\r\n')

  await cache.set('{a}1', 'old', { tags: ['news'] })
  expect(await send('COPY {a}1 {a}2')).toBe(':1\r\n')
  expect(await cache.get('{a}2')).toBe('old')
  await cache.invalidate('news')
  expect(await cache.get('{a}2')).toBeUndefined()

  await send('FLUSHALL')
  const keys = ['shop:a', '{a}1', `${tagStatePrefix('shop:')}tag/news`]
  expect([...(await cache.delMany(keys)).values()]).toEqual([false, false, false])
})

test('a command that fails at a limit is counted under the name of the limit, which is logged once a minute', async () => {
  const logged: NodeEvent[] = []
  const { port, node } = await open({ log: (event) => void logged.push(event) }, {})
  const longValue = `EVAL "return redis.call('set', 'a', string.rep('x', 16777217))" 0`
  const answers = await sendCommands(
    dial({ port, host: '127.0.0.1' }),
    'SADD set one',
    longValue,
    longValue,
    'MULTI',
    'SRANDMEMBER set -4000000',
    'EXEC',
    `EVAL "return redis.call('hset', 'job', 'data', string.rep('x', 9000000))" 0`,
    `EVAL "return redis.call('hset', 'job', 'data', string.rep('x', 1048576))" 0`,
    `EVAL "return redis.error_reply('ERR (limit: invented)')" 0`,
  )
  const counts = { value_bytes: 2, command_work: 1, member_bytes: 1 }
  expect(answers).toContain('must not exceed 16777216 bytes')
  expect(node.status().exceededLimits).toMatchObject(
    Object.entries(counts).map(([limit, count]) => ({ limit, count, database: 16 })),
  )
  expect(node.measures()?.exceededLimits).toMatchObject({ ...counts, pages: 0 })
  expect(logged.filter(({ code }) => code === 'redis_limit_exceeded')).toMatchObject([
    { limit: 'value_bytes', command: 'eval', error: expect.stringContaining('a script has failed') },
    { limit: 'command_work', command: 'exec', error: expect.stringContaining('fewer members') },
    { limit: 'member_bytes', command: 'eval' },
  ])
})
