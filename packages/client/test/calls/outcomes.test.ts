// Every row of the outcome table: an attempt is applied, refused or open, and the attempts together give the operation's outcome.
import { type Answer, type ErrorCode, limits } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { positionOf } from '../support/fake-cluster.ts'
import { type Scripted, createScripted, ending, open, refused } from '../support/scripted.ts'

const refusedByApply = (scripted: Scripted, code: Extract<Answer, { type: 'refused' }>['code']): Answer[] => [
  { type: 'refused', code, position: positionOf(scripted.cluster, scripted.cluster.group(1)) },
]

describe('applied attempts', () => {
  test('the first applied answer ends the operation, even after open and refused attempts', async () => {
    const scripted = await createScripted()
    scripted.say(open(), refused('OVERLOADED'), 'serve')
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
    expect(scripted.cluster.group(1).executed).toHaveLength(2)
    expect(scripted.events).toMatchObject([
      { op: 'incr', outcome: 'ok', attempts: 3, result: { type: 'counted' } },
    ])
  })

  test('a write whose reply was lost is answered from the session on retry, and is not applied again', async () => {
    const scripted = await createScripted()
    scripted.say('apply')
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
    expect(new Set(scripted.names()).size).toBe(1)
    // The `set` that warmed up, and this one.
    expect(scripted.cluster.group(1).executed).toHaveLength(2)
  })

  test('a late answer to an abandoned attempt still completes a waiting operation', async () => {
    const scripted = await createScripted({ timeout: 3_000 })
    const { cluster, cache } = scripted
    scripted.say(
      (received, node) => {
        // The answer comes after the first attempt's third of the deadline, and before the end of the second.
        const group = cluster.group(1)
        if (received.type !== 'write') return 'silent'
        const answers = cluster.apply(group, received.section)
        const { requestId } = received
        cluster.time.timers.after(1_500, () =>
          cluster.send(node, {
            type: 'replies',
            mapEpoch: 10,
            replies: [{ type: 'answers', requestId, leaderTime: cluster.logTime(), answers }],
          }),
        )
        return 'silent'
      },
      ...Array.from({ length: 20 }, () => 'silent' as const),
    )
    // The link is not silent, as another operation is answered meanwhile.
    const done = ending(cache.incr('key'))
    await cluster.time.run(500)
    const other = ending(cache.get('warm up'))
    const startedAt = cluster.time.nowMs
    expect(await cluster.time.until(done)).toEqual({ ok: 1 })
    expect(cluster.time.nowMs - startedAt).toBeLessThan(1_100)
    await cluster.time.until(other)
  })

  test('the observer sees NOT_A_NUMBER as the result of an executed command, not as a refusal', async () => {
    const scripted = await createScripted()
    await scripted.cluster.time.until(scripted.cache.set('text', 'x'))
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('text')))).toEqual({
      code: 'NOT_A_NUMBER',
      outcome: 'not-done',
    })
    expect(scripted.events.at(-1)).toMatchObject({ outcome: 'ok', result: { type: 'notANumber' } })
  })
})

