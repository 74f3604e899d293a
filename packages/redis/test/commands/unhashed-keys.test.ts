// V8 hashes a string of 16,384 characters or more only by its length, so no map of a node, its port or a client may get one as a key.
import { expect, it, onTestFinished, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 120_000 })

const long = (name: string): string => `{a}${name.padStart(16_381, 'k')}`
const [A, B] = [long('a'), long('b')]

/** Returns a list that gets the source line of each call that adds such a key to a `Map` or a `Set`. */
function watchMaps(): string[] {
  const callers: string[] = []
  for (const [prototype, method] of [
    [Map.prototype, 'set'],
    [Set.prototype, 'add'],
  ] as const) {
    const original = Reflect.get(prototype, method) as (key: unknown, value: unknown) => unknown
    // A spy would record every call, and uses maps itself.
    Reflect.set(prototype, method, function (this: unknown, key: unknown, value: unknown) {
      if (typeof key === 'string' && key.length >= 16_384) {
        const caller = /packages\/[\w-]+\/src\/[^:]+:\d+/.exec(new Error('long key').stack ?? '')?.[0]
        if (caller !== undefined && !callers.includes(caller)) callers.push(caller)
      }
      return original.call(this, key, value)
    })
    onTestFinished(() => void Reflect.set(prototype, method, original))
  }
  return callers
}

const errorsIn = (replies: readonly string[]): string[] => replies.filter((reply) => reply.startsWith('-'))

it('no map gets a long key, member or consumer of a Redis command', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const [{ ask }, other] = [await open(), await open()]
  const callers = watchMaps()
  const everyKey = `EVAL "redis.call('set',KEYS[1],1) return redis.call('keys','*')" 1 ${A}`
  const replies = await ask(
    `SET ${A} 1 PX 500`,
    `SET ${B} 1`,
    `GET ${A}`,
    `INCR ${B}`,
    `MGET ${A} ${B} ${long('c')}`,
    `DEL ${B}`,
    `HSET ${B} ${A} 1 ${A} 2`,
    `HINCRBY ${B} f 1`,
    `HGETALL ${B}`,
    `SADD set ${A} ${A}`,
    `ZADD {z}1 1 ${A} 2 ${B}`,
    'ZUNIONSTORE {z}2 2 {z}1 {z}1',
    'XADD stream * f v',
    `XGROUP CREATE stream ${A} 0`,
    `XREADGROUP GROUP ${A} ${B} STREAMS stream >`,
    `WATCH ${A}`,
    'MULTI',
    `EXPIRE ${B} 100`,
    'EXEC',
    'KEYS *',
  )
  other.send([`BLPOP ${long('list')} 0`])
  await cluster.run(700)
  replies.push(...(await ask(`RPUSH ${long('list')} x`)), ...(await other.answers()))
  const plain = await open({ port: 'plain' })
  replies.push(...(await plain.ask(`SET ${B} 1`, everyKey)))
  replies.push(...(await plain.ask('KEYS *', 'MULTI', 'DBSIZE', 'FLUSHDB', 'EXEC')))
  expect(errorsIn(replies)).toEqual([])
  expect(callers).toEqual([])
})

it('no map gets a long key of a native call, also when its row is on disk', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { cache, ask } = await open()
  const callers = watchMaps()
  await cluster.wait(Promise.all([A, B].map((key) => cache.set(key, 1, { ttl: 60_000 }))))
  await cluster.until('there is a checkpoint', () => {
    const shard = cluster.machines[0]?.shard(1)
    return shard?.checkpointIndex === shard?.lastIndex
  })
  for (const machine of cluster.machines) {
    machine.crash({ powerLoss: false })
    machine.start({ memory: 1 })
  }
  await cluster.served()
  expect(await cluster.wait(cache.get(A))).toBe(1)
  expect(await ask(`APPEND ${B} 2`)).toEqual([':2'])
  expect(await cluster.wait(cache.incr(A))).toBe(2)
  expect(await cluster.wait(cache.getOrSet(long('loaded'), () => 3))).toBe(3)
  await cluster.wait(cache.update(A, () => 4))
  expect((await cluster.wait(cache.getMany([long('missing')]))).size).toBe(0)
  expect(callers).toEqual([])
})
