import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import type { CommandTrace } from '../../src/index.ts'
import { createScripted } from '../support/scripted.ts'

async function open() {
  const { cluster, cache } = await createScripted()
  const traces: CommandTrace[] = []
  const note = (trace: unknown): void => void traces.push(trace as CommandTrace)
  subscribe('tracing:quorate:command:asyncEnd', note)
  onTestFinished(() => void unsubscribe('tracing:quorate:command:asyncEnd', note))
  return { cache, traces, run: <T>(promise: Promise<T>) => cluster.time.until(promise) }
}

test('a trace contains neither a value nor an error message that quotes a value', async () => {
  const { cache, traces, run } = await open()
  await run(cache.set('key', 'secret'))
  expect(await run(cache.get('key'))).toBe('secret')
  expect(await run(cache.set('key', 1, { ifAbsent: true }))).toMatchObject({ value: 'secret' })
  await run(cache.keyspace('k', { codec: 'raw' }).set('ey', Buffer.from('secret')))
  const failure = await run(cache.keyspace('k', { codec: 'json' }).get('ey')).catch(inspect)
  expect(failure).toContain('secret')
  expect(traces).toHaveLength(5)
  expect(inspect(traces, { depth: null, showHidden: true })).not.toContain('secret')
})

test('the trace of a read reports a hit or a miss, and a key that is being loaded is a miss', async () => {
  const { cache, traces, run } = await open()
  const isHit = (): Promise<unknown> => cache.get('key').then(() => traces.at(-1)?.['quorate.hit'])
  expect(await run(isHit())).toBe(false)
  expect(await run(cache.getOrSet('key', isHit))).toBe(false)
  expect(await run(isHit())).toBe(true)
})
