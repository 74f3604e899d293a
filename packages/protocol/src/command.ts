import type { GroupId } from './identity.ts'
import { type Level, levels } from './levels.ts'
import type { LockAcquisitionInfo } from './lock.ts'
import type { Page } from './scan.ts'
import { INTEGER_LENGTH, type Value } from './value.ts'

export type CommandBody =
  | KeyCommandBody
  | { readonly op: 'incr'; readonly by: number }
  /** Carries out all of these changes, or none if one of their conditions does not hold. */
  | { readonly op: 'transact'; readonly changes: readonly Change[] }

/**
 * What a command asks of its key. `ttl` is in whole ms, 1 to `limits.ttlMs`: the deadline is the log clock at the command's application +
 * ttl (decision 6).
 */
export type KeyCommandBody =
  | {
      readonly op: 'set'
      readonly value: Value
      readonly condition: Condition
      /** With 0 the entry gets no deadline, whatever deadline it had before. */
      readonly ttl: number
      /** With false the entry is never evicted, until a `del` or another `set` without it. */
      readonly evict?: false | undefined
    }
  | { readonly op: 'del'; readonly condition: Condition }
  /** Gives an existing entry a new deadline. */
  | { readonly op: 'touch'; readonly condition: Condition; readonly ttl: number }
  /** Removes an entry's deadline. */
  | { readonly op: 'persist'; readonly condition: Condition }

/**
 * One change of a transaction. Their keys are all in one slot, and ascend. `check` changes nothing: the others depend on its key. A
 * transaction travels under its first key.
 */
export type Change = { readonly key: Uint8Array } & (
  | (KeyCommandBody & {
      /** Only of a set without `ttl` and `evict`: an entry that is there keeps its deadline, and whether it may be evicted. */
      readonly keeps?: true | undefined
    })
  | { readonly op: 'check'; readonly condition: Condition }
)

/** A command that has no condition and no value, only integers: its *operands*. The codec needs nothing but its row in `commandForms`. */
export type NumericCommandBody = Exclude<CommandBody, KeyCommandBody | { op: 'transact' }>

/** What the codec, the leader's admission and the client need to know of a command. */
export interface CommandForm {
  /** The op's number on the wire. 7 is taken by `check`, in transactions. */
  readonly code: number
  /** The level that the cluster needs before the command may enter a log; 0 if every version knows the command. */
  readonly level: Level | 0
  /** The results that may answer the command. A command with a condition may also get `lost`. */
  readonly results: readonly Result['type'][]
  /** The fields that flags may announce. */
  readonly options?: readonly ('condition' | 'ttl' | 'evict')[]
  /** The fields of a numeric command, in their order on the wire. */
  readonly operands?: Readonly<Record<string, 'int'>>
  /** The length, with its tag, of the longest value that a numeric command stores. The leader reserves capacity for it. */
  readonly storedBytesMax?: number
}

/** Demands every field of a numeric command as an operand. A field that is not a number needs its own code in the codec. */
interface NumericForm<Body> {
  readonly operands: {
    readonly [Name in Exclude<keyof Body, 'op'>]: Body[Name] extends number ? 'int' : never
  }
  readonly storedBytesMax: number
}

export const commandForms: {
  readonly [Body in CommandBody as Body['op']]: CommandForm &
    (Body extends NumericCommandBody ? NumericForm<Body> : unknown)
} = {
  set: { code: 1, level: 0, results: ['written'], options: ['condition', 'ttl', 'evict'] },
  del: { code: 2, level: 0, results: ['deleted'], options: ['condition'] },
  incr: {
    code: 3,
    level: 0,
    results: ['counted', 'notANumber', 'overflow'],
    operands: { by: 'int' },
    storedBytesMax: INTEGER_LENGTH,
  },
  touch: { code: 4, level: 0, results: ['touched'], options: ['condition', 'ttl'] },
  persist: { code: 5, level: 0, results: ['touched'], options: ['condition'] },
  transact: { code: 6, level: levels.transactions, results: ['written'] },
}

/** Returns true for a command that has a condition. */
export function isKeyCommand(body: CommandBody): body is KeyCommandBody {
  const { op } = body
  if (op === 'set' || op === 'del' || op === 'touch' || op === 'persist') return true
  op satisfies NumericCommandBody['op'] | 'transact'
  return false
}

