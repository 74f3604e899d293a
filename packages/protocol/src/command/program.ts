// A program is a Redis command, transaction or script that runs at its shard's leader, which logs only its effects
// (docs/internals/programs.md). Its body and its reply are opaque to everything but the package `redis-commands`.
import type { GroupId, SessionId } from '../identity.ts'
import type { Value } from '../values/value.ts'
import type { EntryClass, EntryRetention } from '../values/entry-class.ts'

/**
 * Asked before each attempt of a call. If it returns true, the client sends no further attempt, and fails the call with `ABORTED`. The
 * outcome is `unknown` if an attempt is open. A stall of the process never extends the deadline of a call with such a check.
 */
export type AbortCheck = (hasOpenAttempt: boolean) => boolean

export interface Program {
  /** Any key of the slot in which the program runs. Rights are checked only for the keys that the program uses. */
  readonly key: Uint8Array
  /** At most `programLimits.bodyBytes`. */
  readonly body: Uint8Array
  /** A read-only program needs no session and no log entry. */
  readonly isReadOnly: boolean
  /** A large program runs alone in the leader's worker thread, within `largeProgramLimits` (docs/internals/programs.md, "Large programs"). */
  readonly isLarge?: boolean
  /** The class of the large value that the program writes. */
  readonly entryClass?: EntryClass | undefined
  /** Set it if the leader may hold the program until a key changes. The client then expects no prompt answer. */
  readonly mayBlock?: boolean | undefined
  /** Asks for `ProgramResult.versions`. It has no effect on a bundle, or on a program that is large or read-only. */
  readonly reportsVersions?: boolean | undefined
  /**
   * Asked at the deadline of a writing program whose outcome is still open. While it returns true, the client keeps sending the program
   * under the same name, for as long as a session can last. Set it if the reply is the only copy of something.
   */
  readonly awaitsReply?: (() => boolean) | undefined
  /** Asked after `awaitsReply` or `isAborted` has let the call go on. Returns the body of the further attempts, which has the same length. */
  readonly laterBody?: (() => Uint8Array) | undefined
  readonly isAborted?: AbortCheck | undefined
  /**
   * Set it for a large program whose caller holds something that calls to other shards need. If the shard has had no leader for the
   * client's ordinary timeout, the call then fails, although its deadline is later. If an attempt is open, the client calls this function
   * instead, perhaps several times, and goes on.
   */
  readonly onOutage?: (() => void) | undefined
}

/** A bundle of several callers' programs. If a shard refuses it, the call ends instead of waiting, because the cause may concern only one. */
export interface SharedProgram extends Program {
  readonly isShared: true
}

export const programLimits = {
  /** The maximum size of a program's body (2 MiB). */
  bodyBytes: 2_097_152,
  /** The maximum size of a program's reply (3 MiB). */
  replyBytes: 3_145_728,
  /** The maximum reply size for a writing program. The reply is stored in the session, whose 2 MiB must hold other answers too. */
  storedReplyBytes: 2_000_000,
  /** The entries that one program may read, change or create. A missing key costs only work. */
  keys: 16_384,
  /** The size of the values that one program may read (32 MiB). */
  readBytes: 33_554_432,
} as const

/** The limits of a large program. A node with little memory has lower ones. */
export interface LargeProgramLimits {
  readonly bodyBytes: number
  readonly replyBytes: number
  /** The size of the log entry, with the changes and the reply. A sorted set stores each member twice. */
  readonly entryBytes: number
  /** The entries that the program may read, change or create, including pages. */
  readonly keys: number
  readonly readBytes: number
}

/** The limits on a node with 2 GiB of memory or more: 24 MiB, 72 MiB, 56 MiB and 256 MiB. Each leaves room for the encoding. */
export const largeProgramLimits: LargeProgramLimits = {
  bodyBytes: 25_165_824,
  replyBytes: 75_497_472,
  entryBytes: 58_720_256,
  keys: 262_144,
  readBytes: 268_435_456,
}

/**
 * How a program ended. With any status but `replied` and `replyInRows`, the program changed nothing. Only append to this list, because the indexes are
 * persisted.
 * - `tooLarge`: the program exceeds `programLimits` or one log entry, or it is read-only and yielded. The reply may name the limit.
 * - `pinnedFull`: the shard's quota for pinned entries is used up.
 * - `databaseFull`: the program would grow a pinned database, or a shard with the policy `noeviction`, beyond its quota.
 * - `replyInRows`: the reply of a large program is too large for the session. The result holds the body of a read-only large program that
 *   returns it (`stored-reply.ts`).
 * - `replyDropped`: a retry of a large program that changed nothing, and whose reply was too large to keep. It may run again under a new name.
 */
