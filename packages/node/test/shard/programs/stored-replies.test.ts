// The room for the replies of large programs (docs/internals/eviction.md, "Stored replies").
import { encodeStoredReplyRequest, type PlanChange, slotOf } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { defaultSettings } from '../../../src/base/settings.ts'
import { bytes, outcomeOf, ProgramWorld, put, read, type TestProgram } from '../../support/program-world.ts'
import { codeOf, type TestClient } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const QUOTA = 100_000
const DATABASE = '\0db16\0{16}'
/** Larger than the room, which is a quarter of the quota. */
const REPORT = 'r'.repeat(40_000)
/** The rows of a reply take less than this beside its bytes. */
const ROWS_BYTES = 500
const { replyOverdueMs } = defaultSettings

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at))

/** The shard's limit or a database's quota, of which the entries take nine tenths. */
class FullCache {
  world!: ProgramWorld
  readonly evicted = new Set<number>()
  /** The size of the entries. */
  entryBytes = 0
  readonly prefix: string

  constructor(prefix: string) {
    this.prefix = prefix
  }

  static async start(prefix: string, { policy = 'allkeys-lru', shards = 1 } = {}): Promise<FullCache> {
    const cache = new FullCache(prefix)
    const settings = {
      entryPartEffects: 1,
      sessionReplyBytes: 64,
      checkpointMsMax: 1_000,
      shardBytesMin: QUOTA,
      // A new leader would hide what the old one has failed to forget.
      balanceLeadersMs: 0,
    }
    const removed = (_, removals) => removals.forEach(({ version }) => cache.evicted.add(version))
    const maxBytes = prefix === DATABASE ? 2 * QUOTA : shards * QUOTA
    cache.world = await ProgramWorld.start({ maxBytes, settings, removed }, shards)
    await cache.change({ redis: { policies: { 16: policy } } })
    await cache.moveTo(1)
    for (let at = 0; at < 9; at += 1) expect(await cache.set(String(at), 9_900)).toBe('OK')
    // A database evicts nothing at first, while its leader counts reads.
    await cache.world.cluster.run(2_000)
    cache.entryBytes = cache.world.shard.bytes
    return cache
  }

  get replyBytes(): number {
    return this.world.shard.bytes - this.entryBytes
  }

  async change(change: PlanChange): Promise<void> {
    await this.world.wait(this.world.leader.node.operate({ do: 'change', change }))
    await this.world.cluster.run(200)
  }

  async moveTo(to: number): Promise<void> {
    const slot = slotOf(bytes(this.prefix))
    const { cluster } = this.world
    const hasArrived = () => cluster.leader(to)?.node.slotOwner(to, slot)?.state === 'owned'
    if (!hasArrived()) await this.change({ shards: { do: 'move', to, slots: [slot] } })
    await cluster.until('the slot has moved', hasArrived)
    await this.world.connect()
  }

  put(name: string, value: string) {
    return put(this.prefix + name, value, { pinned: this.prefix === DATABASE })
  }

  set(name: string, length: number): Promise<string> {
    const effects = [this.put(name, 'x'.repeat(length))]
    return this.world.wait(this.world.write(this.prefix, () => ({ effects })))
  }

  /** Like GETEX, it takes nothing. */
  renew(reply = REPORT): TestProgram {
    return () => ({ reply, effects: [{ op: 'expire', key: bytes(`${this.prefix}0`), expiresAt: 0 }] })
  }

  /** Its reply may be the only copy of the value that it replaces. */
  pop(mark = 'p'): TestProgram {
    return () => ({ reply: REPORT, effects: [this.put('1', mark.repeat(9_900))] })
  }

  /** Resolves with the body of the program that reads the reply. */
  async store(program: TestProgram): Promise<Uint8Array> {
    const reply = await this.world.large(this.prefix, program)
    expect(outcomeOf(reply)).toBe('replyInRows')
    return reply.answers[0].result.reply
  }

  /** Stores a reply for a caller that then falls silent. */
  async leaveUnread(program: TestProgram): Promise<Uint8Array> {
    const { world } = this
    const live = world.client
    world.client = await this.newCaller()
    const body = await world.wait(this.store(program))
    world.client = live
    return body
  }

  async newCaller(): Promise<TestClient> {
    const caller = await this.world.cluster.client(this.world.leader.name)
    await this.world.wait(caller.open())
    return caller
  }

