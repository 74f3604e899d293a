// One client's writes of a key apply in the order of their calls. The simulator's workload write-order checks this against real shards.
import { clientFrameTypes, type Command } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { OUTSTANDING_OPERATIONS_MAX } from '../../src/limits.ts'
import { createFakeCluster, type ReceivedRequest, type ScriptedResponse } from '../support/fake-cluster.ts'
import { createScripted, ending, open, refused, type Scripted } from '../support/scripted.ts'

const LATENCY_MS = 15
const ROUND_TRIP_MS = 2 * LATENCY_MS

const commandsOf = (request: ReceivedRequest): readonly Command[] =>
  request.type === 'write' && request.section.kind === 'commands' ? request.section.commands : []

/** Returns the integers that the shard has set, in the order in which it executed their commands. */
function executedValues({ cluster, commands }: Scripted): number[] {
  const values = new Map<string, number>()
  for (const { request } of commands()) {
    if (request.type !== 'write' || request.section.kind !== 'commands') continue
    const { group, version } = request.section.session
    for (const command of request.section.commands)
      if (command.op === 'set' && command.value.type === 'integer')
        values.set(`${group}.${version}/${command.sequence}`, command.value.integer)
  }
  return cluster.group(1).executed.flatMap((name) => values.get(name) ?? [])
}

const range = (length: number): number[] => Array.from({ length }, (_, at) => at)

async function elapsedMs({ cluster }: Scripted, work: Promise<unknown>): Promise<number> {
  const startedAt = cluster.time.nowMs
  await cluster.time.until(work)
  return cluster.time.nowMs - startedAt
}

const response = fc.constantFrom<ScriptedResponse | 'expire'>(
  'serve',
  'serve',
  'cut',
  'applyAndCut',
  'expire',
  open(),
  refused('OVERLOADED'),
  refused('NOT_LEADER'),
  { ...refused('OVERLOADED'), reason: 'protected_entries' },
)

test('un-awaited writes apply in order, whichever requests are refused or lost', async () => {
  const pauses = fc.array(fc.constantFrom(0, 0, 1, 10, 40), { minLength: 2, maxLength: 25 })
  await fc.assert(
    fc.property(pauses, fc.array(response, { maxLength: 8 }), async (pausesMs, responses) => {
      const scripted = await createScripted({ latencyMs: LATENCY_MS, timeout: 30_000 })
      const { cache, cluster } = scripted
      const expire = (): ScriptedResponse => (cluster.group(1).sessions.clear(), 'serve')
      scripted.say(...responses.map((one) => (one === 'expire' ? expire : one)))
      const calls = []
      for (const [at, pauseMs] of pausesMs.entries()) {
        calls.push(ending(cache.set('key', at)))
        if (pauseMs > 0) await cluster.time.run(pauseMs)
      }
      const ends = await cluster.time.until(Promise.all(calls))
      const executed = executedValues(scripted)
      expect(executed).toEqual([...new Set(executed)].toSorted((a, b) => a - b))
      expect(executed).toEqual(expect.arrayContaining(ends.flatMap((end, at) => ('ok' in end ? at : []))))
      const mayFail = responses.includes('expire') ? ['SESSION_EXPIRED'] : []
      expect(mayFail).toEqual(expect.arrayContaining(ends.flatMap((end) => ('code' in end ? end.code : []))))
    }),
  )
})

test('1,000 writes of one key take one round trip, and share a request', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const writes = Promise.all(range(1_000).map((at) => scripted.cache.set('key', at)))
  expect(await elapsedMs(scripted, writes)).toBe(ROUND_TRIP_MS)
  expect(scripted.commands()).toHaveLength(1)
  expect(executedValues(scripted)).toEqual(range(1_000))
})

test('more writes of one key than a session takes keep their order', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  await scripted.cluster.time.until(Promise.all(range(5_000).map((at) => scripted.cache.set('key', at))))
  expect(executedValues(scripted)).toEqual(range(5_000))
})

