// Real clients take locks at real nodes, in virtual time (rule 30).
import type { Cache, LockContext } from '@quorate/client'
import { encodeLockValue, pinnedDatabases } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import {
  faultFreeWorld,
  programIn,
  holding,
  lineUp,
  logIndex,
  moveLock,
  NAME,
  queue,
  timeUntilEnd,
  TTL,
} from '../support/lock-world.ts'
import type { NearWorld } from '../support/near-world.ts'

/** An operation that waits for nobody takes a few ms here. */
const PROMPT_MS = 100
const never = (): Promise<never> => new Promise(() => {})
const untilAborted = ({ signal }: LockContext): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', resolve))

describe('lock holders', () => {
  test("the fencing token is the version of the lock's entry, so a transaction can check it", async () => {
    const { near, other, lock } = await holding()
    const write = (token: number): Promise<unknown> =>
      near.wait(
        other.cache.transact([
          { op: 'check', key: NAME, ifVersion: token },
          { op: 'set', key: '{job}out', value: 1 },
        ]),
      )
    expect(await near.wait(other.cache.getEntry(NAME))).toMatchObject({
      version: lock.token,
      value: { ttl: TTL },
    })
    expect(await near.wait(other.cache.keyspace('{job}', { codec: 'json' }).get('lock'))).toMatchObject({
      ttl: TTL,
    })
    expect(await write(lock.token)).toMatchObject({ applied: true })
    await near.wait(lock.release())
    expect(lock.signal.aborted).toBe(true)
    expect(await near.wait(other.cache.get(NAME))).toBeUndefined()
    const next = await near.wait(other.cache.keyspace('{job}').lock('lock', { holder: 'me' }))
    expect(await near.wait(other.cache.getEntry(NAME))).toMatchObject({
      version: next.token,
      value: { holder: 'me' },
    })
    expect(next.token).toBeGreaterThan(lock.token)
    expect(await write(lock.token)).toMatchObject({ applied: false })
  })

  test('a paused holder sees its signal aborted before any timer fires, and the lock lasts for its ttl', async () => {
    const { near, holder, other, lock } = await holding()
    const wait = await queue(near, other)
    holder.process.pause()
    await near.pass(TTL / 4)
    expect(() => lock.signal.throwIfAborted()).toThrow('no renewal was confirmed for 2000 ms')
    expect(lock.signal.reason).toMatchObject({ code: 'LOCK_LOST' })
    const waitedMs = TTL / 4 + (await timeUntilEnd(near, wait))
    expect(waitedMs).toBeGreaterThan(TTL - PROMPT_MS)
    expect(waitedMs).toBeLessThan(TTL + PROMPT_MS)
    holder.process.resume()
    await near.wait(lock.release())
    expect((await near.wait(other.cache.getEntry(NAME)))?.version).toBe(wait.lock?.token)
  })

  test('a holder whose machine has slept sees by the wall clock that its lock is lost', async () => {
    const { near, holder, lock } = await holding()
    holder.process.skew({ rate: 1, wallOffsetMs: TTL })
    expect(lock.signal.aborted).toBe(true)
    await near.wait(lock.release())
  })

  test('a signal that is first read after a renewal aborts as soon as the lock is lost', async () => {
    const { near, holder, lock } = await holding()
    await near.pass(TTL)
    const aborted = untilAborted(lock)
    expect(lock.signal.aborted).toBe(false)
    holder.process.skew({ rate: 1, wallOffsetMs: TTL })
    expect(await near.time(aborted)).toBeLessThan(TTL / 4)
    expect(lock.signal.reason).toMatchObject({ code: 'LOCK_LOST' })
  })

  test('a signal that is first read after the loss or the release has the reason that came first', async () => {
    const { near, other, lock } = await holding()
    await near.wait(other.cache.del(NAME))
    await near.pass(TTL / 4)
    await near.wait(lock.release())
    expect(lock.signal.reason).toMatchObject({ code: 'LOCK_LOST' })

    const released = await near.wait(other.cache.lock(NAME, (context) => context))
    expect(released.signal.reason).toMatchObject({ code: 'ABORTED' })
    expect({ ...released }.signal).toBe(released.signal)

    const caller = new AbortController()
    const abort = (context: LockContext): LockContext => {
      caller.abort('enough')
      return context
    }
    const aborted = await near.wait(other.cache.lock(NAME, { signal: caller.signal }, abort))
    expect(aborted.signal.reason).toBe('enough')
  })

  test('each acquisition has an id of its own', async () => {
    const { near, holder, other, lock } = await holding()
    await near.wait(lock.release())
    const ids = new Set<unknown>()
    for (const { cache } of [holder, holder, other, other]) {
      const value = await near.wait(cache.lock(NAME, () => cache.get(NAME)))
      ids.add((value as { quorateLock: string }).quorateLock)
    }
    expect([...ids]).toEqual(Array.from({ length: 4 }, () => expect.stringMatching(/^[\da-f]{32}$/)))
  })

  test.each(['del', 'set'] as const)(
    "a manual %s of the lock's key takes the lock from its holder, whose call rejects",
    async (op) => {
      const near = await faultFreeWorld()
      const [holder, other] = [await programIn(near), await programIn(near)]
      const ended = holder.cache.lock(NAME, { ttl: TTL }, untilAborted).catch((error: unknown) => error)
      await near.pass(500)
      const wait = await queue(near, other)
      await near.wait<unknown>(op === 'del' ? other.cache.del(NAME) : other.cache.set(NAME, 'mine'))
      expect(await timeUntilEnd(near, wait)).toBeLessThan(PROMPT_MS)
      expect(wait).toMatchObject(op === 'del' ? { error: null } : { error: { code: 'NOT_A_LOCK' } })
      expect(await near.time(ended)).toBeLessThan(TTL / 12)
      expect(await ended).toMatchObject({ code: 'LOCK_LOST', outcome: 'unknown' })
      await near.wait(other.cache.del(NAME))
    },
  )

  test('a holder releases the lock if its work throws or its client closes', async () => {
    const near = await faultFreeWorld()
    const [holder, other] = [await programIn(near), await programIn(near)]
    const failing = holder.cache.lock(NAME, () => Promise.reject(new Error('no luck')))
    await expect(near.wait(failing)).rejects.toThrow('no luck')
    const lock = await near.wait(holder.cache.lock(NAME, { timeout: 0 }))
    const [own, wait] = [await queue(near, holder), await queue(near, other)]
    await near.wait(holder.cache.close())
    expect([lock.signal.aborted, own.error]).toMatchObject([true, { code: 'CLOSED' }])
    expect(await timeUntilEnd(near, wait)).toBeLessThan(PROMPT_MS)
    expect(wait.error).toBeNull()
  })
})