/** A command as apply sees it. Keys are bytes; strings exist only at the API. */
export type Command = CommandBody & {
  readonly sequence: number
  readonly notAfter: number
  readonly key: Uint8Array
  /**
   * The command is *marked*: if its slot is not served, the session keeps that refusal under the command's name. So no other attempt under
   * that name is ever executed, and the client may ask another shard.
   */
  readonly settles?: true | undefined
}

export type Condition =
  | { readonly type: 'always' }
  | { readonly type: 'ifVersion'; readonly version: number }
  | { readonly type: 'ifAbsent' }
  | { readonly type: 'ifPresent' }

/**
 * A client sends sections, and a log entry holds them, byte for byte: the leader validates headers and copies. The payload of a log entry
 * is a concatenation of sections.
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

export interface CommandSection {
  readonly kind: 'commands'
  readonly group: GroupId
  /** The session id `group.version`. Its group may differ from `group` after a move. */
  readonly session: SessionId
  readonly ackedUpTo: number
  readonly commands: readonly Command[]
}

export interface SessionId {
  readonly group: GroupId
  readonly version: number
}

/** Opens a session. It takes the next version, which is the new session's id. */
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
 * The shard's leader founds slots: those in state `none` with lastMove < epoch become `owned` in `epoch` (the meta index that founded the
 * group).
 */
export interface BootstrapSlotsSection {
  readonly kind: 'found'
  readonly group: GroupId
  readonly epoch: number
  /** 2,048 bytes, bit `slot & 7` of byte `slot >> 3`. */
  readonly slots: Uint8Array
}

/** The shard's leader moves the log clock by the entry's stamp; nothing else changes. */
export interface TickSection {
  readonly kind: 'tick'
  readonly group: GroupId
}

/**
 * A shard whose newest writes may be lost goes on with higher versions, so that none of them is ever given to another value. Only a
 * recovery without a quorum puts it into the log.
 */
export interface RaiseVersionSection {
  readonly kind: 'raise'
  readonly group: GroupId
  readonly versions: number
}

/**
 * The shard's leader sets the mark before it lets a client remember a key, and clears it when no client remembers one. A new leader that
 * finds the mark waits for the near caches of the leaders before it (docs/internals/near-cache.md). Travels in a log entry of its own.
 */
export interface TrackingMarkSection {
  readonly kind: 'mark'
  readonly group: GroupId
  readonly isTracked: boolean
}

/**
 * The shard's leader grants a lock, hands it over or deletes it (docs/internals/locks.md). Nothing changes unless the key still has `version`
 * and its slot still has `epoch`.
 */
export interface LockSection {
  readonly kind: 'lock'
  readonly group: GroupId
  readonly key: Uint8Array
  /** A slot that was away has another epoch, and its locks may have been renewed at another shard. */
  readonly epoch: number
  /** 0: the key has no entry. */
  readonly version: number
  /** The next holder; null deletes the entry. */
  readonly claim: LockAcquisitionInfo | null
  /** The former holder did not release the lock. Only watchers see the difference. */
  readonly hasExpired: boolean
}

/** While this bit is set, every replica keeps its recent changes for watchers (docs/internals/watch.md). Travels in a log entry of its own. */
export interface WatchedSection {
  readonly kind: 'watched'
  readonly group: GroupId
  readonly isWatched: boolean
}

/** The shard's leader removes the first `limit` expired entries in (deadline, key) order, each with its own version. */
export interface SweepSection {
  readonly kind: 'sweep'
  readonly group: GroupId
  /** 1 to `limits.sweepEntries`. */
  readonly limit: number
}

/**
 * The shard's leader removes entries to make room: each that still has exactly the named version and may be evicted, with its own
 * version.
 */
export interface EvictSection {
  readonly kind: 'evict'
  readonly group: GroupId
  /** 1 to `limits.evictEntries`. */
  readonly victims: readonly Victim[]
}

/** An entry with the version that it had when the leader chose it. */
export interface Victim {
  readonly key: Uint8Array
  readonly version: number
}

