// The cache's policy `noeviction`, on real nodes in virtual time (docs/internals/eviction.md, "A cache that refuses").
import { LEVEL, type PlanChange } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import type { NodeOptions } from '../../../node/src/index.ts'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

const LIMIT = 100_000
const NOEVICTION = { redis: { cachePolicy: 'noeviction' } } as const
const THREE = ['n1', 'n2', 'n3']
const OOM = expect.stringMatching(/^-OOM .* noeviction/)
const value = (length: number): string => 'x'.repeat(length)

async function start(names = ['n1'], change: PlanChange = NOEVICTION, more: Partial<NodeOptions> = {}) {
  const evicted: string[] = []
  const options: Partial<NodeOptions> = {
    allowAdmin: true,
    maxBytes: LIMIT,
    removed: (_, removals) => {
      for (const { cause, key } of removals)
        if (cause === 'evicted') evicted.push(Buffer.from(key).toString())
    },
    ...more,
  }
  const { cluster, open } = await startNodes(names, 1, options)
  const { ask, cache } = await open({ port: 'cluster' })
  const wait = cluster.wait.bind(cluster)
  const apply = async (one: PlanChange): Promise<void> => {
    await wait(cache.admin.apply(one))
    await cluster.run(200)
  }
  await apply(change)
  /** Resolves with false if the shard is full. */
  const store = async (command: string): Promise<boolean> => {
    const [reply] = await ask(command)
    expect(reply).toMatch(/^(?:\+OK|:1|-OOM .* noeviction)/)
    return !reply.startsWith('-')
  }
  let written = 0
  /** Writes ever smaller strings until none fits, and returns the keys. */
  const fill = async (): Promise<string[]> => {
    const keys: string[] = []
    for (const length of [10_000, 1_000, 100, 1])
      for (let count = 0; ; count += 1) {
        expect(count).toBeLessThan(50)
        const key = `fill${(written += 1)}`
        if (!(await store(`SET ${key} ${value(length)}`))) break
        keys.push(key)
      }
    return keys
  }
  const bytes = (): number => cluster.leader()?.shard(1)?.bytes ?? 0
  return { cluster, open, options, ask, cache, wait, apply, store, fill, bytes, evicted }
}

const anyStep = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constantFrom('string', 'list'),
      kilobytes: fc.integer({ min: 1, max: 30 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ do: fc.constantFrom('fill', 'lower', 'add shard', 'drain', 'restart', 'delete') }),
  },
)

it('no key leaves the cache except by a command, and deletions let a full cache grow again', () =>
  fc.assert(
    fc.asyncProperty(fc.array(anyStep, { minLength: 6, maxLength: 10 }), async (steps) => {
      const { cluster, options, ask, cache, wait, apply, store, fill, evicted } = await start(THREE)
      const stored = await fill()
      const remove = async (keys: readonly string[]): Promise<void> => {
        for (const key of keys) expect([key, await ask(`DEL ${key}`)]).toEqual([key, [':1']])
      }
      let maxBytes = LIMIT
      for (const [at, step] of steps.entries()) {
        if (step.do === 'string' || step.do === 'list') {
          const name = step.do === 'list' ? 'RPUSH' : 'SET'
          if (await store(`${name} k${at} ${value(1_000 * step.kilobytes)}`)) stored.push(`k${at}`)
        } else if (step.do === 'fill') stored.push(...(await fill()))
        else if (step.do === 'lower') await apply({ maxBytes: (maxBytes = Math.max(20_000, maxBytes / 2)) })
        else if (step.do === 'add shard') await apply({ shards: { do: 'add' } })
        else if (step.do === 'drain') await apply({ drain: ['n1'] })
        else if (step.do === 'delete') await remove(stored.splice(0, 4))
        else {
          for (const machine of cluster.machines) machine.crash({ powerLoss: true })
          cluster.start(options)
          await wait(cache.admin.view({ timeout: 20_000 }))
        }
      }
      while (((await wait(cache.admin.view())).slots?.left ?? 0) > 0) await cluster.run(500)
      expect(evicted).toEqual([])
      await remove(stored)
      expect(await ask(`SET last ${value(1_000)}`)).toEqual(['+OK'])
    }),
    { numRuns: 3 },
  ))

