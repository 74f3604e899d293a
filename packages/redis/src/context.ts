// The context that a command handler receives in addition to its arguments.
import type { CommandBody } from '@quorate/protocol'
import type { ClusterClient } from './cluster/cluster-client.ts'
import type { Topology } from './cluster/topology.ts'
import type { ServerInfo, KnownClient } from './server/server-info.ts'
import type { PendingPublishes } from './multi/pending-publishes.ts'
import type { Reply, RespVersion } from './protocol/reply.ts'
import type { Store, Watched } from './keyspace/store.ts'
import type { Subscriber } from './pubsub/subscriber.ts'
import { TimeSlice } from './dispatch/time-slice.ts'
import type { HeldBytes } from './multi/transaction-memory.ts'
import type { KeyMutex } from './keyspace/key-mutex.ts'

/** The state of one client connection, which some commands modify. */
export interface ClientState extends KnownClient {
  version: RespVersion
  name: string
  library: string
  prefix: Buffer
  /** The CLIENT REPLY mode: `off` suppresses all replies, and `skip` suppresses the reply to the next command. */
  replies: 'on' | 'off' | 'skip'
  /** The commands queued since MULTI, or null outside a transaction. */
  queue: MultiQueue | null
  /** The keys under WATCH, on which the next transaction depends. */
  watched: Watched
  /**
   * Set when a write has failed with an unknown outcome and may still be applied. The connection clears the flag once it has handled it.
   */
  hasIndeterminateWrite: boolean
  readonly slice: TimeSlice
  readonly heldBytes: HeldBytes
}

export const newClient = (
  id: number,
  address: string,
  since: number,
  end: () => void = () => undefined,
): ClientState => ({
  id,
  address,
  since,
  end,
  replies: 'on',
  version: 2,
  name: '',
  library: '',
  prefix: prefixOf(0),
  queue: null,
  watched: new Map(),
  hasIndeterminateWrite: false,
  slice: new TimeSlice(),
  heldBytes: { total: 0 },
})

export interface MultiQueue {
  readonly commands: (readonly Buffer[])[]
  /** The total size of all queued arguments. */
  bytes: number
  /** True if a command was rejected while queuing, so EXEC will discard the whole transaction. */
  isDirty: boolean
}

export interface Context {
  readonly cache: Store
  /** Set if a Lua script issued the command. */
  readonly isInScript?: true
  /**
   * Resolves when the replies to all earlier commands have been sent. Present only for a script that runs concurrently with other commands
   * in its pipeline.
   */
  readonly earlierAnswered?: () => Promise<void>
  readonly client: ClientState
  readonly subscriber: Subscriber
  /** Buffers the messages that a transaction or script publishes, until it has committed. */
  readonly publishes?: PendingPublishes
  /**
   * Lets a database-wide command inside MULTI, such as KEYS, ignore later commands that have already committed. Holds the keys of those
   * commands as they were at this command's position in the MULTI. Null means that the key did not exist then.
   */
  readonly overlay?: ReadonlyMap<string, Buffer | null>
  /** Present only on the cluster-mode port. */
  readonly clusterClient?: ClusterClient
  /** Serializes this server's read-modify-write operations on the same key. */
  readonly keyMutex: KeyMutex
  readonly cursors: Cursors
  /** Returns this node's view of the slot map for cluster-mode clients. */
  readonly topology: () => Topology
  /** Returns the addresses of this node and its peers for clients that are not in cluster mode. */
  readonly plainTopology: () => Topology
  readonly server: ServerInfo
  /** Returns the wall clock time, in ms. */
  readonly now: () => number
}

/** Stores unfinished scans between SCAN calls. */
export interface Cursors {
  /** Stores a scan and returns its cursor. Only the same `owner` can resume it. */
  keep(scan: AsyncIterator<Buffer>, owner: object, database: Buffer): string
  /** Returns null if the cursor is unknown, has been evicted, or belongs to another owner or database. */
  take(cursor: string, owner: object, database: Buffer): AsyncIterator<Buffer> | null
}

