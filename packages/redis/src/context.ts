// The context that a command handler receives in addition to its arguments.
import { type CommandSpec, storedDatabase, type EvalSpec, storedKey } from '@quorate/redis-commands'
import {
  type AbortCheck,
  type CommandBody,
  type CommandSettings,
  defaultCommandSettings,
  type ErrorReply,
  type ScanCursor,
} from '@quorate/protocol'
import type { BudgetQueue } from '@quorate/runtime'
import type { Batcher } from './batch/batcher.ts'
import type { ClusterClient } from './cluster/cluster-client.ts'
import type { PortTopology } from './cluster/topology.ts'
import type { PortRuntime } from './state/port-runtime.ts'
import type { TimeSlice } from './state/time-slice.ts'
import type { Store, Watched } from './state/store.ts'
import type { MapReaders } from './peers/map-readers.ts'
import type { ScanCursors } from './peers/scan-cursors.ts'
import type { SharedScripts } from './peers/shared-scripts.ts'
import type { HeldBytes } from './state/transaction-memory.ts'
import type { PortReply, RespVersion } from './protocol/reply.ts'
import type { Subscriber } from './pubsub/subscriber.ts'
import type { CommandWork } from './state/command-work.ts'
import type { LargeMemory } from './state/large-memory.ts'
import type { KnownClient, ServerInfo } from './state/server-info.ts'
import type { ClientTracking } from './tracking/client-tracking.ts'

/** The state of one client connection, which some commands modify. */
export interface ClientState extends KnownClient {
  version: RespVersion
  name: string
  library: string
  libraryVersion: string
  /** The stored number of the selected database, which is 16 to 31 at the plain port. */
  database: number
  /**
   * The number from 16 to 31 that the last SELECT has asked for in vain, or null. While it is set, the connection has no database: ioredis
   * goes on sending after a failed SELECT, and its commands must not reach the keys of database 0.
   */
  refusedDatabase: number | null
  settings: CommandSettings
  /** The CLIENT REPLY mode: `off` suppresses all replies, and `skip` suppresses the reply to the next command. */
  replies: 'on' | 'off' | 'skip'
  /** The commands queued since MULTI, or null outside a transaction. */
  queue: MultiQueue | null
  /** The keys under WATCH, on which the next transaction depends. */
  watched: Watched
  /** True if a WATCH has failed, so that the next transaction must not run: its client may have sent it before it saw the error. */
  hasFailedWatch: boolean
  /**
   * Set when a write has failed with an unknown outcome and may still be applied. The connection clears the flag once it has handled it.
   */
  hasIndeterminateWrite: boolean
  unblock: KnownClient['unblock']
  /** True while the pop of a blocked client is in flight. */
  isPopping: boolean
  /** True if the last blocking pop or XREADGROUP did not have to wait. */
  hasJustPopped: boolean
  /** The work of the command whose handler runs with this state, or null. */
  work: CommandWork | null
  readonly slice: TimeSlice
  readonly heldBytes: HeldBytes
}

export const newClient = (
  id: number,
  address: string,
  since: number,
  slice: TimeSlice,
  end: () => void = () => undefined,
  settings: CommandSettings = defaultCommandSettings,
): ClientState => ({
  id,
  address,
  since,
  end,
  replies: 'on',
  version: 2,
  name: '',
  library: '',
  libraryVersion: '',
  database: storedDatabase(0, settings),
  refusedDatabase: null,
  settings,
  queue: null,
  watched: new Map(),
  hasFailedWatch: false,
  hasIndeterminateWrite: false,
  unblock: null,
  isPopping: false,
  hasJustPopped: false,
  work: null,
  slice,
  heldBytes: { total: 0 },
})

export interface MultiQueue {
  readonly commands: PortRequest[]
  /** The database that is selected after the queued commands. */
  database: number
  /** The total size of all queued arguments. */
  bytes: number
  /** The number of leading `commands` that keep no slab of Node's pool alive. */
  unpooled: number
  /** True if a command was rejected while queuing, so EXEC will discard the whole transaction. */
  isDirty: boolean
  /** If set, EXEC discards the transaction with this error. */
  refusal?: ErrorReply
}

export interface Context {
  readonly cache: Store
  /** Batches the calls of all connections that share `cache`. */
  readonly batcher: Batcher
  /** Tells the connection that its command has begun to wait. `client.unblock` must be set. */
  readonly blocked: () => void
  /** Returns true once the client has closed its side, or the connection is closing. */
  readonly isEnding: () => boolean
  /** Returns true once the client has closed its side, or the socket is gone. */
  readonly hasLeft: () => boolean
  /** Every call that changes a client's keys must carry this check, or it could undo a later write (rule 53). */
  readonly isAbandoned: AbortCheck
  /** Returns true if nobody reads the connection's replies any more. */
  readonly isUnread: () => boolean
  /** The same check, set only for jobs that do nothing but read. They ask it before each step, and end if it returns true (rule 54). */
  readonly isUnwanted?: () => boolean
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
  /** Present only on the cluster-mode port. */
  readonly clusterClient?: ClusterClient
  readonly mapReaders: MapReaders
  readonly cursors: ScanCursors
  readonly scripts: SharedScripts
  readonly largeMemory: LargeMemory
  readonly listingStarts: BudgetQueue
  readonly runtime: PortRuntime
  /** Returns this node's view of the slot map for cluster-mode clients. */
  readonly topology: () => PortTopology
  /** Returns the addresses of this node and its peers for clients that are not in cluster mode. */
  readonly plainTopology: () => PortTopology
  readonly server: ServerInfo
  /** Returns the wall clock time, in ms. */
  readonly now: () => number
}

