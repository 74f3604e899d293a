// Slots move from shard to shard at any moment, and everything else goes wrong beside that. No operation happens twice, each says honestly
// what is known, and none floods the nodes (docs/internals/sessions.md, "Clients while slots move").
import { encodeServerFrame, slotOf } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { type Cache, connect } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster, must, type ScriptedResponse } from '../support/fake-cluster.ts'
import { outcomeOf, tap, type Tap } from '../support/network-tap.ts'
import { type Fates, fateful, MovingSlots, type Trouble } from '../support/moving-slots.ts'
import { ending, refused } from '../support/scripted.ts'

const RUNS = runsOf(60)
const TIMEOUT_MS = 900
const OPERATIONS = 24
/** At how many moments operations begin. */
const BURSTS = 5
const tags = ['a', 'b', 'c'] as const
const slots = tags.map((tag) => slotOf(Buffer.from(`{${tag}}`)))

interface Scenario {
  readonly trouble: Trouble
  readonly fates: Fates
  /** Mean time between two steps of moves, ms. */
  readonly stepMs: number
}

type Outcome = 'ok' | 'not-done' | 'unknown'

interface ScenarioResult {
  /** By key, how each operation ended, and how it had to by what the client had heard. */
  readonly ends: Map<string, { readonly outcome: Outcome; readonly due: Outcome; readonly tookMs: number }>
  readonly cluster: FakeCluster
  readonly observed: Tap
}

/** Runs operations of one client, each on a key of its own, and then waits until nothing of them is under way any more. */
async function runScenario(seed: number, { trouble, fates, stepMs }: Scenario): Promise<ScenarioResult> {
  const random = createSeededRandom(seed)
  const cluster = await createFakeCluster({ shards: 3 })
  const { time } = cluster
  for (const group of cluster.groups.values()) group.leader = cluster.node(group.group - 1).address
  const observed = tap(cluster.runtime.network)
  const ends: ScenarioResult['ends'] = new Map()
  const runtime = { ...cluster.runtime, network: observed.network }
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: TIMEOUT_MS }))
  const moving = new MovingSlots(cluster, slots, random, trouble)
  let isMoving = true
  const later = (meanMs: number, run: () => void): void => {
    time.timers.after(2 * meanMs * random.next(), () => {
      if (!isMoving) return
      run()
      later(meanMs, run)
    })
  }
  for (const slot of slots) later(stepMs, () => moving.step(slot))
  later(500, () => moving.publish())
  cluster.script = fateful(cluster, moving, random, fates)
  const operations = Array.from({ length: OPERATIONS }, async (_, at) => {
    const key = `{${must(tags[at % tags.length])}}${at}`
    // Those of one moment travel in one request, and the slots of some of them may be gone.
    const startedAt = time.nowMs + 50 * (at % BURSTS)
    await new Promise<void>((resolve) => void time.timers.after(startedAt - time.nowMs, resolve))
    const observer = ({ outcome }: { readonly outcome: Outcome }): void =>
      void ends.set(key, { outcome, due: outcomeOf(observed, key), tookMs: time.nowMs - startedAt })
    await ending(cache.incr(key, 1, { observer, ...(at % 4 === 0 ? { ttl: 60_000 } : {}) }))
  })
  await time.until(Promise.all(operations))
  isMoving = false
  // What is late takes effect now, if it ever does.
  await time.run(3_000)
  moving.rest()
  return { ends, cluster, observed }
}

/** Returns how often each operation has happened, wherever its key is now. */
function counts({ cluster, ends }: ScenarioResult): Map<string, number> {
  const happened = new Map([...ends.keys()].map((key) => [key, 0]))
  for (const { entries } of cluster.groups.values())
    for (const [key, { value }] of entries)
      if (value.type === 'integer') happened.set(key, (happened.get(key) ?? 0) + value.integer)
  return happened
}

const allowedCounts = { ok: [1], 'not-done': [0], unknown: [0, 1] } as const

const fraction = (most: number): fc.Arbitrary<number> => fc.double({ min: 0, max: most, noNaN: true })
const stories = fc.record({
  trouble: fc.record({ refusedEarly: fraction(1), hinted: fraction(1), misled: fraction(0.5) }),
  fates: fc.record({
    lost: fraction(0.15),
    cut: fraction(0.1),
    late: fraction(0.15),
    slow: fraction(0.15),
    twice: fraction(0.15),
    leaderLost: fraction(0.05),
    sessionsLost: fc.constantFrom(0, 0, 0, 0.02),
  }),
  stepMs: fc.constantFrom(5, 50, 400),
})