  async read(body: Uint8Array): Promise<string> {
    return outcomeOf(await this.world.large(this.prefix, body, null)).replace(REPORT, 'the report')
  }

  release(body: Uint8Array): Promise<unknown> {
    return this.world.large(
      this.prefix,
      encodeStoredReplyRequest({ action: 'release', id: body.subarray(2) }),
    )
  }

  /** Does all that a live caller does. */
  async call(program: TestProgram): Promise<string> {
    const body = await this.store(program)
    const reply = await this.read(body)
    await this.release(body)
    return reply
  }

  /** Waits for the promise, and returns the highest size of the replies meanwhile. */
  async peakUntil(promise: Promise<unknown>): Promise<number> {
    let [peak, isSettled] = [0, false]
    const settled = promise.finally(() => (isSettled = true))
    await this.world.cluster.until(
      'the calls end',
      () => ((peak = Math.max(peak, this.replyBytes)), isSettled),
      30_000,
    )
    await settled
    return peak
  }
}

describe.each([
  ['a full shard', '{t}'],
  ['a full database with a policy', DATABASE],
])('in %s', (_, prefix) => {
  it('replies that are larger than the room are stored one at a time, and evict nothing', async () => {
    const cache = await FullCache.start(prefix)
    const replies = Promise.all(times(8, () => cache.call(cache.renew())))
    const startedAt = cache.world.client.nowMs
    expect(await cache.peakUntil(replies)).toBeLessThan(REPORT.length + ROWS_BYTES)
    expect(await replies).toEqual(times(8, () => 'the report'))
    expect(cache.world.client.nowMs - startedAt).toBeLessThan(replyOverdueMs)
    expect(cache.evicted.size).toBe(0)
  })

  it('the unread replies of crashed callers give way to later calls', async () => {
    const cache = await FullCache.start(prefix)
    const first = await cache.leaveUnread(cache.renew())
    for (let left = 3; left > 0; left -= 1) await cache.leaveUnread(cache.renew())
    const reply = cache.call(cache.renew())
    expect(await cache.peakUntil(reply)).toBeLessThan(REPORT.length + ROWS_BYTES)
    expect(await reply).toBe('the report')
    expect(await cache.world.wait(cache.read(first))).toContain('no longer stored')
    expect(cache.evicted.size).toBe(0)
  })

  it("a pop's unread reply outlasts later calls and a restart, and keeps neither them nor other pops waiting", async () => {
    const cache = await FullCache.start(prefix)
    const { world } = cache
    const unread = await cache.leaveUnread(cache.pop())
    expect(await world.wait(cache.call(cache.pop()))).toBe('the report')
    await world.restart()
    expect(await world.wait(cache.call(cache.renew()))).toBe('the report')
    expect(await world.wait(cache.read(unread))).toBe('the report')
    expect(cache.evicted.size).toBe(0)
  })

  it('a new leader evicts nothing for a reply that it finds, and counts it against the room', async () => {
    const cache = await FullCache.start(prefix)
    const { world } = cache
    await cache.leaveUnread(cache.renew())
    await world.restart()
    expect(await cache.peakUntil(cache.call(cache.renew()))).toBeLessThan(REPORT.length + ROWS_BYTES)
    await world.cluster.until('no reply is left', () => cache.replyBytes === 0)
    expect(cache.evicted.size).toBe(0)
  })

  it('entries are still evicted for other entries beside a reply, and after it is freed', async () => {
    const cache = await FullCache.start(prefix)
    const { world } = cache
    const unread = await cache.leaveUnread(cache.renew())
    const { replyBytes } = cache
    const overfill = async (bytesMax: number): Promise<void> => {
      for (const name of 'abc') {
        await cache.set(name + bytesMax, 6_000)
        await world.cluster.until('the entries fit', () => world.shard.bytes <= bytesMax)
      }
    }
    await overfill(QUOTA + replyBytes)
    expect(world.shard.bytes - replyBytes).toBeGreaterThan(0.75 * QUOTA)
    await world.wait(cache.release(unread))
    await overfill(QUOTA)
  })
})

