// What a command may touch: the terminal, a way to reach a cluster, and the signal to stop.
import type {
  Admin,
  CodecName,
  ConditionalResult,
  Entry,
  Lock,
  LockOptions,
  NodeReport,
  OperationOptions,
  QuorateError,
  ReadOptions,
  Scanned,
  ScanOptions,
  ShardMap,
  TtlOption,
  Watch,
  WatchOptions,
  WatchTarget,
} from '@quorate/client'
import type { Command } from 'commander'
import type { Access } from './access.ts'
import type { ExitCode } from './exit-code.ts'
import type { Launch } from './process-tuning.ts'

export interface CliContext {
  /** Prints answers, as given, without adding a line end. */
  readonly out: (text: string) => void
  /** As `out`, for what is no text. */
  readonly outBytes: (bytes: Uint8Array) => void
  /** Resolves when all output has been passed on; false if the reader has closed the pipe. */
  readonly drainOutput: () => Promise<boolean>
  /** Prints progress, warnings and failures. */
  readonly err: (text: string) => void
  /** Asks the person at the terminal. Resolves with the answer; with null if there is none, as after Ctrl-C. */
  readonly prompt: (message: string) => Promise<string | null>
  /** Resolves with all of standard input; with a little more than `bytesMax` if there is more. */
  readonly input: (bytesMax: number) => Promise<Uint8Array>
  /** Returns standard input as it comes. */
  readonly inputChunks: () => AsyncIterable<Uint8Array>
  /** Aborted by the first Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal
  readonly screen: Screen
  readonly launch: Launch
  /** Values are decoded whatever codec wrote them, unless `codec` names one. */
  readonly connect: (
    endpoints: readonly string[],
    options: CallOptions & Access & CodecChoice,
  ) => Promise<Cache>
}

/** What the three streams are, as some output is for people only. */
export interface Screen {
  readonly inIsTerminal: boolean
  readonly outIsTerminal: boolean
  readonly errIsTerminal: boolean
  /** Size of the terminal; 80 and 24 without one. */
  readonly columns: number
  readonly rows: number
}

export interface CodecChoice {
  readonly codec?: CodecName
}

export interface CallOptions {
  /** Milliseconds for the whole operation, retries included. */
  readonly timeout: number
  readonly signal: AbortSignal
}

/** The part of `@quorate/client`'s cache that the commands need. */
export interface Cache {
  readonly admin: Admin
  getEntry(
    key: string,
    options: CallOptions & Pick<ReadOptions, 'consistency' | 'maxAge'>,
  ): Promise<CacheEntry | undefined>
  /** A write without a condition always applies, so its result holds only the version. */
  set(
    key: string | Uint8Array,
    value: unknown,
    options: CallOptions &
      WriteCondition &
      TtlOption &
      Pick<OperationOptions, 'observer'> & { readonly evict?: boolean },
  ): Promise<ConditionalResult>
  del(key: string, options: CallOptions & { readonly ifVersion: number }): Promise<ConditionalResult>
  del(key: string, options: CallOptions): Promise<boolean>
  delMany<K extends string | Uint8Array>(
    keys: Iterable<K>,
    options: CallOptions,
  ): Promise<ReadonlyMap<K, boolean | QuorateError>>
  touch(key: string, ttl: number, options: CallOptions): Promise<boolean>
  persist(key: string, options: CallOptions): Promise<boolean>
  incr(key: string, by: number, options: CallOptions & TtlOption): Promise<number>
  scan(
    prefix: Uint8Array,
    options: CallOptions & Pick<ScanOptions, 'limit' | 'slots'>,
  ): AsyncIterable<ScannedKey>
  watch(target: WatchTarget<Uint8Array>, options: WatchOptions): Watch<unknown, Uint8Array>
  lock(name: string, options: LockOptions): Promise<Lock>
  shardMap(): ShardMap
  status(options: CallOptions): Promise<readonly NodeReport[]>
  close(): Promise<void>
}

export type ScannedKey = Scanned<unknown, Uint8Array>

export type CacheEntry = Pick<Entry, 'value' | 'version'> & Partial<Pick<Entry, 'expiresAt' | 'ttl' | 'age'>>

/** A write has at most one of these three conditions. */
export interface WriteCondition {
  readonly ifVersion?: number
  readonly ifAbsent?: boolean
  readonly ifPresent?: boolean
}

/** Adds a command to the program; `finish` tells the exit code of the one that ran. */
export type AddCommand = (program: Command, context: CliContext, finish: (code: ExitCode) => void) => void
