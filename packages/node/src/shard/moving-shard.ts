// The shard interface that slot moves use, on both the source and the target.
import {
  type Answer,
  type GroupId,
  type MoveSection,
  type MoveStep,
  type Section,
  type StagedEntry,
  limits,
} from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { DirtyKeys } from './dirty-keys.ts'

/** The rows to read: the rows of `slots` in ascending order, starting after the key `after` in the first slot. */
export interface SlotRows {
  readonly slots: readonly number[]
  /** An empty key starts at the beginning of the first slot. */
  readonly after: Uint8Array
  /** If set, the range has only the keys that begin with it. */
  readonly prefix?: Uint8Array
  /** If set, the range has only the flushed entries, or only the others. */
  readonly isFlushed?: boolean
  readonly limit: number
}

export interface RowVersion {
  readonly key: Uint8Array
  readonly version: number
}

/** Where the next page begins. */
export interface RowCursor {
  readonly slot: number
  readonly after: Uint8Array
}

/** Rows ordered by (slot, key). `next` is null on the last page. A page is empty only if no rows remain. */
export interface RowPage<Row> {
  readonly entries: readonly Row[]
  readonly next: RowCursor | null
}

export interface MovingShard {
  readonly group: GroupId
  readonly state: Pick<ShardState, 'slotOwner' | 'slotContent' | 'lastVersion' | 'flushes'>
  readonly dirtyKeys: DirtyKeys
  /** True if this replica leads, and has applied all that earlier leaders committed. */
  readonly leads: boolean
  readonly term: number
  /** True if there is capacity to stage the rows of incoming slots without blocking client writes. */
  readonly mayStage: boolean
  /** False while memory is full, because a deletion, like any change, uses memory until the next checkpoint. */
  readonly mayDelete: boolean
  /** Returns the delay in ms before `bytes` may be received, and charges them to the rate limit. */
  throttle(bytes: number): number
  /** This leader's current reading of the log clock (L), in ms. */
  leaderTime(): number
  /** Proposes a section in its own log entry. Resolves with the answer, or with null if it was refused or its outcome is unknown. */
  propose(section: Section): Promise<Answer | null>
  /**
   * Reads rows regardless of their slots' ownership state. Resolves with null if the replica stopped or its state was replaced during the
   * read.
   */
  versions(range: SlotRows): Promise<RowPage<RowVersion> | null>
  entries(range: SlotRows): Promise<RowPage<StagedEntry> | null>
  /** Like `entries`, but returns the entry of each key, or null if it has none. Omits the remaining keys after `CHANGES_BYTES`. */
  lookUp(keys: readonly Uint8Array[]): Promise<readonly (StagedEntry | null)[] | null>
}

/**
 * Builds the log section for one step of a slot move. `digests`, `lastVersion` and `clock` matter only for the steps `accept` and `own`.
 */
export function moveSection(
  { group }: Pick<MovingShard, 'group'>,
  step: MoveStep,
  move: number,
  slots: readonly number[],
): MoveSection {
  return { kind: 'move', group, step, move, slots, digests: [], lastVersion: 0, clock: 0 }
}

export const noKey: Uint8Array = new Uint8Array(0)
export const allSlots: readonly number[] = Array.from({ length: limits.slots }, (_, slot) => slot)

/** Returns the slots as a bitmap: bit `slot & 7` of byte `slot >> 3`. */
export function slotBitmap(slots: Iterable<number>): Uint8Array {
  const bits = new Uint8Array(limits.slots / 8)
  for (const slot of slots) bits[slot >> 3] = (bits[slot >> 3] ?? 0) | (1 << (slot & 7))
  return bits
}

/** A page of rows is complete once it reaches 256 KiB. */
export const MOVED_PAGE_BYTES = 262_144
/** A page of changed rows is complete at 1 MiB, so that the copy outpaces the clients. With one more value it still fits a section. */
export const CHANGES_BYTES = 1_048_576