it('small replies share the room, and do not pass a large one that waits', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  const small = cache.renew('s'.repeat(10_000))
  const startedAt = world.client.nowMs
  const unread = await world.wait(Promise.all([cache.store(small), cache.store(small)]))
  expect(world.client.nowMs - startedAt).toBeLessThan(replyOverdueMs)
  const order: number[] = []
  const calls = [cache.renew(), cache.renew('s'.repeat(100))].map((one, at) =>
    cache.call(one).then(() => order.push(at)),
  )
  await world.wait(Promise.all(unread.map((body) => cache.read(body).then(() => cache.release(body)))))
  await world.wait(Promise.all(calls))
  expect(order).toEqual([0, 1])
})

it('ordinary writes and other large programs go on while a program waits for room', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  await cache.leaveUnread(cache.renew())
  const waiting = cache.call(cache.renew())
  await world.cluster.run(100)
  const others = [world.native.set('k', 'v'), world.large('{t}', cache.renew('short'))]
  const [written, renewed] = await world.wait(Promise.all(others), 100)
  expect([written.type, outcomeOf(renewed)]).toEqual(['answers', 'short'])
  expect(await world.wait(waiting)).toBe('the report')
})

it('a reply is not dropped while its read waits for the worker, nor while no program needs its room', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  const unread = await cache.leaveUnread(cache.renew())
  await world.cluster.run(2 * replyOverdueMs)
  expect(await world.wait(cache.read(unread))).toBe('the report')
  const waiting = cache.store(cache.renew())
  const slow = () => ({ waits: replyOverdueMs + 500 })
  const [, , reply] = await world.wait(
    Promise.all([world.large('{t}', slow, null), world.large('{t}', () => ({}), null), cache.read(unread)]),
  )
  expect(reply).toBe('the report')
  await world.wait(waiting)
})

it('pops fail without waiting while unread pops take a whole quota, and other calls succeed', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  const first = await cache.leaveUnread(cache.pop())
  for (let left = 2; left > 0; left -= 1) await cache.leaveUnread(cache.pop())
  // The first pop waits until the last reply is overdue.
  for (const budgetMs of [1.1 * replyOverdueMs, 100])
    expect(outcomeOf(await world.wait(world.large('{t}', cache.pop('q')), budgetMs))).toMatch(
      /OOM .* nothing was done/,
    )
  expect(await world.wait(cache.call(cache.renew()))).toBe('the report')
  expect(await world.wait(world.readOnly('{t}', (host) => ({ reply: read(host, '{t}1')[0] })))).toBe('p')
  await world.wait(cache.release(first))
  await world.cluster.until('the reply is freed', () => cache.replyBytes < QUOTA)
  expect(await world.wait(cache.call(cache.pop()))).toBe('the report')
  expect(cache.evicted.size).toBe(0)
})

it.each([
  ['raises a counter gives way', 6, 'no longer stored'],
  ['resets a counter is kept', 0, 'the report'],
])('the unread reply of a program that %s', async (_, integer, expected) => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  const count = (to: number) => [{ ...put('{t}count', ''), value: { type: 'integer', integer: to } }]
  await world.wait(world.write('{t}', () => ({ effects: count(5) })))
  const unread = await cache.leaveUnread(() => ({ reply: REPORT, effects: count(integer) }))
  await world.wait(cache.call(cache.renew()))
  expect(await world.wait(cache.read(unread))).toContain(expected)
})

it('a program that still has no room shortly before its deadline is refused', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  await cache.leaveUnread(cache.renew())
  const notAfter = world.client.notAfter() - 30_000 + replyOverdueMs / 2
  const refused = world.large('{t}', cache.renew(), { notAfter })
  expect(codeOf(await world.wait(refused, replyOverdueMs / 2))).toBe('refused OVERLOADED')
  expect(world.leader.node.measures().overloads.stored_replies).toBe(1)
})

it.each(['has closed', 'is silent'])(
  'the waiting programs of a connection that %s do not each block the room',
  async (state) => {
    const cache = await FullCache.start('{t}')
    const { world } = cache
    if (state === 'has closed') await cache.leaveUnread(cache.renew())
    for (let left = 8; left > 0; left -= 1) void world.large('{t}', cache.renew())
    await world.cluster.run(200)
    if (state === 'has closed') world.client.close()
    world.client = await cache.newCaller()
    expect(await world.wait(cache.call(cache.renew()), 1.5 * replyOverdueMs)).toBe('the report')
  },
)