describe('closing a client', () => {
  /** Holds the lock with a function that ignores its signal until the test lets it end. */
  async function working(close: (cache: Cache) => Promise<void>) {
    const near = await faultFreeWorld()
    const [holder, other] = [await programIn(near), await programIn(near)]
    const [began, end] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()]
    const work = async ({ signal }: LockContext): Promise<void> => {
      began.resolve(signal)
      await end.promise
      await holder.cache.set('{job}last', 1)
    }
    const job = holder.cache.lock(NAME, { ttl: 1_000 }, work).catch((error: unknown) => error)
    const signal = await near.wait(began.promise)
    const wait = await queue(near, other)
    const closing = close(holder.cache)
    expect(signal.aborted).toBe(true)
    return { near, other, wait, closing, job, end: end.resolve }
  }

  test('a function keeps its lock, even beyond its ttl, and may write until it has ended', async () => {
    const { near, other, wait, closing, job, end } = await working((cache) => cache.close())
    await near.pass(3_000)
    expect(wait.lock).toBeNull()
    end()
    expect(await timeUntilEnd(near, wait)).toBeLessThan(PROMPT_MS)
    await near.wait(closing)
    expect(await job).toMatchObject({ code: 'LOCK_LOST' })
    expect(await near.wait(other.cache.del('{job}last'))).toBe(true)
  })

  test('the lock of a function that outlasts close is not released, but expires', async () => {
    const { near, wait, closing } = await working((cache) => cache.close({ timeout: 0 }))
    await near.wait(closing)
    const waitedMs = await timeUntilEnd(near, wait)
    expect([waitedMs > 750, waitedMs < 1_500, wait.error]).toEqual([true, true, null])
  })

  test('close does not wait for the function that calls it, and the lock is released after that function', async () => {
    const near = await faultFreeWorld()
    const [holder, other] = [await programIn(near), await programIn(near)]
    const [closed, end] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const work = (): Promise<void> => holder.cache.close().then(() => (closed.resolve(), end.promise))
    const startedAt = near.world.time.nowMs
    const leading = holder.cache.lead(NAME, work, { ttl: TTL })
    await near.wait(closed.promise)
    expect(near.world.time.nowMs - startedAt).toBeLessThan(PROMPT_MS)
    const wait = await queue(near, other)
    expect(wait.lock).toBeNull()
    end.resolve()
    expect(await timeUntilEnd(near, wait)).toBeLessThan(PROMPT_MS)
    await near.wait(leading)
  })
})

