// Computes how a program's effects change the size of its shard, so that the leader can admit or refuse the program.
import type { ProgramOutcome } from '@quorate/commands'
import {
  decodeCollectionHeader,
  type Effect,
  isCollectionKey,
  type ProgramEntry,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES, keyName } from '@quorate/state-machine'
import type { ProgramGrowth } from '../evictor.ts'
import type { ProgramView } from './program-view.ts'

/** Returns the entry as later programs of the batch see it. Its version is negative, so that their WATCH detects the change. */
export function pendingEntry(effect: Effect, before: ProgramEntry | null): ProgramEntry | null {
  const source = effect.op === 'put' ? effect : before
  if (effect.op === 'delete' || source === null) return null
  return { value: source.value, version: -1, expiresAt: effect.expiresAt, pinned: source.pinned }
}

export const entryBytes = (key: Uint8Array, entry: ProgramEntry | null): number =>
  entry === null ? 0 : key.length + valueLength(entry.value) + ENTRY_OVERHEAD_BYTES

/** Also looks up keys that were written but not read, so that the view lists all keys and counts those that are new. */
export function growthOf(view: ProgramView, { effects, removesFirst }: ProgramOutcome): ProgramGrowth {
  let [bytes, pinnedBytes] = [0, 0]
  for (const effect of effects) {
    const before = view.stored(effect.key, keyName(effect.key))
    if (before === null) view.countEntry()
    const after = pendingEntry(effect, before)
    const [removed, added] = [entryBytes(effect.key, before), entryBytes(effect.key, after)]
    bytes += added - removed
    pinnedBytes += (after?.pinned === true ? added : 0) - (before?.pinned === true ? removed : 0)
  }
  return {
    slot: view.slot,
    bytes,
    pinnedBytes,
    removesFirst,
    shrinks: (counted) =>
      (counted === 'all' ? bytes : pinnedBytes) + finalGrowthOf(view, effects, counted) <= 0,
  }
}

/** Returns the change in size once the collector has freed the garbage. Each head stands for its pages, so pages are left out. */
function finalGrowthOf(
  { entries }: ProgramView,
  effects: readonly Effect[],
  counted: 'all' | 'pinned',
): number {
  const bytesOf = (key: Uint8Array, entry: ProgramEntry | null): number =>
    counted === 'all' || entry?.pinned === true ? bytesWithPages(key, entry) : 0
  let growth = 0
  for (const effect of effects) {
    const { key } = effect
    if (isCollectionKey(key)) continue
    const before = entries.get(keyName(key)) ?? null
    growth += bytesOf(key, pendingEntry(effect, before)) - bytesOf(key, before)
  }
  return growth
}

const bytesWithPages = (key: Uint8Array, entry: ProgramEntry | null): number =>
  entryBytes(key, entry) +
  (entry?.value.type === 'bytes' ? (decodeCollectionHeader(entry.value.bytes)?.pageBytes ?? 0) : 0)
