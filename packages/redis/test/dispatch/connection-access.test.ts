// What the port writes to the log of a real node, and which commands a token with `write` alone can use (docs/operations/security.md).
import type { Grant } from '@quorate/client'
import { expect, it } from 'vitest'
import type { NodeEvent } from '../../../node/src/index.ts'
import { startNodes } from '../support/node-ports.ts'

const events: NodeEvent[] = []
const { cluster, open } = await startNodes(['n1'], 1, {
  tokens: { admin: 'first' },
  log: (event) => void events.push(event),
})
const node = cluster.machine('n1').node ?? expect.unreachable()

async function openAs(name: string, grant: Grant, database = 0) {
  const { admin } = (await open({ token: 'first' })).cache
  const token = await cluster.wait(admin.createToken(name, grant))
  const port = await open({
    token,
    database,
    access: node.portLink(),
    exceeded: node.limitExceeded.bind(node),
  })
  Object.assign(port.client, { address: 'app:1' })
  await port.ask(`AUTH ${token}`)
  events.length = 0
  return port
}

it("the audit log has the Redis client's address for each refused command, and no key", async () => {
  const { ask } = await openAs('web', { rights: ['read', 'write'], prefixes: ['web:'] })
  const rights = {
    'get hidden': 'read',
    'set "hidden right to read" 1': 'write',
    'hget hidden field': 'read',
    'keys hidden*': 'read',
    'blpop hidden 1': 'read',
    'subscribe hidden': 'read',
    'publish hidden 1': 'write',
    [`eval "redis.pcall('get', 'hidden')" 0`]: 'read',
  }
  for (const line of [...Object.keys(rights), 'get web:1', `eval "return {err = 'NOPERM mine'}" 0`])
    await ask(line)
  const common = { code: 'right_refused', by: 'web', from: 'app:1', port: 'redis' }
  expect(events.filter(({ port }) => port === 'redis')).toEqual(
    Object.entries(rights).map(([line, right]) => ({ ...common, right, command: line.split(' ')[0] })),
  )
  expect(JSON.stringify(events)).not.toContain('hidden')
})

it("a script's error text stays out of the log, and Quorate's own text does not", async () => {
  const { ask } = await openAs('scripts', { rights: ['read', 'write'] })
  const replies = await ask(
    `EVAL "error('hidden ' .. redis.pcall('setrange', 'a', 20000000, 'x').err)" 1 a`,
    `EVAL "return {err = 'ERR (limit: keys) hidden'}" 0`,
    'MULTI',
    `EVAL "error('hidden (limit: pages)')" 1 a`,
    'EXEC',
    'SADD set one',
    'SRANDMEMBER set -4000000',
  )
  expect(replies.filter((reply) => reply.includes('hidden'))).toHaveLength(3)
  expect(events.filter(({ code }) => code === 'redis_limit_exceeded')).toMatchObject([
    ...['value_bytes', 'keys', 'pages'].map((limit) => ({ limit })),
    { error: expect.stringContaining('fewer members') },
  ])
  expect(JSON.stringify(events)).not.toContain('hidden')
})

it.each([0, 16])(
  'in database %i, `write` alone allows only commands that read no value',
  async (database) => {
    const { ask } = await openAs(`writer${database}`, { rights: ['write'] }, database)
    const allowed = [
      'SET a 1 EX 9',
      'SET a 1 NX',
      'MSET a 1 {a}b 2',
      'EXPIRE a 9',
      'DEL b',
      'DEL {a}b {a}c',
      'PUBLISH c 1',
      'INCR a',
      'DECRBY n 2',
      'SET s 9007199254740993',
    ]
    const refused = [
      'LPUSH l 1',
      'HSET h a 1',
      'XADD x * a 1',
      'APPEND a 1',
      'PERSIST a',
      'SET a 1 KEEPTTL',
      'INCRBY s 0',
    ]
    for (const line of allowed) expect(String(await ask(line)), line).not.toMatch(/^-/)
    for (const line of refused) expect(String(await ask(line)), line).toMatch(/^-NOPERM/)
    expect((await ask('MULTI', 'INCR a', 'EXEC')).at(-1)).toMatch(/:3\b/)
  },
)

it.each([3, 16])(
  'in database %i, a refusal shows the key or prefix as the client sent it',
  async (database) => {
    const { ask } = await openAs(
      `bank${database}`,
      { rights: ['read', 'write'], prefixes: ['own:'] },
      database,
    )
    const commands = ['GET', 'INCR', 'DEL', 'MGET', 'HGETALL', 'WATCH'].map((name) => `${name} bank:other`)
    const script = `EVAL "return redis.call('get', KEYS[1])" 1 bank:other`
    for (const line of [...commands, 'SET bank:other 1', 'BLPOP bank:other 1', 'KEYS bank:other*', script])
      expect(String(await ask(line)), line).toMatch(/NOPERM [^"]* "bank:other"/)
  },
)