it('a leader that is deposed refuses the programs that wait for room', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  await cache.leaveUnread(cache.renew())
  const waiting = world.large('{t}', cache.renew())
  await world.cluster.run(100)
  world.cluster.isolate(world.leader.name)
  expect(outcomeOf(await world.wait(waiting, replyOverdueMs / 2))).toBe('refused NOT_LEADER')
})

it('a reply neither takes the headroom of other writes, nor raises it', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  await cache.leaveUnread(cache.renew())
  const outcomes = await world.wait(
    Promise.all(times(8, (at) => world.native.set(`k${at}`, 'x'.repeat(9_900)))),
  )
  // The entries take 0.9 of the limit, and may take 1.25.
  expect(outcomes.filter(({ type }) => type === 'answers')).toHaveLength(3)
})

it('writes between the parts of a large program are admitted by the size that the entries had before it', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  const effects = times(40, (at) => cache.put(`small${at}`, 'v'))
  await world.wait(world.write('{t}', () => ({ effects })))
  // The rows are on disk now, so each part of the log entry waits for the store.
  await world.restart()
  const stored = cache.store(() => ({ reply: REPORT, effects }))
  const hasStoredReply = () => world.leader.node.isPartlyApplied() && cache.replyBytes > REPORT.length
  expect(await world.cluster.time.run(1_000, hasStoredReply, 0.1)).toBe(true)
  const outcomes = await world.wait(
    Promise.all(times(8, (at) => world.native.set(`k${at}`, 'x'.repeat(9_900)))),
  )
  expect(outcomes.filter(({ type }) => type === 'answers')).toHaveLength(3)
  await world.wait(stored)
})

it('a reply takes nothing of the quota of a database that evicts nothing, and pops drain that database', async () => {
  const cache = await FullCache.start(DATABASE, { policy: 'noeviction' })
  const { world } = cache
  await cache.leaveUnread(cache.pop())
  // A write is not refused for good until the collector has examined the database.
  await world.cluster.run(200)
  expect([await cache.set('9', 9_900), await cache.set('10', 9_900)]).toEqual(['OK', 'databaseFull'])
  for (const key of times(10, (at) => DATABASE + at)) {
    const take = (host) => ({ reply: read(host, key), effects: [{ op: 'delete', key: bytes(key) }] })
    expect(await world.wait(cache.call(take))).toHaveLength(9_900)
  }
})

it('a new leader evicts nothing for a reply that was released and is not yet freed', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  void cache.release(await cache.leaveUnread(cache.renew()))
  const { appliedIndex } = world.shard
  await world.cluster.time.run(1_000, () => world.shard.appliedIndex > appliedIndex, 0.1)
  world.leader.crash({ powerLoss: false })
  await world.cluster.until('another node leads', () => world.cluster.leader() !== null)
  await world.connect()
  await world.cluster.until('no reply is left', () => cache.replyBytes <= 0)
  expect(cache.evicted.size).toBe(0)
})

it('a reply that moves with its slot evicts nothing at its new shard, and leaves no gap in the old one', async () => {
  const cache = await FullCache.start('{t}', { shards: 2 })
  const { world } = cache
  const unread = await cache.leaveUnread(cache.pop())
  await cache.moveTo(2)
  await world.cluster.run(500)
  expect(cache.evicted.size).toBe(0)
  const keys = times(100, String).filter(
    (key) => world.leader.node.slotOwner(1, slotOf(bytes(key))).state === 'owned',
  )
  for (const key of keys.slice(0, 12)) await world.wait(world.native.set(key, 'x'.repeat(9_900)))
  await world.cluster.until(
    'the old shard is within its limit',
    () => world.shard.bytes <= world.shard.bytesMax,
  )
  await world.wait(Promise.all(keys.slice(0, 12).map((key) => world.native.del(key))))
  await cache.moveTo(1)
  expect(await world.wait(cache.read(unread))).toBe('the report')
})

it('without a size limit, no program waits for room', async () => {
  const cache = await FullCache.start('{t}')
  const { world } = cache
  await cache.change({ maxBytes: 0 })
  await world.wait(Promise.all(times(4, () => cache.store(cache.renew()))), replyOverdueMs / 2)
  expect(cache.replyBytes).toBeGreaterThan(4 * REPORT.length)
})
