// Sequence numbers that survive retries, the window of a session, `notAfter`, and lost sessions.
import { limits, resultsByKey } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { OpenSessionCall, SessionPool } from '../../src/calls/session-pools.ts'
import { Session } from '../../src/calls/session.ts'
import { connect } from '../../src/index.ts'
import { notAfterOf, tighterTime } from '../../src/time/not-after.ts'
import { createFakeCluster, positionOf } from '../support/fake-cluster.ts'
import { createScripted, ending, open } from '../support/scripted.ts'

const time = { leaderTime: 1_000, sentAt: 10, receivedAt: 14 }
const still = { monotonicMs: () => 20, wallMs: () => 20 }

describe('sequence numbers', () => {
  test('a session issues each sequence number once, and no number beyond its window', () => {
    const session = new Session({ group: 1, version: 7 }, time, still)
    const sequences = Array.from({ length: limits.sessionWindow }, () => session.take())
    expect(sequences).toEqual(Array.from({ length: limits.sessionWindow }, (_, index) => index + 1))
    expect(session.take()).toBeNull()
    // Finishing a sequence in the middle does not move the window. Finishing the first moves it past all finished ones.
    session.finish(2)
    expect([session.ackedUpTo, session.take()]).toEqual([0, null])
    session.finish(1)
    expect(session.ackedUpTo).toBe(2)
    expect(session.take()).toBe(1025)
  })

  test('an expired session issues no sequence numbers', () => {
    const pool = new SessionPool(1, { now: 0, assignSequence: () => false, admitted: () => undefined })
    const session = new Session({ group: 1, version: 7 }, time, still)
    pool.add(session)
    pool.expire(session)
    const call = new OpenSessionCall(pool, 0, 1, { openEnded: () => undefined })
    expect([session.take(), pool.assignSequence(call), call.session, pool.sessions.length]).toEqual([
      null,
      false,
      null,
      0,
    ])
  })

  test('ackedUpTo acknowledges finished commands, and never covers a command that is still waiting', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    // The warm-up took sequence 1. Sequence 2 stays open while 3 and 4 are answered.
    scripted.say('silent')
    const stuck = ending(cache.set('stuck', 1, { timeout: 60_000 }))
    await cluster.time.run(20)
    await cluster.time.until(cache.set('a', 1))
    await cluster.time.until(cache.set('b', 1))
    const acked = scripted.commands().map(({ request }) => {
      if (request.type !== 'write' || request.section.kind !== 'commands') return null
      return [request.section.commands.map(({ sequence }) => sequence), request.section.ackedUpTo]
    })
    expect(acked).toEqual([
      [[2], 1],
      [[3], 1],
      [[4], 1],
    ])
    await cluster.time.until(stuck)
    await cluster.time.until(cache.set('c', 1))
    const last = scripted.commands().at(-1)?.request
    expect(last).toMatchObject({ section: { ackedUpTo: 4, commands: [{ sequence: 5 }] } })
  })

  test('thousands of writes end as not-done if their session opens only after their deadline', async () => {
    const cluster = await createFakeCluster({ shards: 1 })
    // The client's machine stands still for six seconds while the answer is on its way.
    let lateMs = 0
    const clock = { ...cluster.runtime.clock, monotonicMs: () => cluster.time.nowMs + lateMs }
    const cache = await cluster.time.until(
      connect(cluster.addresses, { runtime: { ...cluster.runtime, clock } }),
    )
    cluster.script = (received, { address }) => {
      const opens = received.type === 'write' && received.section.kind === 'openSession'
      if (opens && address === cluster.group(1).leader) lateMs = 6_000
      return 'serve'
    }
    const count = 20_000
    const entries = Array.from({ length: count }, (_, index) => [`key${index}`, index] as const)
    const ends = [...(await cluster.time.until(resultsByKey(cache.setMany(entries)))).values()]
    expect(ends).toHaveLength(count)
    for (const end of ends) expect(end).toMatchObject({ outcome: 'not-done' })
    await cluster.time.until(cache.set('key', 1))
  })

  test('a full window opens a second session, so that one stuck command blocks no other command', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    scripted.say('silent')
    const stuck = ending(cache.set('stuck', 1, { timeout: 60_000 }))
    await cluster.time.run(20)
    const writes = Array.from({ length: 3_000 }, (_, index) =>
      cache.set(`key${index}`, index, { timeout: 10_000 }),
    )
    const startedAt = cluster.time.nowMs
    await cluster.time.until(Promise.all(writes))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(100)
    expect(cluster.group(1).sessions.size).toBeGreaterThan(1)
    expect(new Set(scripted.names()).size).toBe(scripted.names().length)
    for (const { request } of scripted.commands()) {
      if (request.type !== 'write' || request.section.kind !== 'commands') continue
      const { ackedUpTo, commands } = request.section
      expect(commands.every(({ sequence }) => sequence <= ackedUpTo + limits.sessionWindow)).toBe(true)
      expect(commands.every(({ sequence }) => sequence > ackedUpTo)).toBe(true)
    }
    await cluster.time.until(stuck)
  })

  test('many concurrent writes open only one session for each shard', async () => {
    const scripted = await createScripted({ shards: 3 })
    const { cluster, cache } = scripted
    await cluster.time.until(
      Promise.all(Array.from({ length: 50 }, (_, index) => cache.set(`key${index}`, index))),
    )
    expect([1, 2, 3].map((group) => cluster.group(group).sessions.size)).toEqual([1, 1, 1])
  })
})

