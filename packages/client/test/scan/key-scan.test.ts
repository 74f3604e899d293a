// Lists and counts keys while slots move between any two requests.
import { limits, type ScanCursor, type ScanSection, slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Topology } from '../../src/route/topology.ts'
import { countKeys, type KeyScanDeps, scanKeys } from '../../src/scan/key-scan.ts'
import type { ScanResult } from '../../src/scan/page-call.ts'

const SLOTS = 6
const PAGE_KEYS = 2
const EMPTY = new Uint8Array(0)
const range = { prefix: EMPTY, slots: [{ first: 0, last: SLOTS - 1 }] }

/** Three keys of each slot, in the order of a scan. */
const stored = Array.from({ length: SLOTS }, (_, slot) => {
  let tag = 0
  while (slotOf(Buffer.from(String(tag))) !== slot) tag += 1
  return ['a', 'b', 'c'].map((name) => ({ slot, key: Buffer.from(`{${tag}}${name}`) }))
}).flat()

const shard = fc.integer({ min: 1, max: 6 })
const move = fc.record({ slot: fc.nat(SLOTS - 1), to: shard })
const histories = fc.record({
  owners: fc.array(fc.oneof(fc.constant(1), shard), { minLength: SLOTS, maxLength: SLOTS }),
  /** The moves before each request. */
  moves: fc.array(fc.array(move, { maxLength: 2 }), { maxLength: 12 }),
})
type History = typeof histories extends fc.Arbitrary<infer Drawn> ? Drawn : never

function answer({ slots, after, returns }: ScanSection, from: number): ScanResult {
  const found = stored.filter(
    ({ slot, key }) => ((slots[0] ?? 0) & (1 << slot)) !== 0 && (slot > from || key.compare(after) > 0),
  )
  if (returns === 'counts') {
    const databases = [{ database: 0, keys: found.length, expiring: 0, isExact: true }]
    return { type: 'counts', databases, next: null }
  }
  const last = found.length > PAGE_KEYS ? found[PAGE_KEYS - 1] : undefined
  return {
    type: 'keys',
    keys: found.slice(0, PAGE_KEYS).map(({ key }) => ({ key, kind: 'string', isExpiring: false })),
    examined: PAGE_KEYS,
    next: last === undefined ? null : { slot: last.slot, after: last.key },
  }
}

function depsOf(history: History): KeyScanDeps {
  const [owners, moves] = [[...history.owners], [...history.moves]]
  const groupOf = (slot: number): number => owners[slot] ?? 0
  return {
    topology: { groupOf } as Topology,
    fetch: async ({ slot, sectionFor }) => {
      for (const moved of moves.shift() ?? []) owners[moved.slot] = moved.to
      const section = sectionFor(groupOf(slot))
      return { section, result: answer(section, slot) }
    },
  }
}

const keysBefore = ({ slot, after }: ScanCursor): string[] =>
  stored.filter((one) => (one.slot - slot || one.key.compare(after)) <= 0).map(({ key }) => String(key))

test('a listing returns each key once, and its position never passes a key that it has not returned', () =>
  fc.assert(
    fc.property(histories, async (history) => {
      const listed: string[] = []
      for await (const { keys, listedUpTo } of scanKeys(range, PAGE_KEYS, depsOf(history))) {
        listed.push(...keys.map(({ key }) => String(key)))
        const passed = keysBefore(listedUpTo ?? { slot: limits.slots, after: EMPTY })
        expect(passed.filter((key) => !listed.includes(key))).toEqual([])
      }
      expect(listed).toHaveLength(stored.length)
    }),
  ))

test('a count includes each key once', () =>
  fc.assert(
    fc.property(histories, async (history) => {
      expect(await countKeys(range, depsOf(history))).toMatchObject([{ keys: stored.length }])
    }),
  ))