it.each(['its log', 'its checkpoint'])(
  'a leader that lacks the plan learns the policy from %s',
  async (source) => {
    const { cluster, options, ask, apply, fill, evicted } = await start(THREE, {})
    const meta = await cluster.served(0)
    const [outdated, other] = cluster.followers(0)
    const transfer = async (to: string): Promise<void> => {
      const operation = { do: 'transfer', group: 1, to } as const
      for (let tries = 0; cluster.leader()?.name !== to; tries += 1) {
        expect(tries).toBeLessThan(20)
        await cluster.wait((await cluster.served()).node.operate(operation))
        await cluster.run(500)
      }
    }
    await transfer(other.name)
    const pair = new Set([meta.name, outdated.name])
    cluster.hub.partition((from, to) => from !== to && pair.has(from) && pair.has(to))
    await apply(NOEVICTION)
    await ask(`RPUSH {q}jobs ${value(100)}`)
    await fill()
    // The shard is now above its limit, so a leader that follows its outdated plan evicts at once.
    await ask('MULTI', 'LPOP {q}jobs', `SET {q}result ${value(10_000)}`, 'EXEC')
    if (source === 'its checkpoint') {
      await cluster.until(
        'the checkpoint has all entries',
        () => outdated.shard(1)?.checkpointIndex === other.shard(1)?.lastIndex,
      )
      outdated.crash({ powerLoss: false })
      outdated.start(options)
    }
    await transfer(outdated.name)
    expect(await ask(`SET more ${value(1_000)}`)).toEqual([OOM])
    await cluster.run(1_000)
    expect([outdated.status()?.redis?.cachePolicy, cluster.leader()?.name]).toEqual([
      undefined,
      outdated.name,
    ])
    expect(outdated.shard(1)?.bytes).toBeGreaterThan(LIMIT)
    expect(evicted).toEqual([])
  },
)

