// Programs in clusters of real nodes. Most tests are a schedule from docs/internals/programs.md, "Rules".
import { limits, programLimits } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { bytes, increment, ProgramWorld, put, read } from '../../support/program-world.ts'
import { codeOf, valueIn } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at))

it("programs on one key see each other's effects, and share log entries", async () => {
  const world = await ProgramWorld.start()
  const before = world.shard.appliedIndex
  const replies = await world.wait(Promise.all(times(50, () => world.write('n', increment('n')))))
  expect(replies).toEqual(times(50, (at) => String(at + 1)))
  expect(world.shard.appliedIndex - before).toBeLessThanOrEqual(2)
  await world.cluster.converged()
})

it('a retried program gets its first reply, even from a new leader and even if it changed nothing', async () => {
  const world = await ProgramWorld.start()
  const pop = (host) => ({
    reply: read(host, 'q') || 'empty',
    effects: read(host, 'q') ? [{ op: 'delete', key: bytes('q') }] : [],
  })
  expect(await world.wait(world.write('q', pop, { sequence: 1 }))).toBe('empty')
  await world.wait(world.native.set('q', 'job'))
  expect(await world.wait(world.write('q', pop, { sequence: 1 }))).toBe('empty')
  expect(await world.wait(world.write('q', pop, { sequence: 2 }))).toBe('job')
  await world.restart()
  expect(await world.wait(world.write('q', pop, { sequence: 2 }))).toBe('job')
  expect(world.runs).toBe(2)
})

it("a program's reply is not sent before its effects are committed", async () => {
  const world = await ProgramWorld.start()
  for (const follower of world.cluster.followers()) follower.crash({ powerLoss: false })
  const ran = world.write('n', increment('n'))
  await world.cluster.until('the program has run', () => world.runs === 1)
  const ahead = world.write('n', increment('n'))
  expect(await world.wait(Promise.all([ran, ahead]))).toEqual(times(2, () => 'open LEADERSHIP_LOST'))
})

it('a write that arrives during a long script is applied after it, and keeps its full time to live', async () => {
  const world = await ProgramWorld.start()
  const script = world.write('n', increment('n', 900))
  await world.cluster.run(800)
  await world.wait(Promise.all([script, world.native.set('n', 'lock', 'always', 1_000)]))
  await world.cluster.run(850)
  expect(valueIn(await world.wait(world.native.get('n')))).toBe('lock')
  expect(world.runs).toBe(1)
})

it('a script that outlasts its deadline is applied at the time at which it began', async () => {
  const world = await ProgramWorld.start()
  const notAfter = world.client.notAfter() - 30_000 + 100
  expect(await world.wait(world.write('n', increment('n', 500), { notAfter }))).toBe('1')
  expect(await world.wait(world.write('n', increment('n'), { notAfter }))).toBe('LATE')
})

it('a stream of long scripts does not starve other writes', async () => {
  const world = await ProgramWorld.start()
  const scripts = times(20, () => world.write('n', increment('n', 20)))
  await world.cluster.until('a script runs', () => world.running === 1)
  await world.wait(world.native.set('other', 'v'))
  expect(world.runs).toBeLessThanOrEqual(2)
  expect((await world.wait(Promise.all(scripts))).at(-1)).toBe('20')
})

