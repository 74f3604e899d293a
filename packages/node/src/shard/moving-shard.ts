// A shard as the moves of its slots see it, at either side.
import type { Answer, GroupId, MoveSection, MoveStep, Section, StagedEntry } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'

/** Which rows to read: those of `slots`, ascending, in the first one only those behind the key `after`. */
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
  /** True if there is room for rows of others: staging them may not keep clients from writing. */
  readonly mayStage: boolean
  /** False while memory is full: until a checkpoint a deletion takes some, as any change does. */
  readonly mayDelete: boolean
  /** Returns the ms until so many bytes may come in, and counts them. */
  throttle(bytes: number): number
  /** L, the log clock as this leader reads it, ms. */
  leaderTime(): number
  /** Proposes a section as a log entry of its own. Resolves with its answer; with null if it was refused or has an open outcome. */
  propose(section: Section): Promise<Answer | null>
  /** Reads rows, whatever the state of their slots. Resolves with null if the replica has ended, or took another state meanwhile. */
  versions(range: RowRange): Promise<RowPage<RowVersion> | null>
  entries(range: RowRange): Promise<RowPage<StagedEntry> | null>
}

/** Returns the section for a step of a move. Only `accept` and `own` need more than that: seals, a version or a clock. */
export function moveSection(
  { group }: Pick<MovingShard, 'group'>,
  step: MoveStep,
  move: number,
  slots: readonly number[],
): MoveSection {
  return { kind: 'move', group, step, move, slots, digests: [], lastVersion: 0, clock: 0 }
}

export const noKey: Uint8Array = new Uint8Array(0)

/** 256 KiB: a page of rows ends with the one that reaches that. */
export const PAGE_BYTES = 262_144