test('H2, H12, H13: under slot moves and lost messages, an operation applies at most once and its outcome is true', async () => {
  const seen = { ok: 0, 'not-done': 0, unknown: 0, settled: 0, attempts: 0, dials: 0 }
  const property = fc.property(fc.integer(), stories, async (seed, scenario) => {
    const end = await runScenario(seed, scenario)
    expect(end.ends.size).toBe(OPERATIONS)
    for (const [key, count] of counts(end)) {
      const { outcome, due, tookMs } = must(end.ends.get(key))
      expect(outcome).toBe(due)
      expect(allowedCounts[outcome]).toContain(count)
      expect(tookMs).toBeLessThanOrEqual(TIMEOUT_MS + 5)
      seen[outcome] += 1
    }
    const { attempts, settled, dials } = end.observed
    seen.settled += settled.size
    seen.attempts += attempts.length
    seen.dials += dials()
  })
  await fc.assert(property, { numRuns: RUNS })
  // Each of the ways in which an operation can end was gone, many a time.
  for (const ends of ['ok', 'not-done', 'unknown', 'settled'] as const)
    expect(seen[ends]).toBeGreaterThan(RUNS / 10)
  // Even here, where slots may leave every 5 ms and every third request may fail, nobody floods the nodes.
  expect(seen.attempts / (RUNS * OPERATIONS)).toBeLessThan(8)
  expect(seen.dials / RUNS).toBeLessThan(15)
})

const noFaults: Fates = { lost: 0, cut: 0, late: 0, slow: 0, twice: 0, leaderLost: 0, sessionsLost: 0 }

test('64 callers of a key whose slot moves see no error, and need no new map or connection', async () => {
  const random = createSeededRandom(5)
  const cluster = await createFakeCluster({ shards: 3 })
  const { time } = cluster
  for (const group of cluster.groups.values()) group.leader = cluster.node(group.group - 1).address
  const observed = tap(cluster.runtime.network)
  const runtime = { ...cluster.runtime, network: observed.network }
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  const moving = new MovingSlots(cluster, slots, random, { refusedEarly: 0.5, hinted: 1, misled: 0 })
  cluster.script = fateful(cluster, moving, random, noFaults)
  const slot = must(slots[0])
  const endAt = time.nowMs + 4_000
  const move = (): void => {
    if (time.nowMs >= endAt) return
    moving.step(slot)
    time.timers.after(10, () => {
      moving.step(slot)
      time.timers.after(190, move)
    })
  }
  move()
  let count = 0
  let longestMs = 0
  const callers = Array.from({ length: 64 }, async () => {
    while (time.nowMs < endAt) {
      const startedAt = time.nowMs
      await cache.incr('{a}')
      count += 1
      longestMs = Math.max(longestMs, time.nowMs - startedAt)
    }
  })
  await time.until(Promise.all(callers))
  expect(await time.until(cache.get('{a}'))).toBe(count)
  expect(moving.moved).toBeGreaterThan(5)
  expect(observed.dials()).toBe(3)
  // The slot stands still for 10 ms. Who comes then asks again after 20 ms at most, and behind that after the usual 100 ms.
  expect(longestMs).toBeLessThan(150)
  expect(observed.attempts.length / count).toBeLessThan(1.2)
})

