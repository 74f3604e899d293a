// The low-level client methods that the Redis port and the command line use (docs/internals/redis-port.md, "Order").
import type { CommandBody, Result } from './command.ts'
import type { CountPage, KeyPage } from './key-scan.ts'
import type { Program, ProgramResult } from './program.ts'
import type { ScanCursor } from './scan.ts'
import type { TagHeader } from './tags.ts'
import type { Value } from './value.ts'

/** The keys that begin with `prefix` and lie in one of the slot ranges, which are inclusive. */
export interface KeyRange {
  readonly prefix: Uint8Array
  readonly slots: readonly { readonly first: number; readonly last: number }[]
  /** For a listing that resumes, the last key that it has passed in the first slot. */
  readonly after?: Uint8Array
}

export interface ListedPage extends KeyPage {
  /** All keys before this position, in the order of slot and key, have been listed. Null once the listing is complete. */
  readonly listedUpTo: ScanCursor | null
}

/** The low-level client method with which the key browser tells invalidated entries from valid ones. */
export interface TagChecker {
  /** Checks the tags of the key's entry without writing tag state. Resolves with null if the entry's tag scope cannot be found. */
  freshnessOf(key: Uint8Array, header: TagHeader, timeout: number): Promise<'fresh' | 'stale' | 'dead' | null>
}

export interface RawClient {
  /** Reads a key linearizably. Resolves with the stored, undecoded value, or with null if `get` would miss. A large value gives its head. */
  getRaw(key: Uint8Array): Promise<Value | null>
  /**
   * Applies commands to one key, in order and in one log entry, and resolves with the result of each. The commands are retried as a unit,
   * and an error applies to all of them. The caller must validate the values and keep the commands within the limits of one section.
   */
  writeInOrder(key: Uint8Array, commands: readonly CommandBody[]): Promise<readonly Result[]>
  /**
   * Runs a program at its shard's leader, exactly once. Resolves with null, having done nothing, if the cluster's level or a node's release
   * is too old for programs. A writing program with `raisesLevel` or in a pinned database raises the level instead, or rejects with `MIXED_VERSIONS`. The caller
   * must not modify the program's bytes until the promise settles.
   *
   * A large program has a timeout of 60 s, and rejects with `MIXED_VERSIONS` instead of resolving with null. The status is never
   * `replyInRows` or `replyDropped`.
   */
  runProgram(program: Program): Promise<ProgramResult | null>
  /** Lists the keys in pages of up to `limit`, with the guarantees of `scan`. The pages of different shards come in any order. `timeout` applies to each request. */
  scanKeys(
    range: KeyRange,
    limit?: number,
    options?: { readonly timeout?: number; readonly signal?: AbortSignal | undefined },
  ): AsyncGenerator<ListedPage>
  /**
   * Counts the data keys of the databases whose keys all begin with the prefix, and omits empty databases. Resolves with null if a shard is
   * still counting its stored keys, and rejects with `MIXED_VERSIONS` if a node is too old. `timeout` applies to each request.
   */
  countKeys(range: KeyRange, timeout?: number): Promise<CountPage['databases']>
}