it.each([
  ['at three times the load that it can serve', 3],
  ['in one burst that needs nearly all of their time', Infinity],
])('a shard answers writing programs in time and in order %s', async (_, factor) => {
  const world = await ProgramWorld.start()
  const { time } = world.cluster
  const startedMs = time.nowMs
  await world.wait(Promise.all(times(10, () => world.write('n', increment('n', 20)))))
  const eachMs = (time.nowMs - startedMs) / 10
  const timeoutMs = Math.round(20 * eachMs)
  let sequence = 10
  const send = async () => {
    const sentMs = time.nowMs
    const attempt = { sequence: (sequence += 1), notAfter: world.client.notAfter() - 30_000 + timeoutMs }
    const write = () => world.write('n', increment('n', 20), attempt).then(Number)
    // A client of 0.9.0 or older sends a copy if it has had no answer for a part of its timeout.
    const copy = new Promise((resolve) => time.timers.after(timeoutMs * 0.6, () => resolve(write())))
    const count = await write()
    return { isInTime: count > 0 && time.nowMs - sentMs <= timeoutMs, count: (await copy) || count }
  }
  const sent = times(18, send)
  const total = factor < Infinity ? 200 : sent.length
  while (sent.length < total) {
    await world.cluster.run(eachMs / factor)
    sent.push(send())
  }
  const ends = await world.wait(Promise.all(sent))
  expect(ends.filter(({ isInTime }) => isInTime).length).toBeGreaterThanOrEqual(Math.max(18, total / factor))
  const counts = ends.map(({ count }) => count).filter((count) => count > 0)
  expect(counts).toEqual(counts.toSorted((a, b) => a - b))
  // Only the programs that start before the first one has missed its deadline may be answered late.
  expect(ends.filter(({ isInTime, count }) => count > 0 && !isInTime).length).toBeLessThanOrEqual(3)
})

it('a batch of programs starts over if a configuration enters the log while the batch is suspended', async () => {
  const world = await ProgramWorld.start()
  const spare = world.cluster.join('n4')
  await world.cluster.until(
    'n4 has joined',
    () => world.client.maps.at(-1).map.nodes.length === 4 || spare.started,
  )
  await world.cluster.run(1_000)
  const script = world.write('n', increment('n', 2_000))
  await world.cluster.until('the script runs', () => world.running === 1)
  const drain = [world.cluster.followers()[0].name]
  expect(await world.wait(world.leader.node.operate({ do: 'change', change: { drain } }))).toMatchObject({
    ok: true,
  })
  expect(await world.wait(script)).toBe('1')
  expect(world.runs).toBeGreaterThan(1)
  expect(world.running).toBe(0)
})

it('a leadership transfer abandons the running batch of programs', async () => {
  const world = await ProgramWorld.start()
  const script = world.write('n', increment('n', 5_000))
  await world.cluster.until('the script runs', () => world.running === 1)
  const stopped = world.leader.stop()
  expect(await world.wait(script)).toBe('refused OVERLOADED')
  expect(world.running).toBe(0)
  await world.wait(stopped)
})

it('programs can read rows that are only on disk, and rerun only if they wrongly assumed a row was absent', async () => {
  const world = await ProgramWorld.start()
  for (const [key, value] of [
    ['{t}a', '{t}b'],
    ['{t}b', '41'],
    ['c', 'cold'],
  ])
    await world.wait(world.native.set(key, value))
  await world.restart()
  expect(await world.wait(world.write('new', increment('new')))).toBe('1')
  expect(world.runs).toBe(1)
  const follow = (host) => increment(read(host, '{t}a') || '{t}wrong')(host)
  expect(await world.wait(Promise.all(times(2, () => world.write('{t}', follow))))).toEqual(['42', '43'])
  expect(valueIn(await world.wait(world.native.get('{t}wrong')))).toBeNull()
  expect(await world.wait(world.readOnly('c', (host) => ({ reply: read(host, 'c') })))).toBe('cold')
})

it('a program draws the same random numbers when it runs again after a fetch', async () => {
  const world = await ProgramWorld.start()
  for (const key of ['write', 'readOnly']) await world.wait(world.native.set(key, 'cold'))
  await world.restart()
  const draws: number[] = []
  for (const how of ['write', 'readOnly'] as const)
    await world.wait(
      world[how](how, (host) => {
        draws.push(host.random(), host.random())
        return { reply: read(host, how) }
      }),
    )
  expect(draws.map((draw) => draws.indexOf(draw))).toEqual([0, 1, 0, 1, 4, 5, 4, 5])
})

it('a read-only program uses no log entry, and is abandoned if it yields', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v'))
  const { appliedIndex } = world.shard
  const get = (host) => ({ reply: `${read(host, 'k')} ${host.may('write', bytes('k'))}` })
  expect(await world.wait(world.readOnly('k', get))).toBe('v false')
  expect(await world.wait(world.readOnly('k', () => ({ yields: 1 })))).toBe('tooLarge')
  expect([world.shard.appliedIndex, world.running]).toEqual([appliedIndex, 0])
})