test('the writes of a busy key take one round trip each, also after a refusal', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { time } = scripted.cluster
  scripted.say('serve', refused('OVERLOADED'))
  const latencies = []
  for (const at of range(300)) {
    const startedAt = time.nowMs
    latencies.push(scripted.cache.set('key', at).then(() => time.nowMs - startedAt))
    await time.run(2)
  }
  expect(new Set((await time.until(Promise.all(latencies))).slice(150))).toEqual(new Set([ROUND_TRIP_MS]))
  expect(executedValues(scripted)).toEqual(range(300))
})

test('a refused write holds back no other key', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  scripted.say(refused('OVERLOADED'))
  const first = scripted.cache.set('key', 1)
  await scripted.cluster.time.run(1)
  expect(await elapsedMs(scripted, scripted.cache.set('other', 2))).toBe(ROUND_TRIP_MS)
  await scripted.cluster.time.until(first)
})

test('increments have no order among themselves, but keep it relative to other writes', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  const increments = () => range(3).map(() => cache.incr('key'))
  await cluster.time.until(Promise.all(increments()))
  expect(scripted.commands().flatMap(({ request }) => commandsOf(request))).not.toContainEqual(
    expect.objectContaining({ predecessor: expect.anything() }),
  )
  scripted.say(refused('OVERLOADED'), 'serve', refused('OVERLOADED'))
  const calls: Promise<unknown>[] = []
  for (const start of [() => [cache.incr('key')], increments, () => [cache.set('key', 100)], increments]) {
    calls.push(...start())
    await cluster.time.run(1)
  }
  await cluster.time.until(Promise.all(calls))
  expect(await cluster.time.until(cache.get('key'))).toBe(103)
})

test('a transaction waits for the earlier writes of all its keys, and later ones wait for it', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  scripted.say('serve', refused('OVERLOADED'))
  const calls = []
  for (const start of [
    () => cache.set('{k}a', 1),
    () => cache.set('{k}b', 1),
    () => cache.transact(['{k}a', '{k}b', '{k}c'].map((key) => ({ op: 'set', key, value: 2 }))),
    () => cache.set('{k}c', 3),
  ]) {
    calls.push(start())
    await cluster.time.run(1)
  }
  await cluster.time.until(Promise.all(calls))
  const values = await cluster.time.until(cache.getMany(['{k}a', '{k}b', '{k}c']))
  expect([...values.values()]).toEqual([2, 2, 3])
})

test('an aborted write cannot land after the next one, which does not wait for its deadline', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cache, cluster } = scripted
  // The write of another key keeps the session from acknowledging the aborted one at once.
  scripted.say(refused('OVERLOADED'), 'silent')
  const other = cache.set('other', 0)
  await cluster.time.run(1)
  const controller = new AbortController()
  const first = ending(cache.set('key', 1, { signal: controller.signal }))
  await cluster.time.run(1)
  controller.abort()
  expect(await first).toEqual({ code: 'ABORTED', outcome: 'unknown' })
  const second = cache.set('key', 2).then(() => {
    const late = scripted.commands()[1]?.request
    return late?.type === 'write' && cluster.apply(cluster.group(1), late.section)
  })
  expect(await elapsedMs(scripted, Promise.all([other, second]))).toBeLessThan(300)
  expect(await second).toMatchObject([{ type: 'refused', code: 'STALE' }])
})

test('a large value is sent only when the earlier write has ended, because it names no predecessor', async () => {
  const cluster = await createFakeCluster({ latencyMs: LATENCY_MS })
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await cluster.time.until(cache.set('key', 0))
  const largeSentAt: number[] = []
  cluster.intercept = (bytes) => {
    if (bytes[0] !== clientFrameTypes.fragment) return false
    largeSentAt.push(cluster.time.nowMs - LATENCY_MS)
    return true
  }
  const small = cache.set('key', 1).then(() => cluster.time.nowMs)
  const large = ending(cache.set('key', new Uint8Array(2 ** 21), { timeout: 100 }))
  const [smallEndedAt] = await cluster.time.until(Promise.all([small, large]))
  expect(largeSentAt[0]).toBe(smallEndedAt)
})