/** Some keys of a database, without its prefix. */
export interface NamePage {
  readonly names: readonly Buffer[]
  /** The number of slots and rows that a shard looked at to find them. */
  readonly examined: number
  /** The shard's version counter when it read the page. */
  readonly version: number
  /** The position from which a SCAN can resume after this page, or null if it must take the next page. */
  readonly listedUpTo: ScanCursor | null
}

/** `args` excludes the command name. */
export type CommandHandler = (
  args: readonly Buffer[],
  context: Context,
  request: PortRequest,
) => Promise<PortReply> | PortReply

/** What the order of a command may depend on. `server` is undefined until the connection has reached the cluster. */
export interface OrderSetting {
  readonly client: Pick<ClientState, 'database' | 'settings'>
  readonly server: Pick<ServerInfo, 'isIsolated'> | undefined
}

/** The definition of a command at the port. */
export interface PortCommand extends CommandSpec {
  /** Set if the package `redis-commands` implements the command, so that it can be a part of a program. */
  readonly fitsProgram?: true
  /**
   * For a command on one string, the native operation that serves it outside transactions and scripts. `read` replies with the key's value.
   */
  readonly native?: 'read' | NativeWrite
  /** Set if `native` gives an `incr`. */
  readonly counts?: true
  /** The reply when the command's native `set` succeeds; OK by default. */
  readonly writtenReply?: number
  /** Set if an argument may name another database than the selected one. */
  readonly crossesDatabases?: true
  /** For a command without keys that need not be a barrier in its pipeline. See `JobOrdering`. */
  readonly order?: 'atOnce' | 'inTurn'
  /** The same for a command whose order depends on its arguments, its connection or the node. */
  readonly orderOf?: (args: readonly Buffer[], setting: OrderSetting) => PortCommand['order']
  /** Set if the command is not queued between MULTI and EXEC. */
  readonly inMulti?: 'runs' | 'commits'
  /** Set if a RESP2 subscriber may send the command, although it changes no subscription. */
  readonly servesSubscribers?: true
  /** For a command that may authenticate, returns the token among its arguments. */
  readonly tokenIn?: (args: readonly Buffer[]) => string | undefined
  /** Returns true if `run` may wait for other clients. */
  readonly mayBlock?: (args: readonly Buffer[]) => boolean
  /** For a command that can write, returns true if it does not with these arguments. It then needs no log entry. */
  readonly onlyReads?: (args: readonly Buffer[]) => boolean
  /** Set if the command takes an element out of a collection, and only its reply tells a client which element that was. */
  readonly isPop?: true
  /** Set if the command often writes nothing, as when idle workers repeat it. The port tries it as a read-only program first. */
  readonly polls?: true
  /** The command stays in order with the programs on its slot, even when it is native or declares only one key (rule 33). */
  readonly takesSlot?: true
  /** For EVAL and its variants, whether the first argument is the script's source or its SHA-1. */
  readonly script?: EvalSpec['script']
  /** Set for a command that covers all keys of a database, such as KEYS. */
  readonly databaseWide?: true
  /**
   * The command's role in pub/sub. Pub/sub commands take effect in the order of their calls. Only their replies wait for other nodes to
   * acknowledge.
   */
  readonly pubsub?: 'subscribe' | 'unsubscribe' | 'publish'
  /** Set only in the stand-in for a command that was too large to read. */
  readonly refusal?: ErrorReply
  readonly run: CommandHandler
}

/** Returns null, or throws a `CommandError`, if these arguments need a program. */
export type NativeWrite = (
  args: readonly Buffer[],
  now: () => number,
  isPinned: boolean,
) => CommandBody | null

/** A command received from a client, with its definition and keys already resolved. */
export interface PortRequest {
  /** The name and the arguments. */
  readonly argv: readonly Buffer[]
  /** The command name in lower case. */
  readonly name: string
  /** Undefined if the command is unknown. */
  readonly definition: PortCommand | undefined
  /** The arguments, excluding the command name. */
  readonly args: readonly Buffer[]
  /** The command's key arguments; empty for a database-wide command. */
  readonly keys: readonly Buffer[]
  /** The total size of `argv`. */
  readonly bytes: number
}

export type Commands = Readonly<Record<string, PortCommand>>

/** Runs a command of a transaction by itself. A failure is returned as an error reply. */
export type CommandExecutor = (request: PortRequest, context: Context) => Promise<PortReply>

/** Returns the key as the cluster stores it, with the prefix of the selected database. */
export const keyOf = ({ client }: Context, name: Buffer): Buffer => storedKey(client.database, name)
