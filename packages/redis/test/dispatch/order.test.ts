// The commands of one connection on one key take effect in their order, whatever happens to their attempts (docs/correctness.md, rule 33).
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Command, limits, slotOf } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { createFakeCluster, type FakeCluster } from '../../../client/test/support/fake-cluster.ts'
import { fateful, MovingSlots } from '../../../client/test/support/moving-slots.ts'
import { refused } from '../../../client/test/support/scripted.ts'
import { connectFake, TIMEOUT_MS } from '../support/fake-port.ts'
import { possibleValues, textOf, withArguments } from '../support/key-model.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'

const RUNS = Number(process.env['REDIS_STREAMS'] ?? 30)
const KEYS = ['a', 'b']

/** The fake cluster runs no programs. program-order.test.ts has those. */
const step = fc.record({
  name: fc.constantFrom('SET', 'SET', 'INCRBY', 'INCRBY', 'GET', 'GET', 'DEL', 'EXPIRE'),
  key: fc.constantFrom(...KEYS),
  pauseMs: fc.constantFrom(0, 0, 0, 0, 1, 3, 200),
})

function storedValue({ groups }: FakeCluster, key: string): number | null {
  const value = [...groups.values()].find(({ entries }) => entries.has(key))?.entries.get(key)?.value
  return value?.type === 'integer' ? value.integer : null
}

/** The commands of each section that has reached a node. */
const sectionsIn = ({ received: requested }: FakeCluster): (readonly Command[])[] =>
  requested.flatMap(({ request }) =>
    request.type === 'write' && request.section.kind === 'commands' ? [request.section.commands] : [],
  )

const fraction = (most: number) => fc.double({ min: 0, max: most, noNaN: true })
const troubles = fc.record({
  overloaded: fc.constantFrom(0, 0.2, 0.5),
  stepMs: fc.constantFrom(20, 400, 100_000),
  moves: fc.record({ refusedEarly: fraction(1), hinted: fraction(1), misled: fraction(0.5) }),
  fates: fc.record({
    lost: fc.constantFrom(0, 0.1, 0.4),
    cut: fraction(0.1),
    late: fc.constantFrom(0, 0.1, 0.3),
    slow: fraction(0.15),
    twice: fraction(0.15),
    leaderLost: fc.constantFrom(0, 0.1),
    sessionsLost: fc.constantFrom(0, 0, 0, 0.03),
  }),
})

test('the commands of a key keep their order despite lost messages, new leaders, refusals and slot moves', async () => {
  const seen = { failures: 0, series: 0, moves: 0 }
  const plans = fc.array(step, { minLength: 8, maxLength: 28 })
  const property = fc.property(fc.integer(), plans, troubles, async (seed, plan, trouble) => {
    const random = createSeededRandom(seed)
    const cluster = await createFakeCluster({ shards: 3 })
    const { time } = cluster
    const port = await connectFake(cluster)
    const slots = KEYS.map((key) => slotOf(Buffer.from(key)))
    const moving = new MovingSlots(cluster, slots, random, trouble.moves)
    let isMoving = true
    const repeat = (meanMs: number, run: () => void): void =>
      void time.timers.after(2 * meanMs * random.next(), () => {
        if (!isMoving) return
        run()
        repeat(meanMs, run)
      })
    for (const slot of slots) repeat(trouble.stepMs, () => moving.step(slot))
    repeat(500, () => moving.publish())
    const meetFate = fateful(cluster, moving, random, trouble.fates)
    cluster.script = (requested, node, link) =>
      random.next() < trouble.overloaded
        ? refused('OVERLOADED', node.address)
        : meetFate(requested, node, link)

    const steps = withArguments(plan)
    for (const one of steps) {
      if (one.pauseMs > 0) await time.run(one.pauseMs)
      port.send([textOf(one)])
    }
    const replies = await port.answers()
    isMoving = false
    // An attempt that is late takes effect now, if it ever does.
    await time.run(3_000)
    port.socket.destroy()

    expect(replies).toHaveLength(steps.length)
    const answered = steps.map((one, at) => ({ ...one, reply: replies[at] ?? '' }))
    for (const key of KEYS)
      expect(possibleValues(answered.filter((one) => one.key === key))).toContain(storedValue(cluster, key))
    seen.failures += replies.filter((reply) => reply.endsWith('may have been done')).length
    seen.series += sectionsIn(cluster).filter((commands) => commands.length > KEYS.length).length
    seen.moves += moving.moved
  })
  await fc.assert(property, { numRuns: RUNS })
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(0)
})

async function quietPort() {
  const cluster = await createFakeCluster({ shards: 1 })
  const port = await connectFake(cluster)
  port.send(['DEL warm-up'])
  await port.answers()
  cluster.received.length = port.writes.length = 0
  const sendRequest = (...commands: string[]): Promise<string[]> => {
    port.send(commands)
    return port.answers()
  }
  const sections = (): string[] =>
    sectionsIn(cluster).map((commands) => commands.map(({ op }) => op).join(' '))
  return { ...port, cluster, sendRequest, sections }
}