describe('refused attempts', () => {
  const retried: readonly ErrorCode[] = [
    'NOT_LEADER',
    'NO_LEADER',
    'OVERLOADED',
    'WRONG_SHARD',
    'MOVED',
    'REPLICA_STOPPED',
  ]
  test.each(retried)(
    'a write that is refused with %s before the log is retried with the same sequence number',
    async (code) => {
      const scripted = await createScripted()
      scripted.say(refused(code), refused(code))
      expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toEqual({
        ok: { applied: true, version: expect.any(Number) },
      })
      // There may be more than three attempts: nodes that do not lead refuse in between.
      expect(scripted.commands().length).toBeGreaterThanOrEqual(3)
      expect(new Set(scripted.names()).size).toBe(1)
    },
  )

  test.each(retried)('a write that is refused with %s until its deadline ends as not-done', async (code) => {
    const scripted = await createScripted({ timeout: 500 })
    scripted.cluster.script = () => refused(code)
    const end = await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))
    expect(end).toMatchObject({ outcome: 'not-done' })
    expect(end).toEqual({ code: code === 'NOT_LEADER' ? 'NO_LEADER' : code, outcome: 'not-done' })
  })

  test.each(['DISK_FULL', 'BAD_FRAME', 'UNKNOWN_COMMAND', 'VALUE_TOO_LARGE'] as const)(
    'a write that is refused with %s is not retried, and ends as not-done',
    async (code) => {
      const scripted = await createScripted()
      scripted.say(refused(code))
      const startedAt = scripted.cluster.time.nowMs
      expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toEqual({
        code,
        outcome: 'not-done',
      })
      expect(scripted.cluster.time.nowMs - startedAt).toBeLessThan(10)
      expect(scripted.commands()).toHaveLength(1)
    },
  )

  test.each(['MOVED', 'LATE'] as const)(
    'a write that the state machine refuses with %s is retried with the same sequence number',
    async (code) => {
      const scripted = await createScripted()
      scripted.say(() => refusedByApply(scripted, code))
      expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
      expect(new Set(scripted.names()).size).toBe(1)
      expect(scripted.commands()).toHaveLength(2)
    },
  )

  test.each(['SESSION_WINDOW', 'STALE'] as const)(
    'a write that the state machine refuses with %s is retried with a new sequence number',
    async (code) => {
      const scripted = await createScripted()
      scripted.say(() => refusedByApply(scripted, code))
      expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
      expect(new Set(scripted.names()).size).toBe(2)
    },
  )

  test('a write that the state machine refuses with UNKNOWN_COMMAND is not retried', async () => {
    const scripted = await createScripted()
    scripted.say(() => refusedByApply(scripted, 'UNKNOWN_COMMAND'))
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({
      code: 'UNKNOWN_COMMAND',
      outcome: 'not-done',
    })
  })

  test('a write ends as not-done if every connection is refused before the write is sent', async () => {
    const scripted = await createScripted({ timeout: 1_000 })
    for (const node of scripted.cluster.nodes) scripted.cluster.hub.disconnect(node.name)
    await scripted.cluster.time.run(10)
    expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toEqual({
      code: 'CANNOT_CONNECT',
      outcome: 'not-done',
    })
    expect(scripted.events).toMatchObject([{ attempts: 0 }])
  })

  test('a write ends as not-done if connecting hangs until the deadline', async () => {
    const scripted = await createScripted({ timeout: 1_000 })
    for (const node of scripted.cluster.nodes) scripted.cluster.hub.disconnect(node.name)
    await scripted.cluster.time.run(10)
    scripted.cluster.hub.partition(() => true)
    const startedAt = scripted.cluster.time.nowMs
    expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toEqual({
      code: 'CANNOT_CONNECT',
      outcome: 'not-done',
    })
    expect(scripted.cluster.time.nowMs - startedAt).toBeLessThanOrEqual(1_010)
  })
})

