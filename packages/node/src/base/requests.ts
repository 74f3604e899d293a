// Client requests in the form in which a server passes them to a shard. Each is answered exactly once (rule 19).
import type {
  Answer,
  BundledProgram,
  ChannelMessage,
  EntryClass,
  NearGrant,
  ScanSection,
} from '@quorate/protocol'
import type { PlainErrorCode, Rejection } from './overloads.ts'
import type { WorkStopwatch } from './stopwatch.ts'
import type { ReadWaiter } from './read-waiter.ts'

/** Receives the outcome of a proposed write section. Exactly one of the methods is called, once. */
export interface Requester {
  answers(answers: readonly Answer[]): void
  refused(code: Rejection): void
  /** The outcome is unknown: the commands may still be applied. */
  open(code: PlainErrorCode): void
}

export interface ReadRequest {
  /** True if the node reads for its own purposes, which the hit rate leaves out. */
  readonly isInternal?: boolean | undefined
  readonly waiter?: ReadWaiter | undefined
  readonly keys: readonly Uint8Array[]
  /** If set, the request reads one page of a scan instead of `keys`. */
  readonly scan?: (ScanSection & { readonly stopwatch?: WorkStopwatch }) | undefined
  /** If set, the request runs this read-only program, and `keys` only selects the slot. */
  readonly program?: ProgramRequest | undefined
  /**
   * Delivers the results.
   * - `age` is set for stale reads: the data's age in ms, or null if unknown.
   * - `grant` is set for reads that requested near cache tracking, and must be queued for the client immediately.
   */
  readonly answers: (answers: readonly Answer[], age?: number | null, grant?: NearGrant) => void
  readonly refused: (code: Rejection) => void
}

export interface QueuedRead extends ReadRequest {
  /** Marks the read without keys that confirms the leadership for renewals of locks. */
  readonly renewsLocks?: true
}

export interface ClientProgram {
  readonly slot: number
  readonly body: Uint8Array
  readonly caller: ProgramCaller
  readonly stopwatch?: WorkStopwatch
}

export type ProgramOfBundle = ClientProgram & Pick<Required<BundledProgram>, 'followsPrevious' | 'isSkipped'>

export interface ProgramRequest extends ClientProgram {
  /** Only a read-only program has one. */
  readonly waiter?: ReadWaiter | undefined
  readonly connection?: ReadWaiter['connection']
  /** The key by which the client chose the shard. */
  readonly key: Uint8Array
  /** The programs in the body, if it is a bundle. */
  readonly bundle?: readonly ProgramOfBundle[] | undefined
  /** True if the answer should name the versions of the program's changes. Never true for a bundle. */
  readonly reportsVersions?: boolean
  /** The class of the large value that the program writes. */
  readonly entryClass?: EntryClass | undefined
  /** The keys that a read-only program has read. They are set just before its answer, which must wait for their invalidations. */
  usedKeys: readonly Uint8Array[]
  /** For a read-only program that has waited for a change, the monotonic time in ms at which it stops waiting. */
  blockedUntil: number | null
}

/** The rights of the token that sent a program. */
export interface ProgramCaller {
  /** True if `may` allows every key that a command can name. */
  readonly mayUseAllKeys?: boolean
  may(access: 'read' | 'write', key: Uint8Array): boolean
  /** Counts the subscribers that would receive the message. Returns null if the token may not publish it. */
  receivers(message: ChannelMessage): number | null | 'tooSlow'
}

/** The requester for a section that the leader proposes by itself, and whose outcome it ignores. */
export const noopRequester: Requester = { answers: () => {}, refused: () => {}, open: () => {} }
