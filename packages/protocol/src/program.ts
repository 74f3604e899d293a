// A program is a Redis command, transaction or script that runs at its shard's leader, which logs only its effects
// (docs/internals/programs.md). Its body and its reply are opaque to everything but the package `commands`.
import type { Value } from './value.ts'

export interface Program {
  /** Any key of the slot in which the program runs. The caller's token must be allowed to read it. */
  readonly key: Uint8Array
  /** At most `programLimits.bodyBytes`. */
  readonly body: Uint8Array
  /** A read-only program needs no session and no log entry. */
  readonly isReadOnly: boolean
}

export const programLimits = {
  /** 2 MiB. */
  bodyBytes: 2_097_152,
  /** The largest value and 64 KiB, so that GETSET of any string fits. */
  replyBytes: 1_114_112,
  /** The keys that one program may read or change. */
  keys: 16_384,
} as const

/**
 * How a program ended. With any status but `replied`, the program changed nothing and its reply is empty. Only append to this list, because
 * the indexes are persisted.
 * - `tooLarge`: the program exceeds `programLimits` or one log entry, or it is read-only and ran long enough to yield.
 * - `pinnedFull`: the shard's quota for pinned entries is used up.
 * - `databaseFull`: the program would grow a pinned database beyond its quota.
 */
export const programStatuses = ['replied', 'tooLarge', 'pinnedFull', 'databaseFull'] as const

export type ProgramStatus = (typeof programStatuses)[number]

export interface ProgramResult {
  readonly type: 'program'
  readonly status: ProgramStatus
  readonly reply: Uint8Array
}

/** An entry as a program reads it. */
export interface ProgramEntry {
  readonly value: Value
  /** Negative if an earlier program of the batch changed the entry, so that it equals no watched version. */
  readonly version: number
  /** The deadline on the log clock; 0 if the entry never expires. */
  readonly expiresAt: number
  readonly pinned: boolean
}

/** The net change of one key. A deadline is 0, or later than the time at which the program ran. */
export type Effect = { readonly key: Uint8Array } & (
  | { readonly op: 'put'; readonly value: Value; readonly expiresAt: number; readonly pinned: boolean }
  /** Changes only the deadline of an existing entry. */
  | { readonly op: 'expire'; readonly expiresAt: number }
  | { readonly op: 'delete' }
)