/**
 * What the source or the target of a move does to slots; `purge` has a section of its own. `fence` and `own` belong to a census, which gives
 * slots their owners again after a recovery.
 */
export type MoveStep = 'expect' | 'freeze' | 'accept' | 'drop' | 'thaw' | 'fence' | 'own'

/**
 * The shard's leader does one step of a move to each of these slots, if the slot still is as an earlier step of the same move has left it.
 * Travels in a log entry of its own.
 */
export interface MoveSection {
  readonly kind: 'move'
  readonly group: GroupId
  readonly step: MoveStep
  /** Number of the move: the index of its record in the meta group's log. */
  readonly move: number
  /** Ascending, at least one. */
  readonly slots: readonly number[]
  /** An `accept` has one for each slot, as the source's `freeze` answered; every other step has none. */
  readonly digests: readonly SlotDigest[]
  /** An `accept` has those of the source, as its `freeze` answered; an `own` may have a version; every other step has 0. */
  readonly lastVersion: number
  readonly clock: number
}

/** Number and hash of a slot's entries: two copies with the same seal are equal. */
export interface SlotDigest {
  readonly count: number
  /** The two halves of the hash, 32 bits each. */
  readonly low: number
  readonly high: number
}

/**
 * The target's leader makes rows of slots that arrive as they are at the source. Travels in a log entry of its own. At least one row, at
 * most `limits.movedRows`.
 */
export interface StageSection {
  readonly kind: 'stage'
  readonly group: GroupId
  readonly move: number
  readonly entries: readonly StagedEntry[]
  /** Keys that the source does not have. */
  readonly absent: readonly Uint8Array[]
}

/** An entry as it was at the source. */
export interface StagedEntry {
  readonly key: Uint8Array
  readonly version: number
  readonly value: Value
  /** Log-clock ms; 0 = never. */
  readonly expiresAt: number
  /** Written with `evict: false`. */
  readonly pinned: boolean
}

/**
 * The leader of either side deletes rows of slots that are served elsewhere; each of `slots` that holds no row then becomes `none`. Travels
 * in a log entry of its own.
 */
export interface PurgeSection {
  readonly kind: 'purge'
  readonly group: GroupId
  readonly move: number
  /** Ascending, at least one. */
  readonly slots: readonly number[]
  /** At most `limits.movedRows`. */
  readonly keys: readonly Uint8Array[]
}

/** A linearizable read of up to 1,000 keys of one shard; never in a log. */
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

/** The verdict on one command, or the answer to a read. Only `refused` says that this attempt had and will have no effect. */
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

export type Result =
  /** Result of a set, conditional or not: `version` is the new one. */
  | { readonly type: 'written'; readonly version: number }
  /**
   * The condition did not hold. `value` is what the command saw instead; it is absent if there was none, or left out, with
   * `valueOmitted`, in a repeated answer over 1 KiB.
   */
  | {
      readonly type: 'lost'
      readonly version: number
      readonly value: Value | null
      readonly valueOmitted: boolean
    }
  | { readonly type: 'deleted'; readonly existed: boolean }
  /** Result of touch and persist: the entry's version now; 0 if there was no entry. */
  | { readonly type: 'touched'; readonly version: number }
  | { readonly type: 'counted'; readonly version: number; readonly integer: number }
  | { readonly type: 'notANumber' }
  | { readonly type: 'overflow' }
  | { readonly type: 'sessionOpened'; readonly session: SessionId }
  | { readonly type: 'done' }
  /**
   * Result of `move` and `purge`: the slots for which the step holds now, and after a `freeze` the seal of each. The position has the
   * shard's version counter and log clock.
   */
  | { readonly type: 'slots'; readonly holds: readonly number[]; readonly digests: readonly SlotDigest[] }
  /** Results of a read: a hit (`expiresAt` 0 = never) and a miss. */
  | { readonly type: 'entry'; readonly version: number; readonly value: Value; readonly expiresAt: number }
  | { readonly type: 'absent' }
  /** Stands for a hit whose version the reader named as known (`NearRead.versions`). The reader has the value and the deadline. */
  | { readonly type: 'unchanged'; readonly version: number }
  | ({ readonly type: 'page' } & Page)