test('waiting for an earlier write counts against the deadline, and the error says so', async () => {
  const { cache, cluster } = await createScripted({ latencyMs: LATENCY_MS })
  cluster.script = (request) => (request.type === 'read' ? 'silent' : 'serve')
  const tagged = ending(cache.set('key', 1, { tags: ['a'], timeout: 1_000 }))
  const later = cache.set('key', 2, { timeout: 100 }).catch((error: unknown) => error)
  expect(await cluster.time.until(later)).toMatchObject({
    code: 'TIMEOUT',
    outcome: 'not-done',
    message: expect.stringContaining('earlier call on its key'),
  })
  await cluster.time.until(tagged)
  expect(await cluster.time.until(ending(cache.set('key', 3, { timeout: 100 })))).toHaveProperty('ok')
})

test('writes behind one that finds no node fail with its reason', async () => {
  const { cache, cluster } = await createScripted()
  cluster.script = () => refused('NO_LEADER')
  const ends = await cluster.time.until(Promise.all(range(5).map((at) => ending(cache.set('key', at)))))
  expect(new Set(ends.map((end) => 'code' in end && end.code))).toEqual(new Set(['NO_LEADER']))
})

test.each([
  ['del', (cache: Scripted['cache']) => cache.del('key'), undefined],
  ['set', (cache: Scripted['cache']) => cache.set('key', 'new'), 'new'],
  ['invalidate', (cache: Scripted['cache']) => cache.invalidate('a'), undefined],
  ['invalidateAll', (cache: Scripted['cache']) => cache.invalidateAll(), undefined],
])('a tagged set or setMany does not overtake a later %s', async (_name, later, expected) => {
  for (const isMany of [false, true]) {
    const { cache, cluster } = await createScripted({ latencyMs: LATENCY_MS })
    const options = { tags: ['a'] }
    const first = isMany ? cache.setMany([['key', 'old']], options) : cache.set('key', 'old', options)
    await cluster.time.until(Promise.all([first, later(cache)]))
    expect(await cluster.time.until(cache.get('key'))).toBe(expected)
  }
})

test('an invalidation does not wait for a write with other tags', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const write = scripted.cache.set('key', 1, { tags: ['a'] })
  expect(await elapsedMs(scripted, scripted.cache.invalidate('b'))).toBe(ROUND_TRIP_MS)
  await scripted.cluster.time.until(write)
})

test('a later write does not overtake the entries of a setMany that wait for room in the client', async () => {
  const { cache, cluster } = await createScripted({ timeout: 60_000 })
  const count = OUTSTANDING_OPERATIONS_MAX / 2 + 10
  const many = cache.setMany(range(count).map((at) => [`k${at}`, 1]))
  await cluster.time.until(Promise.all([cache.del(`k${count - 1}`), many]))
  expect(await cluster.time.until(cache.has(`k${count - 1}`))).toBe(false)
})

test('the writes of a client that has no session yet keep their order, and share a request', async () => {
  const scripted = await createScripted({ latencyMs: LATENCY_MS })
  const { cluster } = scripted
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime, lazy: true }))
  await cluster.time.until(Promise.all(range(100).map((at) => cache.set('key', at))))
  expect(executedValues(scripted)).toEqual(range(100))
  expect(scripted.commands()).toHaveLength(1)
})

test('a write that gives its room to the earlier one, and follows it at once, is sent only once more', async () => {
  const scripted = await createScripted({ latencyMs: 100, timeout: 30_000 })
  const { cache, cluster } = scripted
  const value = new Uint8Array(900_000)
  scripted.say({ ...refused('OVERLOADED'), reason: 'protected_entries' })
  const calls = [cache.set('key', 1)]
  await cluster.time.run(190)
  calls.push(cache.set('key', value))
  // These fill the window before the refusal arrives, so the first write then waits for room.
  await cluster.time.run(5)
  calls.push(...range(4).map((at) => cache.set(`other${at}`, value)))
  await cluster.time.until(Promise.all(calls))
  expect(scripted.names()).toEqual([...new Set(scripted.names())])
  expect(await cluster.time.until(cache.get<Uint8Array>('key'))).toHaveLength(value.length)
})
