import type { GroupId, SessionId } from '../identity.ts'
import { BASE_LEVEL } from '../levels.ts'
import type { LockAcquisitionInfo } from '../values/lock-value.ts'
import type { EffectsSection, ProgramResult } from './program.ts'
import type { MoveSection, PurgeSection, SlotDigest, StageSection } from './slot-move.ts'
import { limitValueBytes } from '../values/rate-limit.ts'
import type { CountPage, KeyPage } from '../scan/key-scan.ts'
import type { Page } from '../scan/scan.ts'
import { INTEGER_LENGTH, type Value } from '../values/value.ts'
import type { EntryClass } from '../values/entry-class.ts'

export type CommandBody = CommandOperation & {
  /**
   * The command sees its keys as `get` does: a placeholder, or an entry in its stale window, is missing. If it depends on an entry that may
   * have tags, it changes nothing and returns `undecided`. It needs `VISIBILITY_LEVEL`, and runs without this flag below that level.
   */
  readonly visibleOnly?: true | undefined
}

type CommandOperation =
  | KeyCommandBody
  /** With `evict: false`, the counter is pinned. Otherwise an existing one keeps its setting. With `visibleOnly`, it is `kept`. */
  | { readonly op: 'incr'; readonly by: number; readonly evict?: false | undefined }
  /** Counts `cost` for `windowMs`, unless the key's total would exceed `max`. */
  | {
      readonly op: 'limit'
      readonly max: number
      readonly windowMs: number
      readonly cost: number
      readonly evict?: false | undefined
    }
  /** Applies all of the changes, or none of them if any condition fails. */
  | { readonly op: 'transact'; readonly changes: readonly TransactionChange[] }

/**
 * The operation that a command performs on its key. `ttl` is an integer in ms, from 1 to `limits.ttlMs`. The entry expires `ttl` ms after
 * the command is applied, measured on the log clock (decision 6). Several places implement `set`, and
 * packages/testing/test/options/set-options.test.ts fails until all of them know a new option.
 */
export type KeyCommandBody =
  | {
      readonly op: 'set'
      readonly value: Value
      readonly condition: Condition
      /** 0 means that the entry never expires, even if it had a deadline before. */
      readonly ttl: number
      /** If false, the entry is exempt from eviction until it is deleted, or set again without this option. */
      readonly evict?: false | undefined
      readonly entryClass?: EntryClass | undefined
    }
  | {
      readonly op: 'del'
      readonly condition: Condition
      /** Removes only a fill lease or an entry of the class `loaded`, and treats any other as missing. */
      readonly ifLoaded?: true | undefined
    }
  /** Gives an existing entry a new deadline. Without `entryClass`, the entry keeps its class. */
  | {
      readonly op: 'touch'
      readonly condition: Condition
      readonly ttl: number
      readonly entryClass?: EntryClass | undefined
    }
  /** Removes an entry's deadline. */
  | { readonly op: 'persist'; readonly condition: Condition }

/**
 * One change in a transaction. All keys of a transaction are in the same slot and in ascending order. A `check` writes nothing, but makes
 * the other changes conditional on its key. The first key serves as the key of the whole command.
 */
export type TransactionChange = {
  readonly key: Uint8Array
  /** The change and its condition see the key as a read does: a placeholder, or an entry in its stale window, is missing. */
  readonly asRead?: true | undefined
} & (
  | (KeyCommandBody & {
      /**
       * Only valid on a `set`. An existing entry keeps its deadline, so `ttl` is only for a new entry. It also keeps its pin and the class
       * `kept`, unless the change has `evict` or `entryClass`. With `ttl` or `evict`, a placeholder passes on nothing.
       * `deadline` keeps only the deadline, and `pin` only the pin and the class.
       */
      readonly keeps?: true | 'deadline' | 'pin' | undefined
    })
  | { readonly op: 'check'; readonly condition: Condition }
)

/**
 * A command that has no condition or value, only integer *operands*. Its row in `commandForms` is all that the codec needs to handle it.
 */
export type NumericCommandBody = Exclude<CommandOperation, KeyCommandBody | { op: 'transact' }>

/** The options of `set`, of which the other commands have some. */
export type WriteOption = Exclude<keyof Extract<KeyCommandBody, { op: 'set' }>, 'op' | 'value'>