describe('SESSION_EXPIRED', () => {
  test('E6 if its session has expired, a write that cannot have been applied is retried in a new session', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    cluster.group(1).sessions.clear()
    expect(await cluster.time.until(ending(cache.incr('key')))).toEqual({ ok: 1 })
    expect(new Set(scripted.names()).size).toBe(2)
    expect(cluster.group(1).sessions.size).toBe(1)
  })

  test('E6 if its session has expired, a write that may have been applied ends as unknown, and is not repeated', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    // The command is executed, its answer is lost, and the session with it.
    scripted.say((received) => {
      if (received.type === 'write') cluster.apply(cluster.group(1), received.section)
      cluster.group(1).sessions.clear()
      return open('LEADERSHIP_LOST')
    })
    expect(await cluster.time.until(ending(cache.incr('key')))).toEqual({
      code: 'SESSION_EXPIRED',
      outcome: 'unknown',
    })
    expect(await cluster.time.until(cache.get('key'))).toBe(1)
  })

  test.each(['monotonic', 'wall'])(
    'the first writes after a sleep that the %s clock reveals succeed, although their connection is dead',
    async (which) => {
      const cluster = await createFakeCluster({ shards: 1 })
      let sleptMs = 0
      const wallMs = (): number => cluster.runtime.clock.wallMs() + sleptMs
      const runtime = { ...cluster.runtime, clock: { ...cluster.runtime.clock, wallMs } }
      const cache = await cluster.time.until(connect(cluster.addresses, { runtime }))
      await cluster.time.until(cache.set('count', 1))
      const minutes = 11 * 60_000
      if (which === 'wall') sleptMs = minutes
      else await cluster.time.run(minutes)
      cluster.group(1).sessions.clear()
      for (const { connections } of cluster.nodes) for (const connection of connections) connection.close()
      const sums = await cluster.time.until(
        Promise.all(Array.from({ length: 20 }, () => cache.incr('count'))),
      )
      expect(Math.max(...sums)).toBe(21)
      expect(cluster.group(1).sessions.size).toBe(1)
    },
  )

  test('many writes of an expired session share one new session', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    cluster.group(1).sessions.clear()
    await cluster.time.until(Promise.all(Array.from({ length: 100 }, () => cache.incr('key'))))
    expect(await cluster.time.until(cache.get('key'))).toBe(100)
    expect(cluster.group(1).sessions.size).toBe(1)
  })

  test('writes that need a new session end as not-done while the shard answers SESSIONS_FULL', async () => {
    const scripted = await createScripted({ timeout: 400, shards: 2 })
    const { cluster, cache } = scripted
    cluster.script = (received) =>
      received.type === 'write' && received.section.kind === 'openSession'
        ? [{ type: 'refused', code: 'SESSIONS_FULL', position: positionOf(cluster, cluster.group(1)) }]
        : 'serve'
    // One of the two shards has a session from the warm-up.
    const ends = await cluster.time.until(
      Promise.all(['a', 'b', 'c', 'd'].map((key) => ending(cache.set(key, 1)))),
    )
    const failed = ends.filter((end) => 'outcome' in end)
    expect(failed.length).toBeGreaterThan(0)
    for (const end of failed) expect(end).toMatchObject({ outcome: 'not-done' })
  })
})

