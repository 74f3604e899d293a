// `incr` with a ttl: a count that begins with such a call ends with its window, whatever happens in between.
import { limits, type Answer } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ReceivedRequest } from '../support/fake-cluster.ts'
import { createScripted, ending, open } from '../support/scripted.ts'

const TTL = 200

test('incr with a ttl sets the deadline of a new counter, and keeps the deadline of an existing counter', async () => {
  const { cluster, cache, events } = await createScripted()
  const { time } = cluster
  const expiresAt = async (key: string) => (await time.until(cache.getEntry(key)))?.expiresAt
  expect(await time.until(cache.incr('visits', 1, { ttl: TTL }))).toBe(1)
  const end = await expiresAt('visits')
  expect(end).toBeGreaterThan(cluster.logTime())
  await time.run(TTL / 2)
  expect(await time.until(cache.incr('visits', 5, { ttl: 60_000 }))).toBe(6)
  expect(await time.until(cache.incr('visits'))).toBe(7)
  expect(await expiresAt('visits')).toBe(end)
  // Observers are told of one operation, the count.
  expect(events.map(({ op, result }) => [op, result?.type])).toEqual([
    ['incr', 'counted'],
    ['get', 'entry'],
    ['incr', 'counted'],
    ['incr', 'counted'],
    ['get', 'entry'],
  ])
  await time.run(TTL)
  expect(await time.until(cache.incr('visits', 1, { ttl: TTL }))).toBe(1)
  await time.until(cache.incr('total'))
  await time.until(cache.incr('total', 1, { ttl: TTL }))
  expect(await expiresAt('total')).toBeUndefined()
  await time.until(cache.set('name', 'Ada'))
  expect(await time.until(ending(cache.incr('name', 1, { ttl: TTL })))).toMatchObject({
    code: 'NOT_A_NUMBER',
  })
  for (const ttl of [0, 0.5, '60' as unknown as number])
    expect(await time.until(ending(cache.incr('visits', 1, { ttl })))).toMatchObject({
      code: 'ARGUMENT_INVALID',
    })
})

test("incr gives a new counter its keyspace's ttl, unless the call has its own, and never extends it", async () => {
  const { cluster, cache } = await createScripted()
  const users = cache.keyspace<number>('user:', { ttl: TTL })
  await cluster.time.until(users.incr('tries'))
  await cluster.time.until(users.incr('total', 1, { ttl: 10 * TTL }))
  await cluster.time.run(0.6 * TTL)
  expect(await cluster.time.until(users.incr('tries'))).toBe(2)
  await cluster.time.run(0.6 * TTL)
  expect(await cluster.time.until(users.getMany(['tries', 'total']))).toEqual(new Map([['total', 1]]))
})

test('incr with a ttl always sends its set and its increment in the same request, even among many calls', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const counts = Array.from({ length: 1_401 }, (_, at) => cache.incr(`key${at % 7}`, 1, { ttl: 60_000 }))
  const others = Array.from({ length: 301 }, (_, at) => cache.set(`other${at}`, at))
  const sums = await cluster.time.until(Promise.all(counts))
  await cluster.time.until(Promise.all(others))
  expect(Math.max(...sums)).toBe(Math.ceil(1_401 / 7))
  for (const { request } of scripted.commands()) {
    if (request.type !== 'write' || request.section.kind !== 'commands') continue
    const { ackedUpTo, commands } = request.section
    expect(commands.length).toBeLessThanOrEqual(limits.sectionCommands)
    for (const [at, { op, sequence, key, notAfter }] of commands.entries()) {
      expect(sequence).toBeLessThanOrEqual(ackedUpTo + limits.sessionWindow)
      if (op !== 'incr') continue
      const name = { op: 'set', sequence: sequence - 1, notAfter, key, condition: { type: 'ifAbsent' } }
      expect(commands[at - 1]).toMatchObject(name)
    }
  }
})

test('incr with a ttl never leaves a counter without a deadline, despite lost messages, evictions and expiry', async () => {
  const mishap = fc.record({
    afterMs: fc.nat(TTL),
    type: fc.constantFrom('evict', 'loseAnswer', 'loseRequest', 'cut', 'open', 'otherLeader'),
  })
  const property = fc.property(fc.array(mishap, { maxLength: 30 }), async (mishaps) => {
    const { cluster, cache, say } = await createScripted({ timeout: 900 })
    const { time } = cluster
    const group = cluster.group(1)
    let counted = 0
    const visits = async (): Promise<void> => {
      for (let visit = 0; visit < 20; visit += 1)
        if ('ok' in (await ending(cache.incr('visits', 1, { ttl: TTL })))) counted += 1
    }
    const all = Promise.all([visits(), visits(), visits()])
    for (const { afterMs, type } of mishaps) {
      await time.run(afterMs)
      if (type === 'evict') group.entries.delete('visits')
      else if (type === 'loseAnswer') say('apply')
      else if (type === 'loseRequest') say('silent')
      else if (type === 'cut') say('applyAndCut')
      else if (type === 'open') say(open())
      else group.leader = cluster.addresses[group.lastVersion % 3] ?? null
      expect(group.entries.get('visits')?.expiresAt ?? Infinity).toBeGreaterThan(0)
    }
    await time.until(all)
    expect(counted).toBeGreaterThan(0)
    // Each call took two names, and each name was executed once.
    expect(new Set(group.executed).size).toBe(group.executed.length)
    await time.run(TTL)
    expect(await time.until(cache.get('visits'))).toBeUndefined()
  })
  await fc.assert(property, { numRuns: 60 })
})

test('E5 aborting an incr with a ttl does not affect the other operations in the same request', async () => {
  const { cluster, cache, names } = await createScripted({ latencyMs: 10 })
  const controller = new AbortController()
  const given = ending(cache.incr('visits', 1, { ttl: 60_000, signal: controller.signal }))
  const others = Promise.all([cache.incr('a', 10), cache.incr('b', 20)])
  await cluster.time.run(15)
  controller.abort()
  expect(await given).toEqual({ code: 'ABORTED', outcome: 'unknown' })
  expect(await cluster.time.until(others)).toEqual([10, 20])
  // The client accepted the answers at once and did not ask again.
  expect(names()).toHaveLength(4)
})

test('if only one of the two commands of incr with a ttl is applied, both are retried with the same sequences', async () => {
  const { cluster, cache, say, names } = await createScripted()
  const position = { epoch: 1, version: 1, t: 1 }
  const half = (received: ReceivedRequest): readonly Answer[] => {
    const whole = received.type === 'write' ? cluster.apply(cluster.group(1), received.section) : []
    return [{ type: 'refused', code: 'LATE', position }, ...whole.slice(1)]
  }
  say(half)
  expect(await cluster.time.until(cache.incr('visits', 1, { ttl: 60_000 }))).toBe(1)
  const [first, second, ...again] = names()
  expect(again).toEqual([first, second])
})
