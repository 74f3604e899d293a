// `setMany` of more than the cluster takes at once.
import { getEventListeners } from 'node:events'
import { QuorateError, slotOf, resultsByKey } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { OperationEvent, Written } from '../../src/index.ts'
import { createScripted, type Scripted } from '../support/scripted.ts'

const VALUE_BYTES = 32_768
const COUNT = 128
/** An upper bound for how many writes of the batch one shard has to answer at a time; the real number is far below. */
const PART = COUNT / 4

const entries = Array.from(
  { length: COUNT },
  (_, index) => [`key ${index}`, new Uint8Array(VALUE_BYTES).fill(index)] as const,
)

/** Returns the keys of each request with commands, in order. */
function sent({ commands }: Scripted): { readonly at: number; readonly keys: readonly string[] }[] {
  return commands().map(({ at, request }) => {
    if (request.type !== 'write' || request.section.kind !== 'commands') return { at, keys: [] }
    return { at, keys: request.section.commands.map(({ key }) => Buffer.from(key).toString()) }
  })
}

function endOf(result: Written | QuorateError | undefined): string {
  return result instanceof QuorateError ? `${result.outcome} ${result.code}` : 'ok'
}

test('setMany sends a large batch as answers arrive, with the values as they were at the call', async () => {
  const scripted = await createScripted({ codec: 'raw', latencyMs: 5 })
  const { cluster, cache } = scripted
  const given = entries.map(([key, value]) => [key, value.slice()] as const)
  const writing = cache.setMany(given)
  for (const [, value] of given) value.fill(255)
  const results = await cluster.time.until(writing)
  expect(new Set([...results.values()].map(endOf))).toEqual(new Set(['ok']))
  for (const [key, value] of entries)
    expect(Buffer.from((await cluster.time.until(cache.get<Uint8Array>(key))) ?? []).equals(value)).toBe(true)
  const atOnce = new Map<number, number>()
  for (const { at, keys } of sent(scripted)) atOnce.set(at, (atOnce.get(at) ?? 0) + keys.length)
  expect(Math.max(...atOnce.values())).toBeLessThan(PART)
  expect(sent(scripted).flatMap(({ keys }) => keys)).toHaveLength(COUNT)
})

test('a set and a small setMany pass a large setMany', async () => {
  const { cluster, cache } = await createScripted({ codec: 'raw', latencyMs: 5 })
  const large = cache.setMany(entries)
  const value = Uint8Array.of(1)
  await cluster.time.until(Promise.all([cache.set('one', value), cache.setMany([['two', value]])]))
  expect(cluster.group(1).entries.size).toBeLessThan(PART)
  await cluster.time.until(large)
  expect(cluster.group(1).entries.size).toBe(COUNT + 3)
})

test('if setMany times out, sent keys end as unknown and unsent keys as not-done, all by one deadline', async () => {
  const scripted = await createScripted({ codec: 'raw' })
  const { cluster, cache } = scripted
  cluster.script = () => 'silent'
  const observed: OperationEvent[] = []
  const startedAt = cluster.time.nowMs
  const results = await cluster.time.until(
    resultsByKey(cache.setMany(entries, { timeout: 3_000, observer: (event) => observed.push(event) })),
  )
  expect(cluster.time.nowMs - startedAt).toBeLessThan(3_010)
  const left = new Set(sent(scripted).flatMap(({ keys }) => keys))
  expect(left.size).toBeLessThan(PART)
  for (const [key] of entries)
    expect([key, endOf(results.get(key))]).toEqual([
      key,
      left.has(key) ? 'unknown TIMEOUT' : 'not-done TIMEOUT',
    ])
  expect(observed).toHaveLength(COUNT)
})

test('a shard that does not answer delays only its own keys of a batch', async () => {
  const scripted = await createScripted({ codec: 'raw', shards: 2 })
  const { cluster, cache } = scripted
  cluster.script = ({ group }) => (group === 1 ? 'silent' : 'serve')
  const results = await cluster.time.until(resultsByKey(cache.setMany(entries, { timeout: 1_000 })))
  for (const [key] of entries) {
    const group = cluster.map.slots[slotOf(Buffer.from(key))]
    expect(endOf(results.get(key)) === 'ok').toBe(group === 2)
  }
})

test.each(['aborted', 'closed'])(
  'the waiting keys of a batch end at once when the batch is %s',
  async (how) => {
    const scripted = await createScripted({ codec: 'raw' })
    const { cluster, cache } = scripted
    cluster.script = () => 'silent'
    const controller = new AbortController()
    const writing = resultsByKey(cache.setMany(entries, { signal: controller.signal }))
    await cluster.time.run(20)
    // Node warns of a leak if a signal has more than ten listeners.
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1)
    const startedAt = cluster.time.nowMs
    const code = how === 'aborted' ? 'ABORTED' : 'CLOSED'
    const closing = how === 'aborted' ? controller.abort() : cache.close({ timeout: 0 })
    const results = await cluster.time.until(writing)
    expect(cluster.time.nowMs).toBe(startedAt)
    const left = new Set(sent(scripted).flatMap(({ keys }) => keys))
    expect(left.size).toBeLessThan(COUNT)
    for (const [key] of entries)
      expect(endOf(results.get(key))).toBe(`${left.has(key) ? 'unknown' : 'not-done'} ${code}`)
    expect(getEventListeners(controller.signal, 'abort')).toEqual([])
    await cluster.time.until(Promise.resolve(closing))
  },
)

test('a batch whose keys have all failed is unknown if one of them is, and has the code of that key', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = () => 'silent'
  const writing = cache.setMany(Object.entries({ refused: () => 1, sent: 1 }), { timeout: 1_000 })
  await expect(cluster.time.until(writing)).rejects.toMatchObject({
    code: 'TIMEOUT',
    outcome: 'unknown',
    key: 'sent',
  })
})
