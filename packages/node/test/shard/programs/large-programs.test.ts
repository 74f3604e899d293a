// Large programs in clusters of real nodes. Most tests are a schedule from docs/internals/programs.md, "Rules of large programs".
import { encodeStoredReplyRequest, limits } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Shard } from '../../../src/shard/shard.ts'
import { bytes, increment, outcomeOf, ProgramWorld, put, read } from '../../support/program-world.ts'
import { codeOf, valueIn } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at))
const keys = times(40, (at) => `{t}${at}`)
const setAll = (value: string) => () => ({ effects: keys.map((key) => put(key, value)) })

const start = (settings = {}, shards = 1) =>
  ProgramWorld.start(
    { settings: { entryPartEffects: 1, sessionReplyBytes: 8, checkpointMsMax: 1_000, ...settings } },
    shards,
  )

/** A program that keeps the worker busy: it waits for this many pages, with a round trip of 1 ms for each. */
const slow = (program, waits: number) => (host) => ({ ...program(host), waits })

const large = async (world, ...args) => outcomeOf(await world.wait(world.large(...args)))

it('no read, scan or program sees half of a large program', async () => {
  const world = await start()
  await large(world, '{t}', setAll('old'))
  // The rows are on disk now, so each part of the log entry waits for the store.
  await world.restart()
  const followers = await Promise.all(world.cluster.followers().map(({ name }) => world.cluster.client(name)))
  const valuesOf = (reply) => keys.map((_, at) => valueIn(reply, at)).join()
  const reads = [
    () => world.native.get(...keys).then(valuesOf),
    () => world.native.relaxed({ consistency: 'lease' }, ...keys).then(valuesOf),
    () => world.readOnly('{t}', (host) => ({ reply: keys.map((key) => read(host, key)).join() })),
    () =>
      world.native
        .scan('{t}')
        .then(({ answers }) => answers[0].result.entries.map(({ value }) => Buffer.from(value.bytes)).join()),
    ...followers.map(
      (client) => () => client.relaxed({ consistency: 'stale', maxAge: null }, ...keys).then(valuesOf),
    ),
  ]
  await world.cluster.run(300)
  const seen: Promise<string>[] = []
  const written = world.large('{t}', setAll('new'))
  for (let round = 0; round < 150; round += 1) {
    seen.push(...reads.map((send) => send()))
    await world.cluster.run(1)
  }
  expect(outcomeOf(await world.wait(written))).toBe('OK')
  const states = new Set(await world.wait(Promise.all(seen)))
  expect([...states].toSorted()).toEqual(['new', 'old'].map((value) => keys.map(() => value).join()))
  await world.cluster.converged()
})

it('a read-only program that has waited for the disk does not run between the parts of a large program', async () => {
  const world = await start()
  const applied = vi.spyOn(Shard.prototype, 'applied')
  onTestFinished(() => applied.mockRestore())
  const many = (count: number) => () => ({ effects: times(count, (at) => put(`{t}${at}`, 'v')) })
  await large(world, '{t}', many(400))
  await world.restart()
  const { state } = applied.mock.contexts.findLast(({ isLeader }) => isLeader)
  const wasPartlyApplied: boolean[] = []
  // Each run asks for another row that is on disk.
  const reader = world.readOnly('{t}', (host) => {
    const runs = wasPartlyApplied.push(state.isPartlyApplied)
    return { reply: read(host, `{t}${300 + Math.min(runs, 60)}`) ?? '' }
  })
  const written = world.large('{t}', many(100))
  await world.cluster.until('the entry is partly applied', () => state.isPartlyApplied)
  expect(wasPartlyApplied.length).toBeLessThan(60)
  expect(await world.wait(reader)).toBe('v')
  await world.wait(written)
  expect(wasPartlyApplied).not.toContain(true)
})

it('a read-only large program reports the epoch and version of the write that it has read', async () => {
  const world = await start()
  const [written] = (await world.wait(world.large('{t}', setAll('v')))).answers
  const reader = (host) => ({ reply: read(host, keys[0]) })
  const [{ position }] = (await world.wait(world.large('{t}', reader, null))).answers
  expect(written.position.epoch).toBeGreaterThan(0)
  expect(position).toMatchObject({ epoch: written.position.epoch, version: written.position.version })
})