it('a read-only program sees a key as expired only after the log clock has passed its deadline', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v', 'always', 100))
  // The script holds back the sweep, and then extends the entry that it saw alive.
  const script = world.write('k', () => ({
    effects: [{ op: 'expire', key: bytes('k'), expiresAt: 0 }],
    yields: 300,
  }))
  await world.cluster.run(200)
  const get = world.readOnly('k', (host) => ({ reply: read(host, 'k') }))
  expect(await world.wait(Promise.all([get, script]))).toEqual(['v', 'OK'])
})

it('a read-only program sees a field as expired only after the log clock has passed its deadline', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v'))
  await world.cluster.run(200)
  const { appliedIndex } = world.shard
  let deadline = 0
  const get = (host) => {
    host.sawExpiry((deadline ||= host.now))
    return { reply: 'gone' }
  }
  for (const _ of [1, 2]) expect(await world.wait(world.readOnly('k', get))).toBe('gone')
  // Only the first read needs a tick.
  expect(world.shard.appliedIndex).toBe(appliedIndex + 1)
})

it('a blocked program is answered when its key changes, or after a second, and writes nothing', async () => {
  const world = await ProgramWorld.start()
  const { time } = world.cluster
  const block = (host) => (read(host, 'q') === '' ? { reply: 'empty', blocks: true } : { reply: 'ready' })
  const [{ appliedIndex }, start] = [world.shard, time.nowMs]
  expect(await world.wait(world.readOnly('q', block))).toBe('empty')
  expect(time.nowMs - start).toBeGreaterThan(990)
  expect(world.shard.appliedIndex).toBe(appliedIndex)
  const blocked = world.readOnly('q', block)
  await world.cluster.run(100)
  await world.wait(world.write('q', increment('q')))
  expect(await world.cluster.wait(blocked, 20)).toBe('ready')
})

it('the replies to a program, its retry and a later reader all wait for a silent near cache', async () => {
  const world = await ProgramWorld.start()
  await world.cacheSilently('{t}k')
  const answered: string[] = []
  const send = async (name: string, reply: Promise<string>): Promise<void> => {
    void reply.then((text) => answered.push(`${name} ${text}`))
    await world.cluster.run(30)
  }
  const get = (host) => ({ reply: read(host, '{t}k') })
  await send(
    'first',
    world.write('{t}', () => ({ reply: '1', effects: [put('{t}k', '1')] }), { sequence: 1 }),
  )
  await send('retry', world.write('{t}', increment('{t}k'), { sequence: 1 }))
  await send('writer', world.write('{t}', get, { sequence: 2 }))
  await send('reader', world.readOnly('{t}', get))
  expect(answered).toEqual([])
  await world.cluster.run(limits.nearWaitMs)
  expect(answered.toSorted()).toEqual(['first 1', 'reader 1', 'retry 1', 'writer 1'])
})

it('a large reply is never truncated, and its program is refused until the session has room for it', async () => {
  const world = await ProgramWorld.start()
  const large = (length) => (host) => ({ ...increment('n')(host), reply: 'x'.repeat(length) })
  expect(await world.wait(world.write('n', large(1_500_000)))).toHaveLength(1_500_000)
  expect(await world.wait(world.write('n', large(1_500_000)))).toBe('SESSION_WINDOW')
  expect(await world.wait(world.write('n', large(1_500_000), { ackedUpTo: 2 }))).toHaveLength(1_500_000)
  expect(await world.wait(world.write('n', large(programLimits.storedReplyBytes + 1)))).toBe('tooLarge')
  expect(valueIn(await world.wait(world.native.get('n')))).toBe('2')
})

it('a program is admitted according to the bytes that it adds, against the size limit and the pinned quota', async () => {
  const world = await ProgramWorld.start({ maxBytes: 100_000 })
  const store = (key, length, pinned) =>
    world.wait(world.write(key, () => ({ effects: [put(key, 'x'.repeat(length), { pinned })] })))
  expect(await store('huge', 200_000, false)).toBe('refused OVERLOADED')
  expect(await store('lock', 9_000, true)).toBe('OK')
  expect(await store('second', 2_000, true)).toBe('pinnedFull')
  expect(await store('lock', 9_000, true)).toBe('OK')
})