export type CommandOption = WriteOption | 'ifLoaded'

/** Describes a command type for the codec, the leader's admission control and the client. */
export interface CommandForm {
  /** The opcode on the wire. 7 is reserved for `check` inside transactions. */
  readonly code: number
  /** The feature level that the cluster must have before the command may be appended to a log; 0 if every release supports the command. */
  readonly level: number
  /** The result types that the command can return. A conditional one can also return `lost`, and one with `visibleOnly` `undecided`. */
  readonly results: readonly Result['type'][]
  /** The optional fields that the command's flag bits may enable. */
  readonly options?: Readonly<Partial<Record<CommandOption, true>>>
  /** The fields of a numeric command, in their order on the wire. */
  readonly operands?: Readonly<Record<string, 'int'>>
  /** The maximum number of value bytes, with the tag, that a numeric command adds to a shard. The leader reserves capacity for them. */
  readonly storedBytesMax?: number
}

/** Requires every field of a numeric command to be declared as an operand. A non-numeric field needs dedicated handling in the codec. */
interface NumericForm<Body> {
  readonly operands: {
    readonly [Name in Exclude<keyof Body, 'op' | 'evict'>]: Body[Name] extends number ? 'int' : never
  }
  readonly storedBytesMax: number
}

/** Requires every field of a command with a condition, except its value, to be declared as an option. */
interface KeyForm<Body> {
  readonly options: Readonly<Record<Exclude<keyof Body, 'op' | 'value'>, true>>
}

export const commandForms: {
  readonly [Body in CommandOperation as Body['op']]: CommandForm &
    (Body extends NumericCommandBody
      ? NumericForm<Body>
      : Body extends KeyCommandBody
        ? KeyForm<Body>
        : unknown)
} = {
  set: {
    code: 1,
    level: 0,
    results: ['written'],
    options: { condition: true, ttl: true, evict: true, entryClass: true },
  },
  del: { code: 2, level: 0, results: ['deleted'], options: { condition: true, ifLoaded: true } },
  incr: {
    code: 3,
    level: 0,
    results: ['counted', 'notANumber', 'overflow'],
    options: { evict: true },
    operands: { by: 'int' },
    storedBytesMax: INTEGER_LENGTH,
  },
  touch: {
    code: 4,
    level: 0,
    results: ['touched'],
    options: { condition: true, ttl: true, entryClass: true },
  },
  persist: { code: 5, level: 0, results: ['touched'], options: { condition: true } },
  transact: { code: 6, level: BASE_LEVEL, results: ['written'] },
  limit: {
    code: 8,
    level: BASE_LEVEL,
    results: ['limited', 'wrongType'],
    options: { evict: true },
    operands: { max: 'int', windowMs: 'int', cost: 'int' },
    // An existing value grows by at most one bucket, which is less than a new value takes.
    storedBytesMax: 1 + limitValueBytes(1),
  },
}

/** Returns true for a command that has a condition. */
export function isKeyCommand(body: CommandBody): body is KeyCommandBody {
  const { op } = body
  if (op === 'set' || op === 'del' || op === 'touch' || op === 'persist') return true
  op satisfies NumericCommandBody['op'] | 'transact'
  return false
}

/** A command as the state machine applies it. Keys are bytes; only the public API uses strings. */
export type Command = CommandBody & {
  readonly sequence: number
  readonly notAfter: number
  readonly key: Uint8Array
  /**
   * Settles the outcome of earlier attempts after a slot move. A command with this flag is called *marked*. If the shard does not serve the
   * slot, it records the refusal in the session under the command's sequence number. No attempt with that number can be executed
   * afterwards, so the client may safely retry at another shard.
   */
  readonly settles?: true | undefined
  /**
   * A lower sequence number of the same session. The shard refuses the command as `OUT_OF_ORDER` unless it stores the answer of an executed
   * command under that number.
   */
  readonly predecessor?: number | undefined
}

export type Condition =
  | { readonly type: 'always' }
  | { readonly type: 'ifVersion'; readonly version: number }
  | { readonly type: 'ifAbsent' }
  | { readonly type: 'ifPresent' }

