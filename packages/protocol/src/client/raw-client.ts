// The low-level client methods that the Redis port and the command line use (docs/internals/redis-port.md, "Order").
import type { CommandBody, Result } from '../command/command.ts'
import type { CopyAnswer, ShardCopyRequest } from './copy.ts'
import type { GroupId } from '../identity.ts'
import type { CountPage, KeyKind, KeyPage } from '../scan/key-scan.ts'
import type { AbortCheck, Program, ProgramResult, SharedProgram } from '../command/program.ts'
import type { ScanCursor } from '../scan/scan.ts'
import type { TagHeader } from '../values/tags.ts'
import type { Value } from '../values/value.ts'

/** The keys that begin with `prefix` and lie in one of the slot ranges, which are inclusive. */
export interface KeyRange {
  readonly prefix: Uint8Array
  readonly slots: readonly { readonly first: number; readonly last: number }[]
  /** For a listing that resumes, the last key that it has passed in the first slot. */
  readonly after?: Uint8Array
  /** See `ScanSection.pattern`. It has at most `limits.scanPatternBytes`. */
  readonly pattern?: Uint8Array
}

export interface ListedPage extends KeyPage {
  /** The shard's version counter when it read the page. */
  readonly version: number
  /** All keys before this position, in the order of slot and key, have been listed. Null once the listing is complete. */
  readonly listedUpTo: ScanCursor | null
}

/** The low-level client method with which the key browser tells invalidated entries from valid ones. */
export interface TagChecker {
  /** Checks the tags of the key's entry without writing tag state. Resolves with null if the entry's tag scope cannot be found. */
  freshnessOf(key: Uint8Array, header: TagHeader, timeout: number): Promise<'fresh' | 'stale' | 'dead' | null>
}

/** The low-level client methods with which the test cache saves its clients the seconds that it takes to notice an outage. */
export interface OutageSwitch {
  /** Makes operations fail without being sent, whatever their timeout, and emits `away`. */
  declareOutage(): void
  /** Connects again, and emits `back`. */
  endDeclaredOutage(): void
}

/** Is called in place of each commit of a `transaction`, which `send` would make. */
export type CommitInterceptor = (
  send: () => Promise<{ readonly applied: boolean }>,
) => Promise<{ readonly applied: boolean }>

/** The low-level client method with which the test cache makes commits fail. */
export interface CommitSwitch {
  interceptCommits(interceptor: CommitInterceptor): void
}

/** A shard has refused a call that several callers share, and has done nothing. The client does not retry, because the cause may concern only one. */
export const REFUSED = 'refused'
export type Refused = typeof REFUSED

export interface RawWrite {
  readonly key: Uint8Array
  readonly command: CommandBody
}

export interface CopyAttempt {
  readonly group: GroupId
  readonly request: ShardCopyRequest
  /** The node that has the open copy. By default, the request goes to the shard's presumed leader. */
  readonly address?: string | undefined
  readonly signal?: AbortSignal
}

/** A node's answer, and its client address. */
export type CopyReply = CopyAnswer & { readonly address?: string }

/** A watch that reports only which keys have changed, including changes of a time to live. */
export interface KeyWatch extends AsyncIterable<
  { readonly key: Uint8Array; readonly version: number } | { readonly type: 'gap' | 'current' }
> {
  /** Resolves once the watch is sure to report every later write. */
  readonly ready: Promise<void>
  /** False while the watch lacks the leader of a shard. The changes of that time arrive later, or a `gap` does. */
  readonly isConnected: boolean
  return(): Promise<unknown>
}

/** A watch that reports what kind of entry each changed key now has. */
export interface KindWatch extends AsyncIterable<
  | { readonly type: 'set'; readonly key: Uint8Array; readonly value: KeyKind }
  | { readonly type: 'gone'; readonly key: Uint8Array }
  | { readonly type: 'gap' | 'current' }
> {
  /** Resolves once the watch is sure to report every later write. */
  readonly ready: Promise<void>
  /** Makes the watch emit `current`, between two transactions, once it has reported every write that ended before this call. */
  requestCurrent(): void
  return(): Promise<unknown>
}

/** The option that gives `set`, `delMany` or `transact` an `AbortCheck`. */
export const IS_ABORTED: unique symbol = Symbol('is aborted')

export interface AbortOption {
  readonly [IS_ABORTED]?: AbortCheck
}

export interface ElectionWaits {
  /** Rises before each further attempt of a call that has waited for an election. */
  readonly count: number
  /** Returns the value to which a call to this shard has last raised `count`, or 0. */
  lastCountOf(group: GroupId): number
}

export interface RawClient {
  readonly electionWaits: ElectionWaits
  /** Returns the shard that the client would ask for a key of this slot, or 0 if it knows none. */
  shardOf(slot: number): GroupId
  /**
   * Reads up to 1,000 keys of one shard linearizably, in one request. Resolves with the stored, undecoded values, and with null where `get`
   * would miss. A large value gives its head. Of several keys, each that the shard has refused gives `REFUSED`, and is not retried.
   */
  readRaw(keys: readonly Uint8Array[]): Promise<readonly (Value | null | Refused)[]>
  /**
   * Applies commands to keys of one slot, in order and in one log entry, and resolves with the result of each. The commands are retried as
   * a unit, and an error applies to all of them. The caller must validate the values and keep the commands within the limits of one
   * section. Only a call with `isShared` can resolve with `REFUSED`.
   */
  writeInOrder(
    writes: readonly RawWrite[],
    isShared?: boolean,
    isAborted?: AbortCheck,
  ): Promise<readonly Result[] | Refused>
  /**
   * Runs a program at its shard's leader, exactly once. The caller must not modify the program's bytes until the promise settles.
   *
   * A large program has a timeout of 60 s. The status is never `replyInRows` or `replyDropped`.
   */
  runProgram(bundle: SharedProgram): Promise<ProgramResult | Refused>
  runProgram(program: Program): Promise<ProgramResult>
  /** Watches the keys with this prefix. It decodes no value and checks no tag, so no entry can hide a change or end the watch. */
  watchKeys(prefix: Uint8Array): KeyWatch
  /** Like `watchKeys`, but the nodes send the values, so a transaction that exceeds a frame is a gap. */
  watchKinds(prefix: Uint8Array): KindWatch
  /** Sends the calls that have just begun, which would otherwise wait for the end of the turn. */
  flush(): void
  /** Lists the keys in pages of up to `limit`, with the guarantees of `scan`. The pages of different shards come in any order. `timeout` applies to each request. */
  scanKeys(
    range: KeyRange,
    limit?: number,
    options?: { readonly timeout?: number; readonly signal?: AbortSignal | undefined },
  ): AsyncGenerator<ListedPage>
  /**
   * Counts the data keys of the databases whose keys all begin with the prefix, and omits empty databases. Resolves with null if a shard is
   * still counting its stored keys. `timeout` applies to each request.
   */
  countKeys(range: KeyRange, timeout?: number): Promise<CountPage['databases']>
  /**
   * Makes one attempt, and notes where the shard's next attempt should go. Never rejects: a broken connection, an abort and 20 s without an
   * answer give refusals too.
   */
  requestCopy(attempt: CopyAttempt): Promise<CopyReply>
}