it('a pinned database has its own quota, and still accepts programs that remove data when it is full', async () => {
  const world = await ProgramWorld.start({ maxBytes: 100_000 })
  const store = (key, length, removesFirst = false) =>
    world.wait(
      world.write(key, () => ({ effects: [put(key, 'x'.repeat(length), { pinned: true })], removesFirst })),
    )
  const pin = async (key, length) => {
    const set = {
      ...put(key, 'x'.repeat(length)),
      op: 'set',
      condition: { type: 'always' },
      ttl: 0,
      evict: false,
    }
    return codeOf(
      await world.wait(world.native.commands((sequence) => [{ ...set, sequence, notAfter: Infinity }])),
    )
  }
  await world.wait(world.native.set('cached', 'x'.repeat(80_000)))
  expect(await pin('\0db16\0{16}a', 20_000)).toBe('answers')
  expect(await store('\0db16\0{16}b', 29_000)).toBe('OK')
  expect(await store('\0db16\0{16}c', 2_000)).toBe('databaseFull')
  expect(await pin('\0db16\0{16}c', 2_000)).toBe('refused OVERLOADED')
  expect(await store('\0db16\0{16}c', 2_000, true)).toBe('OK')
  expect(await store('\0db17\0{17}a', 49_000)).toBe('OK')
  expect(await store('lock', 9_000)).toBe('OK')
  await world.cluster.run(500)
  expect(world.shard.evictions).toBe(0)
})

it('with full disks, a program that stores a value is refused, but a program that shrinks or deletes a value runs', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('k', 'v'))
  await world.cluster.fill(...world.cluster.machines.map(({ disk }) => disk))
  await world.cluster.run(2_000)
  await world.connect()
  expect(await world.wait(world.write('n', increment('n')))).toBe('refused DISK_FULL')
  expect(await world.wait(world.write('k', () => ({ effects: [put('k', '')] })))).toBe('OK')
  expect(await world.wait(world.write('k', () => ({ effects: [{ op: 'delete', key: bytes('k') }] })))).toBe(
    'OK',
  )
})

it('the oldest program of a session is not blocked by the large replies of later programs', async () => {
  const world = await ProgramWorld.start()
  const send = (sequence, length) =>
    world.wait(world.write('n', () => ({ reply: 'x'.repeat(length) }), { sequence }))
  expect(await send(2, 2_000_000)).toHaveLength(2_000_000)
  expect(await send(3, 200_000)).toBe('SESSION_WINDOW')
  expect(await send(1, 200_000)).toHaveLength(200_000)
})

it('a program is not abandoned because of the work that other programs in its batch do', async () => {
  const world = await ProgramWorld.start()
  await world.wait(world.native.set('cold', '1'))
  await world.restart()
  const replies = [
    world.write('n', increment('n', 5)),
    world.write('cold', increment('cold')),
    world.write('other', () => ({ work: 2_000_000 })),
  ]
  expect(await world.wait(Promise.all(replies))).toEqual(['1', '2', 'OK'])
})

it('a program that cannot wait is given up after it has run alone, and the next program still runs', async () => {
  const world = await ProgramWorld.start()
  await world.wait(
    world.write('{t}', () => ({ effects: times(300, (at) => put(`{t}${at}`, String(at + 1))) })),
  )
  await world.restart()
  const follow = (host) => ({ reply: times(300, String).reduce((at) => read(host, `{t}${at}`), '0') })
  const replies = [
    world.write('n', increment('n', 5)),
    world.write('{t}', follow),
    world.write('n', increment('n')),
  ]
  expect(await world.wait(Promise.all(replies))).toEqual(['1', 'tooLarge', '2'])
})

it('a read-only program follows a chain of 100 keys that are only on disk', async () => {
  const world = await ProgramWorld.start()
  await world.wait(
    world.write('{t}', () => ({ effects: times(100, (at) => put(`{t}${at}`, String(at + 1))) })),
  )
  await world.restart()
  const follow = (host) => ({ reply: times(100, String).reduce((at) => read(host, `{t}${at}`), '0') })
  expect(await world.wait(world.readOnly('{t}', follow))).toBe('100')
})