describe('open attempts', () => {
  test('E3 a write whose leader steps down after the append is retried with the same sequence, and applies once', async () => {
    const scripted = await createScripted()
    // The old leader appended the entry, lost its leadership and said so. The entry is committed all the same.
    scripted.say((received) => {
      if (received.type === 'write') scripted.cluster.apply(scripted.cluster.group(1), received.section)
      return open('LEADERSHIP_LOST')
    })
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
    expect(new Set(scripted.names()).size).toBe(1)
    expect(await scripted.cluster.time.until(scripted.cache.get('key'))).toBe(1)
  })

  test('E2 a write that may still commit never ends as not-done, whichever refusals follow', async () => {
    for (const code of [
      'OVERLOADED',
      'NOT_LEADER',
      'DISK_FULL',
      'WRONG_SHARD',
      'BAD_FRAME',
      'MOVED',
    ] as const) {
      const scripted = await createScripted({ timeout: 600 })
      const { cluster, cache } = scripted
      let attempts = 0
      cluster.script = () => {
        attempts += 1
        return attempts === 1 ? open('LEADERSHIP_LOST') : refused(code)
      }
      const end = await cluster.time.until(ending(cache.set('key', 1)))
      expect(end).toMatchObject({ outcome: 'unknown' })
    }
  })

  test('a write without any answer ends as unknown at its deadline', async () => {
    const scripted = await createScripted({ timeout: 900 })
    scripted.cluster.script = () => 'silent'
    const startedAt = scripted.cluster.time.nowMs
    expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toEqual({
      code: 'TIMEOUT',
      outcome: 'unknown',
    })
    const took = scripted.cluster.time.nowMs - startedAt
    expect(took).toBeGreaterThanOrEqual(900)
    expect(took).toBeLessThanOrEqual(904)
  })

  test('an attempt at a silent node waits for a second dial, and then the next attempt goes to another node', async () => {
    const { cluster, cache, commands, names } = await createScripted({ timeout: 6_000 })
    cluster.hub.partition((from) => from === 'n1')
    const startedAt = cluster.time.nowMs
    await cluster.time.until(ending(cache.set('key', 1)))
    const attempts = commands().map(({ at, node }) => [
      Math.round((at - startedAt) / 100) * 100,
      node === 'n1',
    ])
    expect(attempts.slice(0, 2)).toEqual([
      [0, true],
      [4_000, false],
    ])
    expect(new Set(names()).size).toBe(1)
  })

  test('a write whose socket closes after sending is retried at once with the same sequence number', async () => {
    const scripted = await createScripted()
    const startedAt = scripted.cluster.time.nowMs
    scripted.say('applyAndCut')
    expect(await scripted.cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
    expect(scripted.cluster.time.nowMs - startedAt).toBeLessThan(20)
    expect(new Set(scripted.names()).size).toBe(1)
  })

  test('a write ends as unknown if its socket closes after sending and no node is reachable afterwards', async () => {
    const scripted = await createScripted({ timeout: 500 })
    scripted.say((_received, node) => {
      for (const other of scripted.cluster.nodes)
        if (other !== node) scripted.cluster.hub.disconnect(other.name)
      scripted.cluster.time.timers.endOfTurn(() => scripted.cluster.hub.disconnect(node.name))
      return 'silent'
    })
    expect(await scripted.cluster.time.until(ending(scripted.cache.set('key', 1)))).toMatchObject({
      outcome: 'unknown',
    })
  })

  test('an aborted write ends as not-done before it is sent, and as unknown afterwards', async () => {
    const scripted = await createScripted()
    const { cluster, cache } = scripted
    const early = new AbortController()
    early.abort(new Error('never mind'))
    expect(await ending(cache.set('key', 1, { signal: early.signal }))).toEqual({
      code: 'ABORTED',
      outcome: 'not-done',
    })
    // The call is queued and the turn has not ended, so not a byte has left.
    const queued = new AbortController()
    const dropped = ending(cache.set('key', 1, { signal: queued.signal }))
    queued.abort()
    expect(await dropped).toEqual({ code: 'ABORTED', outcome: 'not-done' })
    await cluster.time.run(50)
    expect(scripted.commands()).toHaveLength(0)
    scripted.say('silent')
    const sent = new AbortController()
    const underWay = ending(cache.set('key', 1, { signal: sent.signal }))
    await cluster.time.run(50)
    sent.abort()
    expect(await underWay).toEqual({ code: 'ABORTED', outcome: 'unknown' })
  })

  test('a pinned set in a full cluster ends as not-done at its deadline, and other operations continue', async () => {
    const { cluster, cache, commands } = await createScripted({ timeout: 400 })
    cluster.script = (request) => {
      const some =
        request.type === 'write' && request.section.kind === 'commands' ? request.section.commands : []
      return some.some((command) => command.op === 'set' && command.evict === false)
        ? { type: 'refused', code: 'OVERLOADED', leader: null }
        : 'serve'
    }
    const startedAt = cluster.time.nowMs
    const full = ending(cache.set('lock', 1, { evict: false }))
    await cluster.time.until(cache.set('key', 1))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(100)
    expect(await cluster.time.until(full)).toEqual({ code: 'OVERLOADED', outcome: 'not-done' })
    expect(cluster.time.nowMs - startedAt).toBeLessThanOrEqual(410)
    // Far fewer attempts than a hot loop would make.
    expect(commands().length).toBeLessThan(20)
  })

  test('closing the client ends sent writes as unknown, and unsent writes as not-done', async () => {
    const scripted = await createScripted()
    scripted.say('silent')
    const left = ending(scripted.cache.set('key', 1))
    await scripted.cluster.time.run(50)
    const waiting = ending(scripted.cache.set('key', 2))
    const closed = scripted.cache.close({ timeout: 0 })
    expect(await left).toEqual({ code: 'CLOSED', outcome: 'unknown' })
    expect(await waiting).toEqual({ code: 'CLOSED', outcome: 'not-done' })
    await scripted.cluster.time.until(closed)
  })

  test('an unanswered read ends as not-done, because a read has no effect', async () => {
    const scripted = await createScripted({ timeout: 300 })
    scripted.cluster.script = () => 'silent'
    expect(await scripted.cluster.time.until(ending(scripted.cache.get('key')))).toEqual({
      code: 'TIMEOUT',
      outcome: 'not-done',
    })
  })
})

describe('E9 deadlines', () => {
  test('a read whose connection was lost fails with CANNOT_CONNECT, not CLOSED', async () => {
    const { cluster, cache } = await createScripted({ timeout: 300 })
    let received = 0
    cluster.script = () => {
      received += 1
      return received === 1 ? 'cut' : 'silent'
    }
    expect(await cluster.time.until(ending(cache.get('key')))).toEqual({
      code: 'CANNOT_CONNECT',
      outcome: 'not-done',
    })
  })

  test('E9 every operation ends by its deadline without a leader, a session or nodes, and during partitions', async () => {
    const scripted = await createScripted({ timeout: 400, shards: 4 })
    const { cluster, cache } = scripted
    const faults: (() => void)[] = [
      () => (cluster.script = () => refused('NO_LEADER')),
      () => (cluster.script = () => 'silent'),
      () => (cluster.script = () => 'cut'),
      () => (cluster.script = () => refused('SESSIONS_FULL')),
      () => cluster.hub.partition(() => true),
      () => {
        for (const node of cluster.nodes) cluster.hub.disconnect(node.name)
      },
    ]
    for (const fault of faults) {
      fault()
      const startedAt = cluster.time.nowMs
      const all = Promise.all([
        ...Array.from({ length: 20 }, (_, index) => ending(cache.set(`key${index}`, index))),
        ...Array.from({ length: 20 }, (_, index) => ending(cache.get(`key${index}`))),
      ])
      const ends = await cluster.time.until(all)
      expect(ends.every((end) => 'outcome' in end)).toBe(true)
      expect(cluster.time.nowMs - startedAt).toBeLessThanOrEqual(404)
    }
    expect(scripted.events).toHaveLength(faults.length * 40)
  })

  test('without a majority, every operation fails with NO_LEADER as long as one node answers', async () => {
    const { cluster } = await createScripted()
    for (const node of cluster.nodes.slice(1)) cluster.hub.disconnect(node.name)
    // The node that is left has not noticed yet that the others are gone.
    cluster.script = () => refused('NOT_LEADER', 'n2:7400')
    // A new client knows no leader from before, as that of a command line.
    const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
    // Different timeouts end the operations at different moments, so that each node is sometimes the last one tried.
    const timeouts = Array.from({ length: 40 }, (_, index) => ({ timeout: 300 + 17 * index }))
    const all = Promise.all(
      timeouts.flatMap((options) =>
        [cache.get('a', options), cache.set('a', 1, options), cache.incr('b', 1, options)].map(ending),
      ),
    )
    const ends = new Set((await cluster.time.until(all)).map((end) => JSON.stringify(end)))
    expect(ends).toEqual(new Set([JSON.stringify({ code: 'NO_LEADER', outcome: 'not-done' })]))
  })

  test('a timeout that is not positive or exceeds 60 s is refused', async () => {
    const { cache } = await createScripted()
    for (const timeout of [0, -1, Number.NaN, limits.operationTimeoutMsMax + 1]) {
      expect(await ending(cache.get('key', { timeout }))).toEqual({
        code: 'ARGUMENT_INVALID',
        outcome: 'not-done',
      })
    }
  })
})

describe('E5 matching replies to requests', () => {
  test('E5 the client ignores unknown, duplicate and late replies', async () => {
    const scripted = await createScripted({ timeout: 900 })
    const { cluster, cache } = scripted
    const replyTo = (requestId: number, integer: number) =>
      ({
        type: 'answers',
        requestId,
        leaderTime: cluster.logTime(),
        answers: [
          {
            type: 'applied',
            position: positionOf(cluster, cluster.group(1)),
            result: { type: 'counted', version: 1, integer },
          },
        ],
      }) as const
    scripted.say((received, node) => {
      const replies = [
        replyTo(received.requestId + 1, 111),
        replyTo(received.requestId, 42),
        replyTo(received.requestId, 222),
        replyTo(0, 333),
      ]
      cluster.send(node, { type: 'replies', mapEpoch: 10, replies })
      return 'silent'
    })
    expect(await cluster.time.until(cache.incr('key'))).toBe(42)
    expect(await cluster.time.until(cache.incr('other', 7))).toBe(7)
    expect(scripted.events).toHaveLength(2)
  })

  test('E5 a write is retried if its reply has the wrong count or type of answers', async () => {
    for (const results of [[], [{ type: 'absent' }], [{ type: 'done' }, { type: 'done' }]] as const) {
      const scripted = await createScripted({ timeout: 600 })
      const { cluster } = scripted
      scripted.say(() =>
        results.map((result) => ({
          type: 'applied',
          position: positionOf(cluster, cluster.group(1)),
          result,
        })),
      )
      expect(await cluster.time.until(ending(scripted.cache.incr('key')))).toEqual({ ok: 1 })
      expect(new Set(scripted.names()).size).toBe(1)
      expect(scripted.events).toMatchObject([{ attempts: 2 }])
    }
  })
})
