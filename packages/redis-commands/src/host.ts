// What a program needs from the place where it runs: a shard's leader, or the Redis port.
import {
  type ChannelMessage,
  type Effect,
  type EntryClass,
  type LargeProgramLimits,
  LEVEL,
  type ProgramEntry,
  type ScannedKey,
} from '@quorate/protocol'
import type { EventName } from './event-names.ts'
import type { ListedAccess } from './listed-access.ts'

export interface ProgramHost {
  /** The log clock in whole ms. It stands still during a run. */
  readonly now: number
  /**
   * How far the log clock is ahead of the wall clock, in whole ms; 0 unless the nodes' clocks were wrong. Stored times are on the log
   * clock, and absolute times in arguments and replies on the wall clock (docs/internals/time.md, "Absolute times"). Only a program's
   * effects are logged, so followers need no lead.
   */
  readonly clockLeadMs?: number
  readonly slot: number
  /** If true, every write fails. */
  readonly isReadOnly: boolean
  /** The feature level that the cluster is known to have. Default: that of this release. */
  readonly level?: number
  /** An evictable collection may not grow beyond this size. */
  readonly collectionBytesMax: number
  /** The size at which a collection's page splits. Reading a collection never depends on it. */
  readonly pageBytes: number
  /** The size above which a page or a value takes several rows: `limits.valueBytes`, or at least 128 in tests. Reads never depend on it. */
  readonly rowBytes?: number
  /** True while `quorate hot` wants the keys of the hits, misses and writes. */
  readonly listsKeys?: boolean
  /** The mask of the `keyspaceEvents` that the leader publishes, or 0 while notifications are off. It stands still during a run. */
  readonly enabledEvents?: number
  /**
   * Returns a live entry of the slot, which may be a placeholder. The host may guess null, and run the program again if that was wrong,
   * so a run must have no side effects. `name` is the key in Latin-1, if the caller has it. Unless `touches` is false, the read
   * protects the entry from eviction, even if an earlier read of the run did not.
   */
  read(key: Uint8Array, name?: string, touches?: boolean): ProgramEntry | null
  may(access: 'read' | 'write', key: Uint8Array): boolean
  /** Returns the number of subscribers that would receive the message, or null if the token may not publish it. */
  receivers(message: ChannelMessage): number | null
  /** Reports a deadline inside a value that the run has found expired. No reply may leave before the log clock has reached it (rule 22). */
  sawExpiry?(deadline: number): void
  /** Returns a number in [0, 1). */
  random(): number
  /** Set if the host would rather suspend the run for a row on disk than guess. */
  readonly waits?: RowWaits | null
  /** Set for a large program, which runs in a thread of its own. */
  readonly large?: LargeProgramHost | null
}

export const hasLevel = ({ level = LEVEL }: Pick<ProgramHost, 'level'>, needed: number): boolean =>
  level >= needed

/** Converts a time on the log clock, by default the time of the run, to the wall clock. */
export const wallTimeOf = (
  host: Pick<ProgramHost, 'now' | 'clockLeadMs'>,
  logTime: number = host.now,
): number => Math.max(0, logTime - (host.clockLeadMs ?? 0))

export interface LargeProgramHost {
  /** The host checks the keys, the bytes read and the size of the log entry itself. */
  readonly limits: LargeProgramLimits
  /** The class that a native client gives its large value. */
  readonly entryClass?: EntryClass | undefined
  /**
   * Returns the slot's live keys that start with `prefix` and that the token may read, as they were before the program. Like `read`, it may
   * guess that there are none.
   */
  listKeys(prefix: Uint8Array): readonly Pick<ScannedKey, 'key' | 'kind'>[]
}

export interface RowWaits {
  beginCommand(): void
  /** Names a random key. The guess that it is missing is nearly always right, so the command need not wait for it. */
  expectMissing?(key: Uint8Array): void
  /**
   * Returns true if the command has missed a row that is worth waiting for. The host has then forgotten the command's reads and random
   * numbers, and fetches the missing rows during the run's next yield. With `all`, every row is worth waiting for.
   */
  retractIfMissing(needed?: 'all'): boolean
}

/** The lookups of one run of a program. A key counts once for each time that a command names it. */
export interface Lookups {
  readonly hits: number
  readonly misses: number
  /** Set only if the host `listsKeys`. */
  readonly lastAccess?: ListedAccess | null
}

export const NO_LOOKUPS: Lookups = { hits: 0, misses: 0 }

export interface KeyEvent {
  readonly event: EventName
  /** The stored key in Latin-1. A buffer would keep the program's body in memory, and a worker would clone all of that body. */
  readonly name: string
}

/** The enabled keyspace events of a program's commands. */
export interface ProgramEvents {
  /** In the order in which Redis sends them. */
  readonly list: readonly KeyEvent[]
  /** The memory that the list takes. */
  readonly bytes: number
}

export interface ProgramOutcome<Reply = Uint8Array> {
  readonly reply: Reply
  /** At most one for each key, in the order of the first writes. */
  readonly effects: readonly Effect[]
  /** Undefined if notifications are off or the events were too many. The leader then derives events from the effects. */
  readonly events?: ProgramEvents | undefined
  /** True if the first write removed something. Such a program may exceed the quota of a pinned database. */
  readonly removesFirst: boolean
  /** A deterministic estimate, in microseconds. */
  readonly work: number
  /** The hits and misses of the commands that have a reply. Whoever passes that reply on counts them. */
  readonly lookups?: Lookups
  /** True if every command has run and no message has receivers, or if `abortsOnError` has ended the program. Only then may a program of the same bundle follow this one. */
  readonly isComplete?: boolean
  /** Asks the leader to hold a read-only program until one of the keys that it read changes. */
  readonly blocks?: true
}