it('a checkpoint never holds half of a large program', async () => {
  const world = await start({ checkpointMsMin: 2, checkpointMsMax: 2 })
  await large(world, '{t}', setAll('old'))
  await world.restart()
  await world.wait(Promise.all([world.native.set('other', 'v'), world.large('{t}', setAll('new'))]))
  await world.restart()
  const reply = await world.wait(world.native.get(...keys))
  expect(keys.map((_, at) => valueIn(reply, at))).toEqual(keys.map(() => 'new'))
  await world.cluster.converged()
})

it('a retried large program gets its first reply, which stays in rows until it is released', async () => {
  const world = await start()
  const reply = 'x'.repeat(400_000)
  const pop = (host) => ({ ...increment('n')(host), reply })
  const first = (await world.wait(world.large('n', pop, { sequence: 1 }))).answers[0].result
  expect(first.status).toBe('replyInRows')
  await world.restart()
  expect((await world.wait(world.large('n', pop, { sequence: 1 }))).answers[0].result).toEqual(first)
  expect(await large(world, 'n', first.reply, null)).toBe(reply)
  expect(valueIn(await world.wait(world.native.get('n')))).toBe('1')
  const release = encodeStoredReplyRequest({ action: 'release', id: first.reply.subarray(2) })
  await large(world, 'n', release, { sequence: 2 })
  await world.cluster.until('the rows are freed', () => world.shard.keys === 1)
  expect(await large(world, 'n', first.reply, null)).toContain('no longer stored')
})

it('the large reply of a program without effects is sent once, and a retry learns that it was dropped', async () => {
  const world = await start()
  const get = () => ({ reply: 'a long reply' })
  expect(await large(world, 'k', get, { sequence: 1 })).toBe('a long reply')
  expect(await large(world, 'k', increment('k'), { sequence: 1 })).toBe('replyDropped')
  expect(world.shard.keys).toBe(0)
})

it('a write that arrives during a large program is applied after it, and keeps its full time to live', async () => {
  const world = await start()
  const script = world.large('n', slow(increment('n'), 900))
  await world.cluster.run(800)
  await world.wait(Promise.all([script, world.native.set('n', 'lock', 'always', 1_000)]))
  await world.cluster.run(700)
  expect(valueIn(await world.wait(world.native.get('n')))).toBe('lock')
})

it('a large program is ended at its deadline, and changes nothing', async () => {
  const world = await start()
  const notAfter = world.client.notAfter() - 30_000 + 100
  const refused = world.large('n', slow(increment('n'), 5_000), { notAfter })
  expect(outcomeOf(await world.wait(refused, 1_000))).toBe('refused OVERLOADED')
  expect(valueIn(await world.wait(world.native.get('n')))).toBeNull()
  expect(await large(world, 'n', increment('n'))).toBe('1')
})

it('a deposed leader does not answer a large read', async () => {
  const world = await start()
  world.cluster.isolate(world.leader.name)
  expect(await large(world, 'k', () => ({ reply: 'stale' }), null)).toBe('refused NOT_LEADER')
})

it('losing the leadership refuses the running large program and those that wait', async () => {
  const world = await start()
  const programs = times(3, () => world.large('n', slow(increment('n'), 5_000)))
  await world.cluster.until('a program runs', () => world.running === 1)
  world.cluster.isolate(world.leader.name)
  const replies = await world.wait(Promise.all(programs), 2_000)
  expect(replies.map((reply) => codeOf(reply))).toEqual(times(3, () => 'refused NOT_LEADER'))
})

it('a stream of large programs starves neither writes nor ordinary programs', async () => {
  const world = await start()
  let ended = 0
  const programs = times(10, () => world.large('n', slow(increment('n'), 20)).then(() => (ended += 1)))
  await world.cluster.until('a program runs', () => world.running === 1)
  await world.wait(Promise.all([world.native.set('other', 'v'), world.write('m', increment('m'))]))
  expect(ended).toBeLessThanOrEqual(2)
  await world.wait(Promise.all(programs))
  expect(valueIn(await world.wait(world.native.get('n')))).toBe('10')
})

