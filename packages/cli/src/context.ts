// The environment that a command runs in: terminal I/O, a way to connect to a cluster, and the abort signal.
import type {
  Codec,
  CodecName,
  Change,
  ConditionalResult,
  Lock,
  LockOptions,
  OperationOptions,
  ShardMap,
  Tagging,
  Transacted,
  TtlOption,
  Watch,
  WatchOptions,
  WatchTarget,
} from '@quorate/client'
import type { Command } from 'commander'
import type { CallOptions, InspectedClient } from '@quorate/inspection'
import type { ExitCode } from './exit-code.ts'

export interface KnownMembers {
  /** The nodes that the endpoints belong to, if a stored shard map names them. In a container, only their peer ports may be reachable. */
  readonly members?: ShardMap['nodes']
}

/** The process state that the launcher recorded at start-up. */
export interface Launch {
  /** The caller's original environment, for the command that `quorate lock` runs. Defaults to the environment of this process. */
  readonly environment?: NodeJS.ProcessEnv
}

export interface CliContext {
  /** Writes text to standard output without adding a newline. */
  readonly out: (text: string) => void
  /** Like `out`, but for binary data. */
  readonly outBytes: (bytes: Uint8Array) => void
  /** Resolves once all output has been flushed. The result is false if the reader has closed the pipe. */
  readonly drainOutput: () => Promise<boolean>
  /** Prints progress, warnings and failures. */
  readonly err: (text: string) => void
  /** Prompts the user on the terminal. Resolves with the answer, or with null if there is none, for example after Ctrl-C. */
  readonly prompt: (message: string) => Promise<string | null>
  /** Resolves with all of standard input, but stops reading as soon as it exceeds `bytesMax`. */
  readonly input: (bytesMax: number) => Promise<Uint8Array>
  /** Streams standard input in chunks. */
  readonly inputChunks: () => AsyncIterable<Uint8Array>
  /** Aborted by the first Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal
  /** Resolves with a signal that a second Ctrl-C or SIGTERM aborts. Without this call, a second one ends the process. */
  readonly secondSignal: () => Promise<AbortSignal>
  readonly screen: Screen
  readonly launch: Launch
  /** Connects to a cluster. Unless `codec` is given, the codec of each value is detected automatically. */
  readonly connect: (
    endpoints: readonly string[],
    options: CallOptions & ConnectAccess & CodecChoice & KnownMembers & { readonly tagScope?: string },
  ) => Promise<CliCache>
}

/** Describes which standard streams are terminals, because some output is only meant for interactive use. */
export interface Screen {
  readonly inIsTerminal: boolean
  readonly outIsTerminal: boolean
  readonly errIsTerminal: boolean
  /** The terminal size, or 80 by 24 if there is no terminal. */
  readonly columns: number
  readonly rows: number
}

export interface CodecChoice {
  readonly codec?: CodecName | Codec
}

/** The part of `@quorate/client`'s cache that the commands need. */
export interface CliCache extends InspectedClient, Pick<Tagging, 'invalidate' | 'invalidateAll'> {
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
  ): Promise<ReadonlyMap<K, boolean>>
  transact(changes: readonly Change[], options: Partial<CallOptions>): Promise<Transacted>
  touch(key: string, ttl: number, options: CallOptions): Promise<boolean>
  persist(key: string, options: CallOptions): Promise<boolean>
  incr(key: string, by: number, options: CallOptions & TtlOption): Promise<number>
  watch(target: WatchTarget<Uint8Array>, options: WatchOptions): Watch<unknown, Uint8Array>
  lock(name: string, options: LockOptions): Promise<Lock>
}

/** A write has at most one of these three conditions. */
export interface WriteCondition {
  readonly ifVersion?: number
  readonly ifAbsent?: boolean
  readonly ifPresent?: boolean
}

/** Adds a command to the program. The command calls `finish` to report its exit code. */
export type AddCommand = (program: Command, context: CliContext, finish: (code: ExitCode) => void) => void

/** A subset of the options of `connect`. */
export interface ConnectAccess {
  readonly tls?: { readonly ca?: string } | false
  readonly token?: string
}