export const programStatuses = [
  'replied',
  'tooLarge',
  'pinnedFull',
  'databaseFull',
  'replyInRows',
  'replyDropped',
] as const

export type ProgramStatus = (typeof programStatuses)[number]

export interface ProgramResult {
  readonly type: 'program'
  readonly status: ProgramStatus
  readonly reply: Uint8Array
  /**
   * The shard's changes with these versions are exactly those of this program. It is neither logged nor stored, so the answer to a retry
   * lacks it.
   */
  readonly versions?: VersionRange
  /**
   * The leader's own work for this attempt, in microseconds, with one number for each program of a bundle. It is neither logged nor stored,
   * and only a node's link gets it (`FEATURE_NODE_LINKS`).
   */
  readonly workUs?: readonly number[]
}

/** The versions above `after`, up to and including `upTo`. It is empty if the two are equal. */
export interface VersionRange {
  readonly after: number
  readonly upTo: number
}

/** An entry as a program reads it. */
export interface ProgramEntry extends EntryRetention {
  readonly value: Value
  /** Negative if an earlier program of the batch changed the entry, so that it equals no watched version. */
  readonly version: number
  /** The deadline on the log clock; 0 if the entry never expires. */
  readonly expiresAt: number
}

/** The net change of one key. A deadline is 0, or later than the time at which the program ran. */
export type Effect = { readonly key: Uint8Array } & (
  | ({
      readonly op: 'put'
      readonly value: Value
      readonly expiresAt: number
      /** True if the value comes from `INCR` or a relative, which have their own keyspace notification. */
      readonly isCounted?: true
    } & EntryRetention)
  /** Changes only the deadline of an existing entry. */
  | { readonly op: 'expire'; readonly expiresAt: number }
  | { readonly op: 'delete' }
  /** Flushes the pinned database whose prefix is `key`. It is the first effect of its program. */
  | { readonly op: 'flush' }
)

/** The session fields of one attempt of a writing program. They have the same meaning as in a command. */
export interface ProgramAttempt {
  readonly session: SessionId
  readonly sequence: number
  readonly ackedUpTo: number
  readonly notAfter: number
  readonly settles: boolean
}

/** A program as a client sends it. It never enters a log. */
export interface ProgramSection extends Pick<Program, 'key' | 'body' | 'entryClass'> {
  readonly group: GroupId
  /** Null for a read-only program. */
  readonly attempt: ProgramAttempt | null
  readonly isLarge?: boolean
  /** Requires a node with `FEATURE_CLIENT_TRACKING`. */
  readonly reportsVersions?: boolean
}

/** Replaces `removed` bytes at `offset` of the old value by `inserted`. */
export interface SpliceRange {
  readonly offset: number
  readonly removed: number
  readonly inserted: Uint8Array
}

export type LoggedEffect =
  | Effect
  /** A put whose value is the entry's bytes with some ranges replaced. */
  | {
      readonly op: 'splice'
      readonly key: Uint8Array
      readonly expiresAt: number
      readonly pinned: boolean
      readonly entryClass: EntryClass | undefined
      /** Invariant: at least one, in ascending order and without overlaps. */
      readonly ranges: readonly SpliceRange[]
    }

export interface LoggedProgram {
  /** Null for a program of the leader itself, which has no session. */
  readonly attempt: ProgramAttempt | null
  readonly slot: number
  /** Null if the leader did not run the program. Apply then finds its stored answer or the reason to refuse it. */
  readonly result: ProgramResult | null
  /** Invariant: the keys are in `slot` and, apart from that of a flush, distinct, and the list is empty unless the status is `replied`. */
  readonly effects: readonly LoggedEffect[]
}

/** Proposed by the shard's leader for a batch of programs. It applies only as the first section of the log entry after `base`. */
export interface EffectsSection {
  readonly kind: 'effects'
  readonly group: GroupId
  /** The applied index of the state that the programs read. */
  readonly base: number
  /** 1 to `limits.sectionCommands`. Each gets an answer. */
  readonly programs: readonly LoggedProgram[]
}