/**
 * The unit in which writes are sent and logged. The leader validates the headers of a client's section and copies it into a log entry byte
 * for byte. The payload of a log entry is a concatenation of sections.
 */
export type Section =
  | CommandSection
  | OpenSessionSection
  | CloseSessionSection
  | BootstrapSlotsSection
  | TickSection
  | SweepSection
  | EvictSection
  | MoveSection
  | StageSection
  | PurgeSection
  | RaiseVersionSection
  | TrackingMarkSection
  | LockSection
  | WatchedSection
  | NoevictionSection
  | EffectsSection

export interface CommandSection {
  readonly kind: 'commands'
  readonly group: GroupId
  /** The session id, `group.version`. After a slot move, the session's group may differ from this section's `group`. */
  readonly session: SessionId
  readonly ackedUpTo: number
  readonly commands: readonly Command[]
}

/** Opens a session. The shard's next version number becomes the id of the new session. */
export interface OpenSessionSection {
  readonly kind: 'openSession'
  readonly group: GroupId
  readonly notAfter: number
}

export interface CloseSessionSection {
  readonly kind: 'closeSession'
  readonly group: GroupId
  readonly session: SessionId
}

/**
 * Proposed by the shard's leader to claim its initial slots. A listed slot becomes `owned` if its state is `none` and its `lastMove` is
 * below `epoch`. `epoch` is the index of the meta group's log entry that created the shard, and becomes the slot's epoch.
 */
export interface BootstrapSlotsSection {
  readonly kind: 'found'
  readonly group: GroupId
  readonly epoch: number
  /** A bitmap of 2,048 bytes. Each slot is bit `slot & 7` of byte `slot >> 3`. */
  readonly slots: Uint8Array
}

/** Proposed by the shard's leader to advance the log clock to the log entry's timestamp. It changes nothing else. */
export interface TickSection {
  readonly kind: 'tick'
  readonly group: GroupId
}

/**
 * Advances the version counter of a shard that may have lost its newest writes, so that their versions are never reused for other values.
 * Only a recovery without a quorum appends this section to the log.
 */
export interface RaiseVersionSection {
  readonly kind: 'raise'
  readonly group: GroupId
  readonly versions: number
}

/**
 * Sets or clears the shard's tracking flag, in a log entry of its own. The leader sets the flag before it lets a client cache a key, and
 * clears it when no key is tracked any more. A new leader that finds the flag set waits until the near cache grants of earlier leaders have
 * expired (docs/internals/near-cache.md).
 */
export interface TrackingMarkSection {
  readonly kind: 'mark'
  readonly group: GroupId
  readonly isTracked: boolean
}

/**
 * Proposed by the shard's leader to grant, transfer or delete a lock (docs/internals/locks.md). It has no effect unless the key is still at
 * `version` and its slot is still at `epoch`.
 */
export interface LockSection {
  readonly kind: 'lock'
  readonly group: GroupId
  readonly key: Uint8Array
  /**
   * The expected slot epoch. It detects a slot that has moved away and back, whose locks may have been renewed at another shard meanwhile.
   */
  readonly epoch: number
  /** The expected version of the key; 0 if the key is expected to be absent. */
  readonly version: number
  /** The next holder; null deletes the entry. */
  readonly claim: LockAcquisitionInfo | null
  /** True if the previous holder's lock expired instead of being released. Only watchers can observe the difference. */
  readonly hasExpired: boolean
}

/**
 * While `isWatched` is set, every replica keeps its recent changes for watchers (docs/internals/watch.md). The section gets its own log
 * entry.
 */
export interface WatchedSection {
  readonly kind: 'watched'
  readonly group: GroupId
  readonly isWatched: boolean
}

/** Records that the plan of this epoch has the cache's policy `noeviction` (docs/internals/eviction.md, "A cache that refuses"). */
export interface NoevictionSection {
  readonly kind: 'noeviction'
  readonly group: GroupId
  readonly planEpoch: number
}

/**
 * Proposed by the shard's leader to remove the first `limit` expired entries, in (deadline, key) order. Each removal gets its own version.
 */
export interface SweepSection {
  readonly kind: 'sweep'
  readonly group: GroupId
  /** 1 to `limits.sweepEntries`. */
  readonly limit: number
}