describe('notAfter', () => {
  test('notAfter uses the reply that bounds the log clock most tightly, until a later reply contradicts it', () => {
    const quick = { leaderTime: 1_000, sentAt: 10, receivedAt: 12 }
    const slow = { leaderTime: 5_000, sentAt: 20, receivedAt: 4_012 }
    expect(tighterTime(null, slow)).toBe(slow)
    expect([tighterTime(slow, quick), tighterTime(quick, slow)]).toEqual([quick, quick])
    // If two bounds are equal the newer one wins, as less time has passed since.
    const newer = { leaderTime: 2_000, sentAt: 1_010, receivedAt: 1_012 }
    expect(tighterTime(quick, newer)).toBe(newer)
    // L was moved forward or held back, so the known reply no longer holds.
    const ahead = { leaderTime: 9_000, sentAt: 1_010, receivedAt: 4_000 }
    const behind = { leaderTime: 1_500, sentAt: 1_010, receivedAt: 1_012 }
    expect([tighterTime(quick, ahead), tighterTime(quick, behind)]).toEqual([ahead, behind])
  })

  test('notAfter is the log clock of the last reply, plus the time since its request, plus the remaining timeout', () => {
    // The request left at 10, its reply brought L 1,000 at 14, now is 30, and the deadline is at 130.
    expect(notAfterOf(time, 30, 130)).toBe(1_000 + 20 + 100)
  })

  test('notAfter is at most 60 s ahead of the time that the log clock has certainly reached', () => {
    expect(notAfterOf(time, 30, 30 + 60_000)).toBe(1_000 + 16 + 60_000)
  })

  test('notAfter is an integer, and does not exceed a deadline that has already passed', () => {
    expect(notAfterOf({ leaderTime: 5, sentAt: 0.25, receivedAt: 0.5 }, 1.5, 1.75)).toBe(7)
    expect(notAfterOf(time, 30, 20)).toBe(1_010)
  })

  test('the notAfter of a retry never exceeds the operation’s deadline plus one round trip', async () => {
    const scripted = await createScripted({ latencyMs: 5 })
    const { cluster, cache } = scripted
    scripted.say('silent', 'silent')
    const startedAt = cluster.logTime()
    await cluster.time.until(ending(cache.set('key', 1, { timeout: 3_000 })))
    const commands = scripted
      .commands()
      .flatMap(({ request }) =>
        request.type === 'write' && request.section.kind === 'commands' ? request.section.commands : [],
      )
    expect(commands.length).toBeGreaterThan(1)
    for (const { notAfter } of commands) {
      expect(notAfter).toBeGreaterThanOrEqual(startedAt + 3_000)
      expect(notAfter).toBeLessThanOrEqual(startedAt + 3_000 + 12)
    }
  })

  test('notAfter makes an unknown outcome final: a command delivered after the deadline is refused as LATE', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    const late: (() => unknown)[] = []
    cluster.script = (received) => {
      if (received.type === 'write' && received.section.kind === 'commands')
        late.push(() => cluster.apply(cluster.group(1), received.section))
      return 'silent'
    }
    expect(await cluster.time.until(ending(cache.set('key', 1, { timeout: 300 })))).toEqual({
      code: 'TIMEOUT',
      outcome: 'unknown',
    })
    await cluster.time.run(20)
    expect(late.map((deliver) => deliver())).toEqual(
      late.map(() => [expect.objectContaining({ type: 'refused', code: 'LATE' })]),
    )
  })
})
