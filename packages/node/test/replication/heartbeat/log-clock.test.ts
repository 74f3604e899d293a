import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { limits } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import { LeaderClock, type LeaderClockDeps } from '../../../src/replication/group/leader-clock.ts'
import { QuorumClock } from '../../../src/replication/heartbeat/quorum-clock.ts'
import { PeerHealth } from '../../../src/replication/heartbeat/peer-health.ts'
import { agreedTime, type QuorumTime, LogClock } from '../../../src/replication/heartbeat/log-clock.ts'

/** The time that all clocks show. */
const all = (wallMs: number): QuorumTime => ({ reached: wallMs, atMost: wallMs })

it("a leader's clock extrapolates the agreed time, and polls it at most every 10 ms", () => {
  let nowMs = 0
  let ahead = 5_000
  let polls = 0
  const agreed = (): QuorumTime => {
    polls += 1
    return all(nowMs + ahead)
  }
  const shared = new QuorumClock(agreed, () => 0)
  const host = {
    now: () => nowMs,
    map: { map: null, nodeOf: () => 'n' },
    peerHealth: { clockOf: () => shared },
  }
  const configuration = { voters: [1], outgoing: [], learners: [], learnersNext: [] }
  const clock = new LeaderClock({
    group: 1,
    host: host as unknown as LeaderClockDeps['host'],
    configuration: () => configuration,
  })
  clock.begin(0, 0)
  expect(clock.read()).toBe(5_000)
  ahead = 9_000
  nowMs = 9
  expect([clock.read(), clock.read(), polls]).toEqual([5_009, 5_009, 1])
  nowMs = 10
  expect([clock.read(), polls]).toEqual([9_010, 2])
})

it('a node reports how far its clock is from the agreed time, or null if too few peers are heard', () => {
  const ahead = (own: number, ...others: readonly number[]): number | null => {
    const heard = new PeerHealth('own', { monotonicMs: () => 100, wallMs: () => own })
    heard.setMembers(new Set(others.map((_, at) => `n${at}`)))
    for (const [at, wallMs] of others.entries()) if (wallMs > 0) heard.recordClock(`n${at}`, wallMs, 99)
    return heard.clockAheadMs()
  }
  expect(ahead(3_600_000, 1_000, 1_003)).toBe(3_598_997)
  expect(ahead(1_000, 3_600_000, 3_600_000)).toBe(-3_599_000)
  expect(ahead(1_000, 1_000, 3_600_000)).toBe(0)
  expect(ahead(1_000, 3_600_000)).toBe(0)
  expect(ahead(1_000, 0, 0)).toBeNull()
  expect(ahead(1_000)).toBe(0)
})

it("groups on the same nodes share one agreed clock, and a leader's clock follows changes of its members at once", () => {
  const peerHealth = new PeerHealth('own', { monotonicMs: () => 100, wallMs: () => 1_000 })
  peerHealth.setMembers(new Set(['a', 'b', 'c']))
  for (const [peer, wallMs] of Object.entries({ a: 1_000, b: 9_000, c: 9_000 }))
    peerHealth.recordClock(peer, wallMs, 99)
  expect(peerHealth.clockOf(['own', 'a'])).toBe(peerHealth.clockOf(['own', 'a']))
  expect(peerHealth.clockOf(['own', 'a'])).not.toBe(peerHealth.clockOf(['own', 'b']))
  const nodes = ['own', 'a', 'b', 'c']
  const members = (voters: readonly number[]): Configuration => ({
    voters,
    outgoing: [],
    learners: [],
    learnersNext: [],
  })
  const map: { map: object; nodeOf: (group: number, one: number) => string | null } = {
    map: {},
    nodeOf: (_group, one) => nodes[one] ?? null,
  }
  let configuration = members([0, 1])
  const host = { now: () => 100, map, peerHealth } as unknown as LeaderClockDeps['host']
  const clock = new LeaderClock({ group: 1, host, configuration: () => configuration })
  clock.begin(0, 100)
  expect(clock.read()).toBe(1_000)
  configuration = members([0, 2, 3])
  expect(clock.read()).toBe(9_000)
  // The map now says that the replicas lie elsewhere.
  const again = new LeaderClock({ group: 2, host, configuration: () => configuration })
  nodes.splice(2, 2, 'a', 'a')
  again.begin(0, 100)
  expect(again.read()).toBe(1_000)
  nodes.splice(2, 2, 'b', 'c')
  expect(again.read()).toBe(1_000)
  map.map = {}
  expect(again.read()).toBe(9_000)
})