describe('waiters', () => {
  test('waiters cause no log entry while they wait beyond the longest timeout, and one entry for each hand-over', async () => {
    const { near, holder, other, lock } = await holding()
    const served = await lineUp(near, [other, holder, other, other])
    const before = logIndex(near)
    await near.pass(62_000)
    expect([logIndex(near), served, lock.signal.aborted]).toEqual([before, [], false])
    void lock.release()
    await near.pass(500)
    expect([logIndex(near), served]).toEqual([before + 5, [0, 1, 2, 3]])
  })

  test('waiters that keep requesting a lock pass it on in about the time of one write', async () => {
    const { near, holder, other, lock } = await holding()
    const repeat = async (rounds: number, step: () => Promise<unknown>): Promise<void> => {
      for (let round = 0; round < rounds; round += 1) await step()
    }
    const writesMs = await near.time(repeat(40, () => other.cache.set('{job}out', 1)))
    const turns = [holder, other, holder, other].map(({ cache }) =>
      repeat(10, () => cache.lock(NAME, () => {})),
    )
    void lock.release()
    const ms = await near.time(Promise.all(turns))
    expect(ms).toBeLessThan(2 * writesMs)
  })

  test('a waiter leaves the queue at once on a timeout, an abort or the death of its process', async () => {
    const { near, other, lock } = await holding()
    const dying = await programIn(near)
    const stop = new AbortController()
    const gone = [
      await queue(near, other, { timeout: 0 }),
      await queue(near, other, { timeout: 60 }),
      await queue(near, other, { signal: stop.signal }),
    ]
    await queue(near, dying)
    const last = await queue(near, other)
    dying.process.kill()
    near.world.hub.disconnect(dying.process.name)
    // The abort crosses the hand-over.
    void lock.release()
    await near.pass(1)
    stop.abort()
    expect(await timeUntilEnd(near, last)).toBeLessThan(PROMPT_MS)
    expect(gone.map(({ error }) => error)).toMatchObject([
      { code: 'LOCK_HELD' },
      { code: 'LOCK_HELD' },
      { code: 'ABORTED' },
    ])
  })

  test('paused waiters are all skipped after one shared delay, and keep their places in the queue', async () => {
    const { near, holder, other, lock } = await holding()
    const frozen = [
      await programIn(near),
      await programIn(near),
      await programIn(near),
      await programIn(near),
    ]
    const served = await lineUp(near, frozen)
    const awake = await queue(near, other)
    const last = await queue(near, holder)
    for (const { process } of frozen) process.pause()
    void lock.release()
    expect(await timeUntilEnd(near, awake)).toBeLessThan(2_000 + PROMPT_MS)
    for (const { process } of frozen.toReversed()) process.resume()
    await near.pass(PROMPT_MS)
    void awake.lock?.release()
    await timeUntilEnd(near, last)
    expect(served).toEqual([0, 1, 2, 3])
  })
})

test('a watch of a lock reports each holder, and whether the lock was released or has expired', async () => {
  const { near, holder, other, lock } = await holding()
  const watch = other.cache.watch({ key: NAME })
  await near.wait(watch.ready)
  await near.wait(lock.release())
  const { token } = await near.wait(holder.cache.lock(NAME, { ttl: 1_000, holder: 'dying' }))
  holder.process.kill()
  const changes = watch[Symbol.asyncIterator]()
  const next = async (): Promise<unknown> => (await near.wait(changes.next())).value
  expect([await next(), await next(), await next()]).toMatchObject([
    { type: 'gone', why: 'deleted' },
    { type: 'set', version: token, value: { holder: 'dying' } },
    { type: 'gone', why: 'expired' },
  ])
})

test('a lock that a restore has written expires after its ttl', async () => {
  const { near, other, lock } = await holding()
  await near.wait(lock.release())
  const value = encodeLockValue({ id: 'ab'.repeat(16), ttl: 1_000, holder: 'dead' })
  await near.wait(other.cache.keyspace('{job}', { codec: 'raw' }).set('lock', value, { evict: false }))
  await near.pass(1_000 + PROMPT_MS)
  expect(await near.wait(other.cache.get(NAME))).toBeUndefined()
})

