// Redis clients come in where `quorate serve` speaks TLS and asks for tokens, and only as far as their token lets them.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as dial } from 'node:tls'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { type Cache, connect } from '@quorate/client'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { freePorts } from '../../src/real/processes/free-ports.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-access-'))
const inside = (name: string): string => path.join(directory, name)
const authority = await createAuthority({ name: 'test', days: 2 })
const [redisPort = 0] = await freePorts(1)
const flags = {
  data: inside('n1'),
  redis: `127.0.0.1:${redisPort}`,
  'tls-cert': inside('n1.pem'),
  'tls-key': inside('n1-key.pem'),
  'tls-ca': inside('ca.pem'),
  tokens: true,
} as const
const cluster = await QuorateCluster.open({ nodes: 1, shards: 2, directory: inside('lab'), flags })
let admin: Cache

interface Opening {
  readonly password?: string
  /** Null: without TLS. */
  readonly ca?: string | null
}

const redis = ({ password, ca = authority.cert }: Opening): Redis =>
  new Redis({
    host: '127.0.0.1',
    port: redisPort,
    retryStrategy: () => null,
    enableReadyCheck: false,
    ...(ca !== null && { tls: { ca } }),
    ...(password !== undefined && { password }),
  }).on('error', () => undefined)
const failureOf = (answer: Promise<unknown>): Promise<string> =>
  answer.then(
    (value) => `answered: ${JSON.stringify(value)}`,
    (error: Error) => error.message,
  )

beforeAll(async () => {
  const uris = ['quorate:node:n1']
  const own = await createCertificate(authority, { name: 'n1', hosts: ['127.0.0.1'], uris, days: 1 })
  writeFileSync(inside('ca.pem'), authority.cert)
  writeFileSync(inside('n1.pem'), own.cert)
  writeFileSync(inside('n1-key.pem'), own.key)
  cluster.machine('n1').start()
  const open = async (): Promise<Cache> => {
    const token = readFileSync(inside('n1/admin-token'), 'utf8').trim()
    return connect(cluster.endpoints, { tls: { ca: authority.cert }, token, timeout: 20_000 })
  }
  admin = await vi.waitFor(open, { timeout: 60_000 })
})
afterAll(async () => {
  await admin.close()
  await cluster.stop()
  rmSync(directory, { recursive: true, force: true })
})

it("a Redis client uses a token as its password, for that token's keys", async () => {
  const token = await admin.admin.createToken('web', { rights: ['read', 'write'], prefixes: ['web:'] })
  const client = redis({ password: token })
  expect(await client.set('web:1', 'one')).toBe('OK')
  expect(await client.get('web:1')).toBe('one')
  expect(await failureOf(client.get('other'))).toMatch(/^NOPERM/)
  expect(await failureOf(client.set('other', 1))).toMatch(/^NOPERM/)
  client.disconnect()
})

it('a token for a prefix lists its own keys, and gets no count of a whole database', async () => {
  const token = await admin.admin.createToken('shop', { rights: ['read', 'write'], prefixes: ['shop:'] })
  const client = redis({ password: token })
  await client.select(3)
  await client.set('shop:1', 'one')
  expect(await client.keys('shop:*')).toEqual(['shop:1'])
  for (const [name, ...args] of [['dbsize'], ['keys', '*'], ['flushdb']] as const)
    expect(await failureOf(client.call(name, ...args))).toMatch(/^NOPERM/)
  expect(await client.info('keyspace')).toMatch(/^# Keyspace\r\n(?!.*db3)/s)
  client.disconnect()
})

it('a read-only token for a prefix can sort, and its patterns reach only its own keys', async () => {
  const owner = redis({ password: await admin.admin.createToken('owner', { rights: ['read', 'write'] }) })
  const reader = redis({
    password: await admin.admin.createToken('reader', { rights: ['read'], prefixes: ['own:'] }),
  })
  await owner.mset('own:1', 'mine', 'other:1', 'secret')
  await owner.rpush('own:short', 1)
  // Sorting this list takes a large program, which checks rights in its own way.
  const elements = Array.from({ length: 60_000 }, () => 1)
  for (let half = 0; half < 2; half += 1) await owner.rpush('own:long', ...elements)
  for (const [command, list] of [
    ['sort', 'own:short'],
    ['sort_ro', 'own:long'],
  ] as const) {
    expect(await reader.call(command, list, 'LIMIT', 0, 1, 'GET', 'own:*')).toEqual(['mine'])
    expect(await failureOf(reader.call(command, list, 'LIMIT', 0, 1, 'GET', 'other:*'))).toMatch(/^NOPERM/)
  }
  expect(await failureOf(reader.call('sort', 'own:short', 'STORE', 'own:to'))).toMatch(/^NOPERM/)
  for (const client of [owner, reader]) client.disconnect()
})

it('a Redis client without a token gets NOAUTH, and with a wrong token gets WRONGPASS', async () => {
  const keeper = await admin.admin.createToken('keeper', { rights: ['read'] })
  for (const [password, refusal] of [
    [undefined, 'NOAUTH'],
    ['wrong', 'WRONGPASS'],
  ] as const) {
    // ioredis ends a connection whose first command is refused, and reports why in an event.
    const client = redis({ ...(password !== undefined && { password }) })
    const [error] = (await once(client, 'error')) as [Error]
    expect(error.message).toMatch(new RegExp(`^${refusal} `))
    client.disconnect()
  }
  const known = redis({ password: keeper })
  expect(await failureOf(known.call('auth', 'wrong'))).toMatch(/^WRONGPASS/)
  expect(await known.get('web:1')).toBe('one')
  known.disconnect()
})

it('a Redis client cannot send long commands before it authenticates', async () => {
  const socket = dial({ host: '127.0.0.1', port: redisPort, ca: authority.cert })
  socket.write('*2\r\n$3\r\nget\r\n$1\r\na\r\n*3\r\n$3\r\nset\r\n$1\r\na\r\n$100000\r\n')
  const answers = await text(socket)
  expect(answers.split('\r\n')).toEqual([
    '-NOAUTH Authentication required.',
    '-ERR Protocol error: unauthenticated bulk length',
    '',
  ])
})

it('a Redis client cannot connect without TLS, or if it trusts another CA', async () => {
  const untrustedAuthority = await createAuthority({ name: 'test', days: 1 })
  for (const ca of [untrustedAuthority.cert, null]) {
    const client = redis({ ca })
    expect(await failureOf(client.ping())).not.toMatch(/^answered/)
    client.disconnect()
  }
})
