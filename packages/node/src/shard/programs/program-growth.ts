// Computes how a program's effects change the size of its shard, so that the leader can admit or refuse the program.
import {
  decodeCollectionHeader,
  type Effect,
  isCollectionKey,
  isFlushedWith,
  type ProgramEntry,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES, keyName } from '@quorate/state-machine'
import type { ProgramGrowth } from '../write-admission.ts'
import type { ProgramView } from './program-view.ts'

/** An effect, with the entries that it replaces and leaves. */
export interface KeyChange {
  readonly effect: Effect
  /** The name of the effect's key. It is empty for a flush, which stands for no single key. */
  readonly name: string
  /** It may have expired. It is null if the program has flushed it. */
  readonly before: ProgramEntry | null
  /** The entry as later programs of the batch see it. Its version is negative, so that their WATCH detects the change. */
  readonly after: ProgramEntry | null
}

/** What a leader needs to know to admit a program. */
export interface ProgramWrites extends ProgramGrowth {
  /** False if the program only deletes. */
  readonly storesValues: boolean
  /** The size of the new entries and of the stored reply. The disk needs this space before that of the old entries is free. */
  readonly writtenBytes: number
}

/** Also looks up keys that were written but not read, so that the view lists all keys and counts those that are new. */
export function changesOf(view: ProgramView, effects: readonly Effect[]): KeyChange[] {
  const flushed = effects[0]?.op === 'flush' ? effects[0].key : null
  return effects.map((effect) => {
    if (effect.op === 'flush') return { effect, name: '', before: null, after: null }
    const name = keyName(effect.key)
    const stored = view.stored(effect.key, name)
    if (stored === null) view.countEntry()
    const before =
      flushed !== null && stored !== null && isFlushedWith(flushed, effect.key, stored.value) ? null : stored
    return { effect, name, before, after: pendingEntry(effect, before) }
  })
}

export const hasFlush = (changes: readonly KeyChange[]): boolean => changes[0]?.effect.op === 'flush'

function pendingEntry(
  effect: Exclude<Effect, { op: 'flush' }>,
  before: ProgramEntry | null,
): ProgramEntry | null {
  const source = effect.op === 'put' ? effect : before
  if (effect.op === 'delete' || source === null) return null
  return {
    value: source.value,
    version: -1,
    expiresAt: effect.expiresAt,
    pinned: source.pinned,
    entryClass: source.entryClass,
  }
}

export const entryBytes = (key: Uint8Array, entry: Pick<ProgramEntry, 'value'> | null): number =>
  entry === null ? 0 : key.length + valueLength(entry.value) + ENTRY_OVERHEAD_BYTES

export function writesOf(
  slot: number,
  changes: readonly KeyChange[],
  replyBytes: number,
  removesFirst: boolean,
): ProgramWrites {
  let [bytes, pinnedBytes, writtenBytes] = [0, 0, replyBytes]
  for (const { effect, before, after } of changes) {
    const [removed, added] = [entryBytes(effect.key, before), entryBytes(effect.key, after)]
    bytes += added - removed
    writtenBytes += added
    pinnedBytes += (after?.pinned === true ? added : 0) - (before?.pinned === true ? removed : 0)
  }
  return {
    slot,
    bytes,
    pinnedBytes,
    removesFirst,
    flushes: hasFlush(changes),
    storesValues: changes.some(({ effect }) => effect.op === 'put'),
    writtenBytes,
    shrinks: (counted) => (counted === 'all' ? bytes : pinnedBytes) + finalGrowthOf(changes, counted) <= 0,
  }
}

/** Returns the change in size once the collector has freed the garbage. Each head stands for its pages, so pages are left out. */
function finalGrowthOf(changes: readonly KeyChange[], counted: 'all' | 'pinned'): number {
  const bytesOf = (key: Uint8Array, entry: ProgramEntry | null): number =>
    counted === 'all' || entry?.pinned === true ? bytesWithPages(key, entry) : 0
  let growth = 0
  for (const { effect, before, after } of changes)
    if (!isCollectionKey(effect.key)) growth += bytesOf(effect.key, after) - bytesOf(effect.key, before)
  return growth
}

const bytesWithPages = (key: Uint8Array, entry: ProgramEntry | null): number =>
  entryBytes(key, entry) +
  (entry?.value.type === 'bytes' ? (decodeCollectionHeader(entry.value.bytes)?.pageBytes ?? 0) : 0)