test('pipelined writes of one key share a commit, its reads share a request, and replies share a socket write', async () => {
  const { sendRequest, sections, cluster, writes } = await quietPort()
  const replies = await sendRequest(
    'SET a 5 EX 9',
    'EXPIRE a 7',
    'INCR a',
    'DECRBY a 0',
    'GET a',
    'GET a',
    'DEL a',
    'DEL a',
  )
  expect(replies).toEqual(['+OK', ':1', ':6', ':6', '6', '6', ':1', ':0'])
  expect(sections()).toEqual(['set touch incr incr', 'del del'])
  expect(
    cluster.received.flatMap(({ request }) => (request.type === 'read' ? request.keys : [])),
  ).toHaveLength(1)
  expect(writes[0]).toMatch(/^\+OK\r\n:1\r\n:6\r\n:6/)
})

test('on a full disk, the SET of a pipeline is refused, but the DELs around it succeed', async () => {
  const { sendRequest, cluster } = await quietPort()
  cluster.script = (requested) =>
    requested.type === 'write' &&
    requested.section.kind === 'commands' &&
    requested.section.commands.some(({ op }) => op !== 'del')
      ? refused('DISK_FULL')
      : 'serve'
  expect(await sendRequest('DEL a', 'SET a 1', 'DEL a')).toEqual([
    ':0',
    expect.stringContaining('DISK_FULL'),
    ':0',
  ])
})

test('a SET with an unknown outcome is not applied after the next one, even by a leader whose clock is behind', async () => {
  const { cluster, cache, send, answers } = await quietPort()
  const { time, logTime } = cluster
  const endsAt = time.nowMs + TIMEOUT_MS
  let isFirstAttempt = true
  cluster.script = (requested) => {
    if (requested.type !== 'write' || requested.section.kind !== 'commands' || time.nowMs >= endsAt)
      return 'serve'
    if (!requested.section.commands.some(({ key }) => String.fromCodePoint(...key) === 'a'))
      return isFirstAttempt ? 'silent' : 'serve'
    cluster.logTime = () => logTime() - 400
    if (isFirstAttempt)
      time.timers.after(TIMEOUT_MS + 300, () => void cluster.apply(cluster.group(1), requested.section))
    isFirstAttempt = false
    return 'silent'
  }
  // Other writes fill the first session, so that the two commands get different ones. In one session, the second would acknowledge the
  // first, and the shard would refuse the late attempt for that reason.
  for (let at = 0; at < limits.sessionWindow; at += 1) void cache.set(`other${at}`, 0)
  send(['SET a 1'])
  await time.run(TIMEOUT_MS - 10)
  send(['SET a 2'])
  expect(await answers()).toEqual([expect.stringMatching(/may have been done$/), '+OK'])
  await time.run(3_000)
  expect(storedValue(cluster, 'a')).toBe(2)
})

test('a long pipeline on one key is sent in batches of at most 256 commands, and fewer for large values', async () => {
  const { sendRequest, cluster } = await quietPort()
  const counts = Array.from({ length: 2_000 }, (_, at) => `:${at + 1}`)
  expect(await sendRequest(...counts.map(() => 'INCR a'))).toEqual(counts)
  expect(Math.max(...sectionsIn(cluster).map(({ length }) => length))).toBe(256)
  cluster.received.length = 0
  await sendRequest(...Array.from({ length: 100 }, () => `SET a ${'x'.repeat(60_000)}`))
  expect(Math.max(...sectionsIn(cluster).map(({ length }) => length))).toBe(4)
})

test('a throttled connection stops reading only when its buffer limit is reached, and loses no command', async () => {
  const cluster = await createFakeCluster({ shards: 1 })
  const held = { isHeld: true, resume: (): void => undefined }
  const { socket, send, answers } = await connectFake(cluster, {
    openShare: (_, resume) => {
      held.resume = resume
      return { ...unthrottledFlow(), mayBegin: () => !held.isHeld }
    },
  })
  const sets = Array.from({ length: 40 }, (_, at) => `SET key${at} ${'x'.repeat(1_000)}`)
  send(sets)
  await nextTurn()
  expect(socket.isPaused()).toBe(false)
  send(sets)
  await nextTurn()
  expect([socket.isPaused(), sectionsIn(cluster)]).toEqual([true, []])
  send(sets)
  held.isHeld = false
  held.resume()
  expect(await answers()).toEqual([...sets, ...sets, ...sets].map(() => '+OK'))
  expect(socket.isPaused()).toBe(false)
})

test('native commands clamp a time to live of more than ten years', async () => {
  const { sendRequest, cluster } = await quietPort()
  const replies = await sendRequest('SET a 1 EX 2147483647', 'EXPIREAT a 99999999999', 'SETEX b 2147483647 1')
  expect(replies).toEqual(['+OK', ':1', '+OK'])
  const ttls = sectionsIn(cluster).flatMap((commands) => commands.map((one) => 'ttl' in one && one.ttl))
  expect(ttls).toEqual([limits.ttlMs, limits.ttlMs, limits.ttlMs])
})