it('a large program starts over if a configuration enters the log during its run', async () => {
  const world = await start()
  const spare = world.cluster.join('n4')
  await world.cluster.until('n4 has started', () => spare.started)
  await world.cluster.run(1_000)
  const script = world.large('n', slow(increment('n'), 2_000))
  await world.cluster.until('the program runs', () => world.running === 1)
  const drain = [world.cluster.followers()[0].name]
  await world.wait(world.leader.node.operate({ do: 'change', change: { drain } }))
  expect(outcomeOf(await world.wait(script))).toBe('1')
  expect(world.leader.node.measures().largePrograms).toBeGreaterThan(1)
})

it('the answer to a large program, and reads of its slot, wait until near caches have dropped the slot', async () => {
  const world = await start()
  await world.wait(world.native.set('{t}0', 'old'))
  await world.cacheSilently('{t}0')
  const answered: string[] = []
  void world.large('{t}', setAll('new')).then(() => answered.push('program'))
  await world.cluster.run(100)
  void world.native.get('{t}1').then(() => answered.push('read'))
  await world.cluster.run(30)
  expect(answered).toEqual([])
  await world.cluster.run(limits.nearWaitMs)
  expect(answered.toSorted()).toEqual(['program', 'read'])
})

it('a large program lists the keys of its slot that are alive at the time of its run', async () => {
  const world = await start()
  for (const key of ['{t}a', '{t}b', '{u}a']) await world.wait(world.native.set(key, 'v'))
  await world.wait(world.native.set('{t}c', 'v', 'always', 100))
  // The first program holds back the sweep.
  void world.large(
    '{t}',
    slow(() => ({}), 300),
    null,
  )
  const list = (host) => ({
    reply: host.large
      .listKeys(bytes('{'))
      .map(({ key }) => Buffer.from(key))
      .join(),
  })
  expect(await large(world, '{t}', list, null)).toBe('{t}a,{t}b')
})

it.each(['holds', 'has lost'])(
  'a leader that %s its lease renews locks between the parts of a large program, but no near cache',
  async (lease) => {
    const world = await start()
    const applied = vi.spyOn(Shard.prototype, 'applied')
    const many = () => ({ effects: times(400, (at) => put(`{t}${at}`, 'v')) })
    await large(world, '{t}', many)
    // The rows are on disk now, so each part of the log entry waits for the store.
    await world.restart()
    onTestFinished(() => applied.mockRestore())
    const shard = applied.mock.contexts.findLast(({ isLeader }) => isLeader)
    const { raft } = shard.replica
    const confirmedSentAt = vi
      .spyOn(raft, 'confirmedSentAt')
      .mockReturnValue(lease === 'holds' ? Infinity : null)
    vi.spyOn(raft, 'leaseUntil').mockReturnValue(Infinity)
    const written = world.large('{t}', many)
    await world.cluster.until('the entry is partly applied', () => shard.state.isPartlyApplied)
    const wasPartlyApplied = {}
    const note = (name: string) => () => void (wasPartlyApplied[name] = shard.state.isPartlyApplied)
    shard.locks.table.renew([], note('locks'))
    shard.relaxedRead({ keys: [], answers: note('near'), refused: () => {} }, { consistency: 'lease' })
    expect(confirmedSentAt).toHaveBeenCalled()
    await world.wait(written)
    expect(wasPartlyApplied).toEqual({ locks: true, near: false })
  },
)

it('a full shard evicts nothing for a large program that deletes as much as it has written', async () => {
  const settings = { entryPartEffects: 1, shardBytesMin: 1 }
  const world = await ProgramWorld.start({ maxBytes: 200_000, settings })
  const value = 'x'.repeat(2_000)
  await large(world, '{t}', setAll(value))
  await world.wait(world.native.set('other', 'x'.repeat(100_000)))
  const renameAll = () => ({
    effects: [
      ...keys.map((key) => put(`{t}.${key.slice(3)}`, value)),
      ...keys.map((key) => ({ op: 'delete', key: bytes(key) })),
    ],
  })
  expect(await large(world, '{t}', renameAll)).toBe('OK')
  await world.cluster.run(100)
  expect([world.shard.evictions, world.shard.keys]).toEqual([0, keys.length + 1])
})