it('a full shard answers OOM at once, and accepts all that does not grow it', async () => {
  const { cluster, open, ask, cache, wait, fill, bytes } = await start()
  await ask('SET counter 1', 'SET session ada')
  const [first] = await fill()
  expect(bytes()).toBeLessThanOrEqual(LIMIT)
  const before = cluster.time.nowMs
  expect(await ask(`SET new ${value(100)}`, `HSET hash field ${value(100)}`)).toEqual([OOM, OOM])
  await expect(wait(cache.set('new', Buffer.from(value(100))))).rejects.toThrow('(cache_full)')
  expect(cluster.time.nowMs - before).toBeLessThan(200)
  expect(await ask(`SET ${first} ${value(10_000)}`, 'INCR counter', 'EXPIRE session 100')).toEqual([
    '+OK',
    ':2',
    ':1',
  ])
  await wait(cache.touch('session', 5_000))
  await wait(cache.lock('cleanup', { ttl: 5_000 }))
  const refusedAndDeleted = Promise.allSettled([
    cache.set('new', Buffer.from(value(20_000))),
    cache.del(first),
  ])
  expect((await wait(refusedAndDeleted)).map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
  await fill()
  const { ask: askDatabase } = await open({ database: 16 })
  expect(await askDatabase(`SET a ${value(1_000)}`, `RPUSH b ${value(1_000)}`)).toEqual(['+OK', ':1'])
  await wait(cache.database(0).set('c', value(1_000)))
})

it('getOrSet returns its value unstored, and a tag can be invalidated', async () => {
  const { cache, wait, fill } = await start()
  const typed = cache.keyspace('k:', { codec: 'json' })
  await wait(typed.getOrSet('tagged', () => 'old', { tags: ['t'] }))
  await fill()
  const options = { whenAway: 'fail' } as const
  for (const loaded of ['a', 'b'])
    expect(await wait(typed.getOrSet('new', () => loaded.repeat(500), options))).toBe(loaded.repeat(500))
  await wait(cache.invalidate('t'))
  await fill()
  expect(await wait(typed.get('tagged'))).toBeUndefined()
  expect(await wait(typed.getOrSet('tagged', () => 'new', { tags: ['t'] }))).toBe('new')
})

it.each([LIMIT, 80_500, 33_000])(
  'a full queue drains under a limit of %d bytes, but its workers cannot grow it without end',
  async (maxBytes) => {
    const { ask, cache, wait, apply, fill, bytes, evicted } = await start()
    // The queue takes more than the half of a shard that an evictable collection may take.
    for (let at = 1; at <= 60; at += 1) expect(await ask(`RPUSH {q}jobs ${value(1_000)}`)).toEqual([`:${at}`])
    await ask(`RPUSH {q}small ${'job '.repeat(80).trim()}`)
    await fill()
    await apply({ maxBytes })
    const take = async (at: number, length = 1_500): Promise<boolean> =>
      !(await ask('MULTI', 'LPOP {q}small', `SET {q}lock${at} ${value(length)}`, 'EXEC')).some((one) =>
        one.includes('OOM'),
      )
    let taken = 0
    while (taken < 40 && (await take(taken))) taken += 1
    expect(taken).toBeGreaterThan(0)
    expect(bytes()).toBeLessThanOrEqual(1.25 * LIMIT)
    expect(evicted).toEqual([])
    // Not even workers that have taken all the headroom keep a tag from being invalidated.
    for (const length of [100, 1]) while (taken < 80 && (await take(taken, length))) taken += 1
    await wait(cache.invalidate('t'))
  },
)

it('a queue drains after the limit was raised, used, and lowered to what it was', async () => {
  const { ask, apply, fill } = await start()
  await ask('RPUSH {q}jobs a b')
  const take = (job: string) => ask('MULTI', 'LPOP {q}jobs', `SET {q}${job} ${value(1_500)}`, 'EXEC')
  await fill()
  expect(await take('a')).toContain('a')
  await apply({ maxBytes: 2 * LIMIT })
  await fill()
  await apply({ maxBytes: LIMIT })
  expect(await take('b')).toContain('b')
})

it("a producer does not share the headroom of a worker's removal", async () => {
  const { open, ask, cache, fill, bytes } = await start()
  const [worker, producer] = [await open({ port: 'cluster', cache }), await open({ port: 'cluster', cache })]
  await ask('RPUSH {q}jobs a b')
  await fill()
  worker.send(['LPOP {q}jobs'])
  producer.send([`RPUSH {q}jobs ${value(1_000)}`])
  expect([await worker.answers(), await producer.answers()]).toEqual([['a'], [OOM]])
  expect(bytes()).toBeLessThanOrEqual(LIMIT)
})

it('a pipeline deletes although its first command is refused', async () => {
  const { ask, fill } = await start()
  await ask('RPUSH {q}jobs a b')
  await fill()
  expect(await ask(`RPUSH {q}more ${value(1_000)}`, 'LPOP {q}jobs')).toEqual([OOM, 'a'])
})

it('a write waits for the pages of a deleted collection', async () => {
  const { ask, fill } = await start()
  await ask(`RPUSH {q}list ${Array.from({ length: 600 }, () => value(100)).join(' ')}`)
  await fill()
  expect(await ask('DEL {q}list')).toEqual([':1'])
  expect(await ask(`SET {q}next ${value(30_000)}`)).toEqual(['+OK'])
})

it('the cache evicts again once the policy is changed back', async () => {
  const { cluster, apply, fill, bytes, evicted } = await start()
  await fill()
  await apply({ maxBytes: LIMIT / 2 })
  expect(evicted).toEqual([])
  await apply({ redis: { cachePolicy: 'allkeys-lru' } })
  await cluster.until('the shard is within its limit', () => bytes() <= LIMIT / 2)
})

it('the policy is refused until the upgrade is finalized', async () => {
  const settings = { initialLevel: LEVEL - 1, finalizesAlone: false, shardBytesMin: 0 }
  const { apply } = await start(['n1'], { redis: { cachePolicy: 'allkeys-lru' } }, { settings })
  await expect(apply(NOEVICTION)).rejects.toMatchObject({ code: 'MIXED_VERSIONS' })
  await apply({ ...NOEVICTION, level: LEVEL })
})
