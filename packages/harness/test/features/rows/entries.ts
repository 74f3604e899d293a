// Entries of Quorate's client.
import type { SetOptions } from '@quorate/client'
import { expect } from 'vitest'
import { storedBytes } from '../../../src/shared/workload/stored-bytes.ts'
import { TIMEOUT_MS } from '../app.ts'
import type { Row } from '../row.ts'

const HOUR = 3_600_000
const value = { name: 'Ada', picture: new Uint8Array([137, 80]) }

/** A scan shows both options of an entry. */
function entry(name: string, options: Pick<SetOptions, 'ttl' | 'evict'>): Row {
  const prefix = `${name}:`
  return {
    name: `${name} entry`,
    prefix,
    write: async (writer) => {
      await writer.cache.set(`${prefix}1`, value, options)
      return async ({ cache }) => {
        const found = []
        for await (const one of cache.scan(prefix)) {
          const hours = one.ttl === undefined ? undefined : Math.round(one.ttl / HOUR)
          found.push({ value: one.value, ttl: hours && hours * HOUR, evict: one.evict })
        }
        return found
      }
    },
    outcomes: { kept: [{ value, ...options }], lost: [] },
  }
}

/** Its value is stale at once, so the read gets the old value and starts a reload, which takes a key of its own. */
const revalidated: Row = {
  name: 'getOrSet with staleWhileRevalidate',
  prefix: 'report:',
  write: async (writer) => {
    const options = { ttl: 1, staleWhileRevalidate: HOUR }
    // On a busy machine the loader can lose its lease, and then its value is not stored. A read would miss the stale value.
    const stored = writer.cache.keyspace('report:', { codec: storedBytes })
    do await writer.cache.getOrSet('report:1', () => 'old', options)
    while ((await stored.del('1', { ifVersion: Number.MAX_SAFE_INTEGER })).version === 0)
    return async ({ cache }) => {
      const load = (): Promise<unknown> => cache.getOrSet('report:1', () => 'new', options)
      const first = await load()
      await expect.poll(load, { timeout: TIMEOUT_MS }).toBe('new')
      return first
    }
  },
  outcomes: { kept: 'old', lost: 'new' },
}

const order = {
  at: new Date(1_700_000_000_123),
  items: new Map([[7, new Set(['red'])]]),
  rest: [undefined, -0],
}

const extended: Row = {
  name: 'plain entry with Date, Map and Set',
  prefix: 'dated:',
  write: async (writer) => {
    await writer.cache.set('dated:1', order)
    return async ({ cache }) => [await cache.get('dated:1')]
  },
  outcomes: { kept: [order], lost: [undefined] },
}

const withClasses = { classes: { Float32Array } }
const embedding = { vector: Float32Array.of(0.5, -1) }

const instance: Row = {
  name: 'plain entry with an instance of a registered class',
  prefix: 'vector:',
  write: async (writer) => {
    await writer.cache.keyspace('vector:', withClasses).set('1', embedding)
    return async ({ cache }) => [await cache.keyspace('vector:', withClasses).get('1')]
  },
  outcomes: { kept: [embedding], lost: [undefined] },
}

const stringified: Row = {
  name: 'plain entry of the codec stringify',
  prefix: 'sent:',
  write: async (writer) => {
    await writer.cache.keyspace('sent:', { codec: 'stringify' }).set('1', { id: 1n, at: new Date(0) })
    return async ({ cache }) => [await cache.keyspace('sent:', { codec: 'stringify' }).get('1')]
  },
  outcomes: { kept: [{ id: 1n, at: '1970-01-01T00:00:00.000Z' }], lost: [undefined] },
}

export const entries: readonly Row[] = [
  entry('plain', {}),
  entry('expiring', { ttl: HOUR }),
  entry('pinned', { evict: false }),
  entry('pinned expiring', { ttl: HOUR, evict: false }),
  extended,
  instance,
  stringified,
  revalidated,
]
