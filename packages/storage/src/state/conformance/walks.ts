// Tests `walk` across several slots by comparing it with a simple filter over all rows.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { StateRow } from '../state-store.ts'
import { type CreateStateStoreWorld, head, inWorld, row, text } from './world.ts'

const SLOTS = [0, 1, 5, 255, 256, 16_383]
const KINDS = [3, 4, 5]

export function walkTests(create: CreateStateStoreWorld): void {
  it('a walk of the store returns the matching rows in order up to its limits, and says whether there are more', async () => {
    const key = fc.string({ unit: fc.constantFrom('a', 'b', '\0'), maxLength: 4 })
    const rows = fc.uniqueArray(
      fc.record({ key, kind: fc.constantFrom(...KINDS), slot: fc.constantFrom(...SLOTS), size: fc.nat(90) }),
      { maxLength: 120, selector: ({ key: name, kind, slot }) => `${kind} ${slot} ${name}` },
    )
    const walk = fc.record({
      slots: fc.subarray(SLOTS, { minLength: 1 }),
      prefix: key,
      behind: key,
      limit: fc.integer({ min: 1, max: 60 }),
      bytesMax: fc.constantFrom(1, 200, 100_000),
    })
    await fc.assert(
      fc.property(rows, fc.array(walk, { maxLength: 8 }), fc.nat(), (list, walks, seed) =>
        inWorld(create, seed, async (world) => {
          const store = await world.open()
          const generation = await store.nextGeneration()
          const changes = list.map(({ key: name, kind, slot, size }) =>
            row(name, 'v'.repeat(size), kind, slot),
          )
          const other = [row('a', 'of another group', 4, 0)]
          await store.checkpoint(
            [
              { head: head(1, generation, 1), changes },
              { head: head(2, generation, 1), changes: other },
            ],
            1,
          )
          for (const { slots, prefix, behind, limit, bytesMax } of walks) {
            const from = { kind: 4, slots, key: text(prefix + behind), prefix: text(prefix) }
            const all = changes.filter(
              ({ kind, slot, key: name }) =>
                kind === 4 &&
                slots.includes(slot) &&
                startsWith(name, prefix) &&
                (slot !== slots[0] || Buffer.compare(name, from.key) >= 0),
            )
            const expected = cut(all.toSorted(inOrder), limit, bytesMax)
            const isWhole = expected.length === all.length
            expect(await store.walk(1, generation, { ...from, limit, bytesMax })).toEqual({
              rows: expected,
              isWhole,
            })
          }
          await store.close()
        }),
      ),
      { numRuns: 25 },
    )
  })
}

/** Uses small and large gaps between matching rows, so that the walk reads through some gaps and seeks over others. */
export function longWalkTests(create: CreateStateStoreWorld): void {
  it('a walk of the store skips any number of rows that do not match', () =>
    inWorld(create, 8, async (world) => {
      const store = await world.open()
      const generation = await store.nextGeneration()
      const sizes = [700, 3, 3, 400, 0, 90, 2, 2, 1_000, 300, 1, 1, 1, 500, 500, 2]
      const changes = sizes.flatMap((size, slot) => [
        ...Array.from({ length: size }, (_, at) => row(`a${at}`, 'before', 4, slot)),
        ...(slot % 3 === 1 ? [] : [row('m1', `${slot}`, 4, slot), row('m2', `${slot}`, 4, slot)]),
        ...Array.from({ length: size }, (_, at) => row(`z${at}`, 'behind', 4, slot)),
      ])
      await store.checkpoint([{ head: head(1, generation, 1), changes }], 1)
      const slots = sizes.map((_, slot) => slot)
      const from = { kind: 4, slots, key: text('m'), prefix: text('m'), limit: 1_000, bytesMax: 1e6 }
      const wanted = changes.filter(({ key }) => startsWith(key, 'm'))
      expect(await store.walk(1, generation, from)).toEqual({ rows: wanted, isWhole: true })
      await store.close()
    }))
}

const startsWith = (key: Uint8Array, prefix: string): boolean =>
  Buffer.from(key).toString('latin1').startsWith(prefix)

const inOrder = (left: StateRow, right: StateRow): number =>
  left.slot - right.slot || Buffer.compare(left.key, right.key)

function cut(rows: readonly StateRow[], limit: number, bytesMax: number): readonly StateRow[] {
  let bytes = 0
  const end = rows.findIndex(({ key, value }, at) => {
    if (at === limit || bytes >= bytesMax) return true
    bytes += key.length + value.length
    return false
  })
  return end < 0 ? rows : rows.slice(0, end)
}