/**
 * Proposed by the shard's leader to free space. It removes each victim that is evictable and still has exactly the given version. Each
 * removal gets its own version.
 */
export interface EvictSection {
  readonly kind: 'evict'
  readonly group: GroupId
  /** 1 to `limits.evictEntries`. */
  readonly victims: readonly Victim[]
  /** If true, the pinned entries of pinned databases are evictable too. */
  readonly inDatabases?: true
}

/** An entry to evict, with the version that it had when the leader selected it. */
export interface Victim {
  readonly key: Uint8Array
  readonly version: number
}

/** A linearizable read of up to 1,000 keys of one shard. Reads are never written to the log. */
export interface ReadSection {
  readonly group: GroupId
  readonly keys: readonly Uint8Array[]
}

/** `(slot epoch, version, t)`: orders the operations on a key (docs/internals/sessions.md). */
export interface Position {
  readonly epoch: number
  readonly version: number
  readonly t: number
}

/** The response to one command or read. Only `refused` guarantees that this attempt had no effect and never will. */
export type Answer =
  | { readonly type: 'applied'; readonly position: Position; readonly result: Result }
  | { readonly type: 'refused'; readonly code: RefusalCode; readonly position: Position }

export type RefusalCode =
  | 'MOVED'
  | 'SESSION_EXPIRED'
  | 'SESSION_WINDOW'
  | 'STALE'
  | 'LATE'
  | 'UNKNOWN_COMMAND'
  | 'SESSIONS_FULL'
  | 'OUT_OF_ORDER'

export type Result =
  /** The result of a successful set, conditional or not. `version` is the entry's new version. */
  | { readonly type: 'written'; readonly version: number }
  /**
   * The condition failed. `value` is the value that the command found, or null if there was no entry. When an answer over 1 KiB is replayed
   * for a retry, the value is dropped and `valueOmitted` is set.
   */
  | {
      readonly type: 'lost'
      readonly version: number
      readonly value: Value | null
      readonly valueOmitted: boolean
    }
  /**
   * `isPlaceholder` is set, here and in `touched`, if an unconditional command found a placeholder. A session does not store it, so the answer
   * to a retry lacks it. Only clients that announced `FEATURE_PLACEHOLDER_ANSWERS` get it.
   */
  | {
      readonly type: 'deleted'
      readonly existed: boolean
      readonly isPlaceholder?: true
      /** The `valueHeaderOf` a tagged value that an unconditional `del` has removed. A session does not store it either. */
      readonly header?: Value
    }
  /** Result of touch and persist: the entry's version now; 0 if there was no entry. */
  | { readonly type: 'touched'; readonly version: number; readonly isPlaceholder?: true }
  | { readonly type: 'counted'; readonly version: number; readonly integer: number }
  | { readonly type: 'notANumber' }
  | { readonly type: 'overflow' }
  | {
      readonly type: 'limited'
      readonly allowed: boolean
      readonly remaining: number
      readonly resetMs: number
    }
  /** `limit` found a value that is not a rate limit. */
  | { readonly type: 'wrongType' }
  /** A command with `visibleOnly` has found an entry whose tags only its client can check. No command can name it as its predecessor. */
  | { readonly type: 'undecided' }
  | ProgramResult
  | { readonly type: 'sessionOpened'; readonly session: SessionId }
  | { readonly type: 'done' }
  /**
   * The result of `move` and `purge`: the slots for which the step is now in effect and, after a `freeze`, the digest of each. The answer's
   * position carries the shard's version counter and log clock.
   */
  | { readonly type: 'slots'; readonly holds: readonly number[]; readonly digests: readonly SlotDigest[] }
  /** Results of a read: a hit (`expiresAt` 0 = never) and a miss. */
  | { readonly type: 'entry'; readonly version: number; readonly value: Value; readonly expiresAt: number }
  | { readonly type: 'absent' }
  /**
   * A hit whose version matches the client's cached version (`NearRead.versions`). The value and deadline are omitted because the client
   * already has them.
   */
  | { readonly type: 'unchanged'; readonly version: number }
  | ({ readonly type: 'page' } & Page)
  | ({ readonly type: 'keys' } & KeyPage)
  | ({ readonly type: 'counts' } & CountPage)