describe('the log clock', () => {
  it('the log clock starts at the stamp of the last log entry and advances with monotonic time', () => {
    const clock = new LogClock()
    clock.begin(1_000, 50)
    expect(clock.read(50, null)).toBe(1_000)
    expect(clock.read(80, null)).toBe(1_030)
  })

  it('the log clock jumps forward to an agreed clock that is ahead', () => {
    const clock = new LogClock()
    clock.begin(1_000, 0)
    expect(clock.read(10, all(5_000))).toBe(5_000)
    expect(clock.read(20, all(5_005))).toBe(5_010)
  })

  it('a log clock that runs fast is capped at the agreed clock plus the tolerated skew', () => {
    const clock = new LogClock()
    clock.begin(1_000, 0)
    clock.read(0, all(10_000))
    // The leader's own clock runs twice as fast as the right one.
    for (let now = 10; now <= 5_000; now += 10)
      expect(clock.read(now, all(10_000 + now / 2))).toBe(
        10_000 + Math.min(now, now / 2 + limits.clockSkewMs),
      )
  })

  it.each([
    [2, 1],
    [2, 7],
    [1.083, 1],
    [1.01, 3],
  ])(
    "under steady writes, the log clock stays near the true time if the leader's clocks run %s times as fast",
    (rate, gapMs) => {
      const clock = new LogClock()
      clock.begin(0, 0)
      let heard = [{ wallMs: 0, receivedAt: 0 }]
      let worst = 0
      for (let right = 0; right <= 60_000; right += gapMs) {
        const now = right * rate
        // The others report their clocks with each heartbeat. In between the leader carries them on by its own clock.
        if (right % 50 < gapMs) heard = [right, right].map((wallMs) => ({ wallMs, receivedAt: now }))
        const stamp = clock.read(now, agreedTime([{ wallMs: now, receivedAt: now }, ...heard], now))
        worst = Math.max(worst, stamp - right)
      }
      expect(worst).toBeLessThanOrEqual(limits.clockSkewMs + 100)
    },
  )

  it('the log clock keeps running if a wrong clock pulls the agreed time back', () => {
    // One of the two clocks that are left is half a minute behind, and nothing was written for a minute.
    const clock = new LogClock()
    clock.begin(0, 0)
    expect(clock.read(60_000, all(60_000))).toBe(60_000)
    const stamp = clock.read(60_700, { reached: 30_700, atMost: 60_700 })
    expect(stamp).toBe(60_700)
    expect(clock.read(61_700, { reached: 31_700, atMost: 61_700 })).toBe(stamp + 1_000)
  })

  it('a log clock that is far ahead runs 10% slower, without stopping, until it meets the agreed clock', () => {
    const clock = new LogClock()
    clock.begin(5_000, 0)
    let before = 5_000
    const steps = new Set<number>()
    for (let now = 100; now <= 60_000; now += 100) {
      const time = clock.read(now, all(now))
      if (time > now + 2 * limits.clockSkewMs) steps.add(time - before)
      before = time
    }
    expect(before).toBe(60_000 + limits.clockSkewMs)
    expect([Math.min(...steps), Math.max(...steps)]).toEqual([90, 90])
  })

  it('the log clock and its stamps never go back, whatever the agreed clocks do', async () => {
    const step = fc.record({
      elapsed: fc.integer({ min: 0, max: 5_000 }),
      agreed: fc.option(
        fc
          .tuple(fc.integer({ min: 0, max: 10_000_000 }), fc.nat(100_000))
          .map(([reached, more]) => ({ reached, atMost: reached + more })),
      ),
    })
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 1_000_000 }),
        fc.array(step, { maxLength: 50 }),
        (last, steps) => {
          const clock = new LogClock()
          clock.begin(last, 0)
          let now = 0
          let before = last
          for (const { elapsed, agreed } of steps) {
            now += elapsed
            const time = clock.read(now, agreed)
            expect(time).toBeGreaterThanOrEqual(before)
            expect(Number.isSafeInteger(time)).toBe(true)
            before = time
          }
        },
      ),
    )
  })
})

describe('the agreed wall clock', () => {
  const at = (wallMs: number, receivedAt = 0): { wallMs: number; receivedAt: number } => ({
    wallMs,
    receivedAt,
  })

  it('the agreed time is the latest time that a majority of the clocks has reached, extrapolated to now', () => {
    expect(agreedTime([at(100), at(3_600_000), at(200)], 0)).toEqual(all(200))
    expect(agreedTime([at(100, 0), at(150, 50), at(90, 0)], 100)).toEqual(all(200))
  })

  it('the agreed time is a range between two clocks if some nodes are not heard', () => {
    expect(agreedTime([at(100), at(3_600_000), null], 0)).toEqual({ reached: 100, atMost: 3_600_000 })
    expect(agreedTime([at(100), at(200), at(3_600_000), null, null], 0)).toEqual({
      reached: 100,
      atMost: 3_600_000,
    })
  })

  it('the agreed time is unknown unless a majority was heard within the longest election timeout', () => {
    expect(agreedTime([at(100), null, null], 0)).toBeNull()
    expect(agreedTime([at(100, 1_000), at(100, 0), null], 1_000)).toBeNull()
  })

  it("in a cluster of one node, the agreed time is that node's clock", () => {
    expect(agreedTime([at(77)], 0)).toEqual(all(77))
  })

  it("the agreed time ignores a peer's clock reading that arrives after a long delay", () => {
    const HOUR = 3_600_000
    let nowMs = 10_000
    const heard = new PeerHealth('own', {
      monotonicMs: () => nowMs,
      // This clock has been an hour ahead for a moment, as that of `late` was a moment ago.
      wallMs: () => nowMs + HOUR,
    })
    heard.setMembers(new Set(['late', 'right']))
    heard.recordClock('right', nowMs, nowMs - 3)
    heard.recordClock('late', 8_300 + HOUR, 8_290)
    const members = ['own', 'late', 'right']
    expect(heard.agreedTime(members)?.reached).toBe(nowMs)
    expect([heard.isActive('late'), heard.lastContactAt('late')]).toEqual([true, nowMs])
    nowMs += 50
    heard.recordClock('late', nowMs, nowMs - 50)
    expect(heard.agreedTime(members)?.reached).toBe(nowMs)
  })
})

it('the agreed wall clock runs on while no majority reports, and is the own clock before the first report', () => {
  let agreed: QuorumTime | null = null
  const clock = new QuorumClock(
    () => agreed,
    () => 77,
  )
  expect(clock.wallMs(0)).toBe(77)
  agreed = { reached: 4_000, atMost: 5_000 }
  expect(clock.wallMs(100)).toBe(5_000)
  agreed = null
  expect(clock.wallMs(1_100)).toBe(6_000)
})
