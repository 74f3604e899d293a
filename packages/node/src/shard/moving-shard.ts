// The interface through which a slot move uses its source shard and its target shard.
import type { Answer, GroupId, MoveSection, MoveStep, Section, StagedEntry } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'

/** Selects the rows of `slots` in ascending order, starting after the key `after` in the first slot. */
export interface RowRange {
  readonly slots: readonly number[]
  /** Empty: from the beginning of the first slot. */
  readonly after: Uint8Array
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

/** Rows in the order of (slot, key); `next` is null if nothing is left. A page has one row at least, if there is any. */
export interface RowPage<Row> {
  readonly entries: readonly Row[]
  readonly next: RowCursor | null
}

export interface MovingShard {
  readonly group: GroupId
  readonly state: Pick<ShardState, 'slotOwner' | 'slotContent'>
  /** True if this replica leads, and has applied all that earlier leaders committed. */
  readonly leads: boolean
  readonly term: number
  /** True if rows from another shard can be staged without blocking client writes. */
  readonly mayStage: boolean
  /** False while memory is full, because even a deletion uses memory until the next checkpoint. */
  readonly mayDelete: boolean
  /** Charges these bytes to the rate limit, and returns the ms to wait before receiving them. */
  throttle(bytes: number): number
  /** L, the log clock as this leader reads it, ms. */
  leaderTime(): number
  /** Proposes a section as a log entry of its own. Resolves with its answer; with null if it was refused or has an open outcome. */
  propose(section: Section): Promise<Answer | null>
  /** Reads rows, whatever the state of their slots. Resolves with null if the replica has stopped or a snapshot has replaced its state. */
  versions(range: RowRange): Promise<RowPage<RowVersion> | null>
  entries(range: RowRange): Promise<RowPage<StagedEntry> | null>
}

/** Returns the section for a step of a move. Only `accept` and `own` need additional fields: digests, a version or a clock. */
export function moveSection(
  { group }: Pick<MovingShard, 'group'>,
  step: MoveStep,
  move: number,
  slots: readonly number[],
): MoveSection {
  return { kind: 'move', group, step, move, slots, digests: [], lastVersion: 0, clock: 0 }
}

export const noKey: Uint8Array = new Uint8Array(0)

/** A page ends with the row that brings it to 256 KiB. */
export const PAGE_BYTES = 262_144