describe('locks under faults', () => {
  const changes: Record<string, (near: NearWorld) => unknown> = {
    'the crash of the leader': (near) => near.cluster.crashNode(near.leader().name, { powerLoss: true }),
    'a paused leader': (near) => near.leader().process.pause(),
    'a leadership transfer': (near) => near.leader().transferLeadership([1]),
    'a move of the slot, and back': async (near) => {
      await moveLock(near)
      // The first shard hears of no renewal meanwhile.
      await near.pass(TTL)
      await moveLock(near)
    },
  }

  test.each(Object.keys(changes))('a lock and the order of its waiters survive %s', async (change) => {
    const { near, other, lock } = await holding({ shards: change.includes('slot') ? 2 : 1 })
    const third = await programIn(near)
    const served = await lineUp(near, [other, third, third, other, third])
    await changes[change]?.(near)
    await near.pass(TTL / 4)
    expect([lock.signal.aborted, served]).toEqual([false, []])
    void lock.release()
    await near.until(() => served.length === 5)
    expect(served).toEqual([0, 1, 2, 3, 4])
  })

  test('a new leader gives a held lock a full ttl again', async () => {
    const { near, holder, other } = await holding({})
    const wait = await queue(near, other)
    holder.process.kill()
    await near.pass(TTL / 2)
    near.leader().transferLeadership([1])
    const waitedMs = await timeUntilEnd(near, wait)
    expect(waitedMs).toBeGreaterThan(TTL)
    expect(waitedMs).toBeLessThan(TTL + 500)
  })

  test('the lock of a dead holder expires after a restart of all nodes, even if no client requests it', async () => {
    const { near, holder, other } = await holding({})
    // Until the lock is in a checkpoint, so that no node applies it again.
    await near.pass(11_000)
    holder.process.kill()
    for (const { name } of near.cluster.machines) near.cluster.crashNode(name, { powerLoss: false })
    for (const { name } of near.cluster.machines) near.cluster.restartNode(name)
    await near.pass(TTL)
    expect(await near.wait(other.cache.get(NAME))).toBeDefined()
    await near.pass(TTL / 2)
    expect(await near.wait(other.cache.get(NAME))).toBeUndefined()
  })
})

test('the lock of a dead holder expires after a restart, also behind thousands of keys in a Redis database', async () => {
  const { near, holder, other } = await holding({})
  const prefix = Buffer.from(pinnedDatabases[0]?.prefix ?? []).toString()
  const entries = Array.from({ length: 3_000 }, (_, at) => [`a${at}`, at] as const)
  await near.wait(holder.cache.keyspace(prefix).setMany(entries, { evict: false }))
  await near.wait(holder.cache.lock(`${prefix}lock`, { ttl: TTL }))
  await near.pass(11_000)
  holder.process.kill()
  for (const { name } of near.cluster.machines) near.cluster.crashNode(name, { powerLoss: false })
  for (const { name } of near.cluster.machines) near.cluster.restartNode(name)
  await near.pass(TTL)
  expect(await near.wait(other.cache.get(`${prefix}lock`))).toBeDefined()
  await near.pass(TTL / 2)
  expect(await near.wait(other.cache.get(`${prefix}lock`))).toBeUndefined()
})

test('a lock is granted only when no near cache shows it as free (rule 28)', async () => {
  const { near, holder, lock } = await holding({})
  await near.wait(lock.release())
  const reader = await near.reader()
  await near.remember(reader, NAME)
  reader.process.pause()
  expect(await near.time(holder.cache.lock(NAME))).toBeGreaterThan(400)
})

test('`lead` reruns its work after losing the lock, and ends when its signal aborts or its work throws', async () => {
  const near = await faultFreeWorld()
  const [one, other] = [await programIn(near), await programIn(near)]
  const stop = new AbortController()
  const tokens: number[] = []
  const work = async (context: LockContext): Promise<void> => {
    tokens.push(context.token)
    await untilAborted(context)
    context.signal.throwIfAborted()
  }
  const leading = one.cache.lead(NAME, work, { ttl: TTL, signal: stop.signal })
  await near.until(() => tokens.length === 1)
  await near.wait(other.cache.del(NAME))
  await near.until(() => tokens.length === 2)
  const failed = other.cache
    .lead(NAME, () => Promise.reject(new Error('no luck')))
    .catch((error: unknown) => error)
  stop.abort()
  await near.wait(leading)
  expect(await near.wait(failed)).toMatchObject({ message: 'no luck' })
  expect([tokens.length, await near.wait(other.cache.get(NAME))]).toEqual([2, undefined])
})

test('`lock` refuses invalid arguments before anything is sent', async () => {
  const { cache } = await programIn(await faultFreeWorld())
  const invalid = [
    { ttl: 999 },
    { ttl: 999.5 },
    { timeout: -1 },
    { timeout: Number.NaN },
    { holder: 'x'.repeat(256) },
  ]
  for (const options of invalid)
    await expect(cache.lock(NAME, options, never)).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
  await expect(cache.lock('')).rejects.toMatchObject({ code: 'KEY_INVALID' })
  await expect(cache.lock(NAME, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORTED' })
})