describe('a key in a moving slot', () => {
  const key = '{a}key'
  const slot = slotOf(Buffer.from(key))

  /** A client of three shards, of which the first has the slot, and the moves of that slot. */
  async function open(): Promise<{
    cluster: FakeCluster
    cache: Cache
    go: (to: number) => void
    observed: Tap
  }> {
    const cluster = await createFakeCluster({ shards: 3 })
    const slotMap = cluster.map.slots.slice()
    slotMap[slot] = 1
    cluster.map = { ...cluster.map, slots: slotMap }
    // The others count differently: a version that came from there could be lower.
    cluster.group(1).lastVersion = 1_000
    const observed = tap(cluster.runtime.network)
    const runtime = { ...cluster.runtime, network: observed.network }
    const cache = await cluster.time.until(connect(cluster.addresses, { runtime }))
    const random = createSeededRandom(3)
    const moving = new MovingSlots(cluster, [slot], random, { refusedEarly: 0, hinted: 1, misled: 0 })
    cluster.script = fateful(cluster, moving, random, noFaults)
    return { cluster, cache, observed, go: (to) => moving.go(slot, to) }
  }

  test('the versions of a key keep increasing across slot moves, and conditional writes still apply', async () => {
    const { cluster, cache, go } = await open()
    const { time } = cluster
    let { version } = await time.until(cache.set(key, 0))
    for (const to of [2, 3, 1, 3]) {
      go(to)
      const next = await time.until(cache.set(key, to, { ifVersion: version }))
      expect([next.applied, next.version > version]).toEqual([true, true])
      ;({ version } = next)
    }
  })

  test('getOrSet runs one loader across slot moves, and stores the value in the slot’s final shard', async () => {
    const { cluster, cache, go } = await open()
    const { time } = cluster
    let loads = 0
    const loader = async (): Promise<string> => {
      loads += 1
      go(2)
      await new Promise<void>((resolve) => void time.timers.after(100, resolve))
      go(3)
      return `load ${loads}`
    }
    const callers = Array.from({ length: 8 }, () => cache.getOrSet(key, loader))
    expect(new Set(await time.until(Promise.all(callers)))).toEqual(new Set(['load 1']))
    expect([...cluster.group(3).entries.keys()]).toEqual([key])
  })

  test.each(['linearizable', 'lease', 'stale'] as const)(
    'a %s read finds a key after its slot has moved, without a new map',
    async (consistency) => {
      const { cluster, cache, go, observed } = await open()
      const { time } = cluster
      for (const to of [1, 2, 3, 1]) {
        go(to)
        await time.until(cache.set(key, to))
        go((to % 3) + 1)
        expect(await time.until(cache.get(key, { consistency }))).toBe(to)
      }
      expect(observed.dials()).toBeLessThanOrEqual(3)
    },
  )

  test('a scan returns each entry once, even if the slot moves between pages', async () => {
    const { cluster, cache, go } = await open()
    const { time } = cluster
    const keys = Array.from({ length: 20 }, (_, at) => `{a}${String.fromCodePoint(97 + at)}`)
    await time.until(cache.setMany(keys.map((name) => [name, 1])))
    const found: string[] = []
    const walk = async (): Promise<void> => {
      for await (const { key: name } of cache.scan('{a}')) {
        found.push(name)
        if (found.length % 4 === 1) go((found.length % 3) + 1)
      }
    }
    await time.until(walk())
    expect(found).toEqual(keys)
  })

  /** Makes a map by which the second shard has the slot, and all others of the first shard if that is `gone`. */
  function remap(cluster: FakeCluster, gone?: number): void {
    const { map } = cluster
    const slotMap = map.slots.map((group, at) => (at === slot || group === gone ? 2 : group))
    const groups = map.groups.filter(({ group }) => group !== gone)
    cluster.map = { ...map, epoch: map.epoch + 1, slots: slotMap, groups }
  }

  /** Tells the client such a map. */
  function publish(cluster: FakeCluster, gone?: number): void {
    remap(cluster, gone)
    for (const node of cluster.nodes) cluster.send(node, { type: 'map', map: cluster.map })
  }

  /** Lets the next request with commands meet this fate. */
  function befall(cluster: FakeCluster, response: ScriptedResponse): void {
    const { script } = cluster
    cluster.script = (received, node, connection) => {
      if (received.type !== 'write' || received.section.kind !== 'commands')
        return script(received, node, connection)
      cluster.script = script
      return response
    }
  }

  test.each(['apply', 'silent'] as const)(
    'a write applies once if its shard leaves the map after the first attempt was lost (%s)',
    async (response) => {
      const { cluster, cache, go } = await open()
      const { time } = cluster
      await time.until(cache.set(key, 0))
      befall(cluster, response)
      const counted = cache.incr(key, 1, { timeout: 900 })
      await time.run(100)
      go(2)
      publish(cluster, 1)
      expect(await time.until(counted)).toBe(1)
      expect(await time.until(cache.get(key))).toBe(1)
    },
  )

  test('a late answer for a write’s old session and sequence does not affect its retry at the new shard', async () => {
    const { cluster, cache, go } = await open()
    const { time } = cluster
    const other = must(
      ['b', 'c', 'd', 'e'].find((name) => cluster.map.slots[slotOf(Buffer.from(name))] === 1),
    )
    await time.until(cache.setMany([key, other].map((name) => [name, 0])))
    const { script } = cluster
    let isFirst = true
    cluster.script = (received, node, connection) => {
      if (received.type !== 'write' || received.section.kind !== 'commands')
        return script(received, node, connection)
      const { requestId, section } = received
      // What asks the first shard to settle is answered, and what the second one gets is lost.
      if (!isFirst) return section.commands.every(({ settles }) => settles === true) ? 'serve' : 'silent'
      isFirst = false
      // Both operations travel in the first request, so its answer is awaited for as long as one of them needs it.
      time.timers.after(500, () => {
        const answers = cluster.apply(cluster.group(1), section)
        const reply = { type: 'answers', requestId, leaderTime: cluster.logTime(), answers } as const
        connection.send(encodeServerFrame({ type: 'replies', mapEpoch: 0, replies: [reply] }))
      })
      return 'silent'
    }
    const controller = new AbortController()
    time.timers.after(550, () => controller.abort())
    const ends = [key, other].map((name) =>
      ending(cache.incr(name, 1, { timeout: 900, ...(name === key ? { signal: controller.signal } : {}) })),
    )
    await time.run(100)
    go(2)
    publish(cluster)
    expect(await time.until(Promise.all(ends))).toEqual([{ code: 'ABORTED', outcome: 'unknown' }, { ok: 1 }])
  })

  test('a client with an outdated map sends only a few requests to a shard that was removed', async () => {
    const { cluster, cache, go, observed } = await open()
    const { time } = cluster
    go(2)
    remap(cluster, 1)
    const { script } = cluster
    cluster.script = (received, node, connection) =>
      received.group === 1 ? refused('WRONG_SHARD') : script(received, node, connection)
    const [received, dialled] = [cluster.received.length, observed.dials()]
    expect(await time.until(cache.incr(key))).toBe(1)
    await time.run(10_000)
    expect(observed.dials() - dialled).toBeLessThanOrEqual(2)
    expect(cluster.received.length - received).toBeLessThan(10)
  })

  test('a write whose shard no node knows any more ends as unknown, after a bounded number of requests', async () => {
    const { cluster, cache, go, observed } = await open()
    const { time } = cluster
    await time.until(cache.set(key, 0))
    befall(cluster, 'silent')
    const counted = ending(cache.incr(key, 1, { timeout: 3_000 }))
    await time.run(100)
    go(2)
    publish(cluster, 1)
    const { script } = cluster
    cluster.script = (received, node, connection) =>
      received.group === 1 ? refused('WRONG_SHARD') : script(received, node, connection)
    const [received, dialled] = [observed.attempts.length, observed.dials()]
    expect(await time.until(counted)).toMatchObject({ outcome: 'unknown' })
    expect(observed.attempts.length - received).toBeLessThan(80)
    expect(observed.dials() - dialled).toBeLessThanOrEqual(2)
  })
})

test('the client drops a hint to a shard that has returned the slot, even if that shard’s leader names itself', async () => {
  const cluster = await createFakeCluster({ shards: 3 })
  const { time, runtime } = cluster
  const slot = slotOf(Buffer.from('key'))
  const from = must(cluster.map.slots[slot])
  const to = (from % 3) + 1
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  await time.until(cache.set('key', 1))
  let hasMoved = false
  cluster.script = (received, { address }, connection) => {
    if (received.type !== 'write' || received.section.kind !== 'commands') return 'serve'
    if (received.group === to) return refused('MOVED', cluster.group(to).leader)
    if (hasMoved || address !== cluster.group(from).leader) return 'serve'
    hasMoved = true
    const hint = { from, to, leader: cluster.group(to).leader, slots: [slot] }
    connection.send(encodeServerFrame({ type: 'hints', hints: [hint] }))
    return refused('MOVED', address)
  }
  const startedAt = time.nowMs
  await time.until(cache.set('key', 2))
  expect(time.nowMs - startedAt).toBeLessThan(500)
})