/** `args` excludes the command name. */
export type CommandHandler = (args: readonly Buffer[], context: Context) => Promise<Reply> | Reply

/** The definition of a command. `arguments` is the minimum and maximum number of arguments, excluding the name. */
export interface Command {
  readonly arguments: readonly [min: number, max: number]
  /**
   * For a single-key command, the index of the key argument. Commands without a single key act as barriers in the pipeline: they wait for
   * earlier commands, and later commands wait for them.
   */
  readonly keyAt?: number
  /**
   * For a multi-key command, which arguments are keys. `counted` means that the second argument is the number of keys that follow, as in
   * EVAL.
   */
  readonly keys?: 'all' | 'all but the first' | 'every second' | 'first two' | 'counted'
  /**
   * For a command that MULTI splits by slot: whether it writes, and how to merge the per-slot replies (a total, one value per key, or OK).
   */
  readonly split?: { readonly writes: boolean; readonly reply: 'count' | 'values' | 'ok' }
  /**
   * Set for database-wide commands such as KEYS. If a MULTI has such a command between two commands on the same slot, this function runs at
   * that point in the slot's transaction. It applies the command to the transaction's keys, and resolves with the keys that exist
   * afterwards.
   */
  readonly databaseWide?: (
    keys: readonly Buffer[],
    args: readonly Buffer[],
    context: Context,
  ) => Promise<Buffer[]>
  /** Called before any command of a MULTI runs, because the commands of different slots run in any order. Must not throw. */
  readonly prepare?: (args: readonly Buffer[]) => void
  /**
   * The command's role in pub/sub. Pub/sub commands take effect in the order of their calls. Only their replies wait for other nodes to
   * acknowledge.
   */
  readonly pubsub?: 'subscribe' | 'unsubscribe' | 'publish'
  /**
   * The fast path: returns a single cluster operation that is equivalent to `run`, or null if these arguments need more than one. Outside
   * transactions and scripts, the dispatcher sends this operation instead of calling `run`. A thrown `CommandError` is treated as null.
   */
  readonly direct?: (args: readonly Buffer[], now: () => number) => Direct | null
  readonly run: CommandHandler
}

/** The single operation that implements a command: either a write, or `read`, which replies with the key's value. */
export type Direct = 'read' | CommandBody

/** Makes a direct write unconditional. */
export const ALWAYS = { type: 'always' } as const

/** A command received from a client, with its definition and keys already resolved. */
export interface Request {
  /** The name and the arguments. */
  readonly argv: readonly Buffer[]
  /** The command name in lower case. */
  readonly name: string
  /** Undefined if the command is unknown. */
  readonly definition: Command | undefined
  /** The arguments, excluding the command name. */
  readonly args: readonly Buffer[]
  /** The command's key arguments; empty for a database-wide command. */
  readonly keys: readonly Buffer[]
  /** The total size of `argv`. */
  readonly bytes: number
}

export type Commands = Readonly<Record<string, Command>>

/** The functions that transactions and scripts use to run their inner commands. */
export interface CommandExecutor {
  /** Runs a command. A failure is returned as an error reply. */
  readonly run: (command: readonly Buffer[], context: Context) => Promise<Reply>
  readonly keysOf: (command: readonly Buffer[]) => readonly Buffer[]
  readonly definitionOf: (command: readonly Buffer[]) => Command | undefined
}

/** Returns the key prefix of a database. Database 0 has no prefix, so its keys are shared with native Quorate clients. */
export const prefixOf = (database: number): Buffer => Buffer.from(database === 0 ? '' : `\0db${database}\0`)

/** Returns true if the stored key belongs to a database other than 0. */
export const hasPrefix = (key: Buffer): boolean => /^\0db\d+\0/.test(key.toString('latin1', 0, 8))

/** Returns the key as the cluster stores it, with the prefix of the selected database. */
export const keyOf = ({ client: { prefix } }: Context, name: Buffer): Buffer =>
  prefix.length === 0 ? name : Buffer.concat([prefix, name])
