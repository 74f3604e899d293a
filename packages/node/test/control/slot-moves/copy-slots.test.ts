// What a copy puts into one entry of the log.
import { encodeSection, slotOf, type StagedEntry } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { type CopyDeps, copySlots } from '../../../src/control/slot-moves/copy-slots.ts'

const keyOf = (name: string): Uint8Array => new TextEncoder().encode(`{a}${name}`)

it.each([
  ['few bytes, which are copied anew', 1_000, 10],
  ['many bytes, which are compared first', 1_000_000, 1_000],
  ['the longest keys', 1_000_000, 16_381],
])(
  'copySlots stages every new entry and deletes every old entry after an earlier copy of %s',
  async (_, bytes, keyBytes) => {
    const slot = slotOf(keyOf(''))
    const here = Array.from({ length: keyBytes > 1_000 ? 400 : 3_500 }, (__, at) => ({
      key: keyOf(`old${at}`.padEnd(keyBytes, '.')),
      version: 1,
    }))
    const value = { type: 'integer', integer: 1 } as const
    const there = Array.from({ length: 4_000 }, (__, at): StagedEntry => ({
      key: keyOf(`new${at}`),
      version: 2,
      expiresAt: 0,
      pinned: false,
      value,
    }))
    const staged = { entries: 0, absent: 0 }
    const deps = {
      target: {
        state: { slotContent: () => ({ count: here.length, bytes }) },
        versions: async () => ({ entries: here, next: null }),
      },
      versions: async () => ({ entries: there, next: null }),
      entries: async () => ({ entries: there, next: null }),
      picked: async (places: readonly unknown[]) => ({
        entries: there.slice(0, places.length),
        cursors: places.length,
      }),
      stage: async (entries: readonly StagedEntry[], absent: readonly Uint8Array[]) => {
        encodeSection({ kind: 'stage', group: 2, move: 1, entries, absent })
        staged.entries += entries.length
        staged.absent += absent.length
        return true
      },
    } as unknown as CopyDeps
    expect(await copySlots(deps, [slot])).toBe(true)
    expect(staged).toEqual({ entries: there.length, absent: here.length })
  },
)
