// The things that a command needs besides its arguments.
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

/** One client: it changes with some of its commands. */
export interface ClientState extends KnownClient {
  version: RespVersion
  name: string
  library: string
  prefix: Buffer
  /** `off`: the client wants no answers. `skip`: it wants none to its next command. */
  replies: 'on' | 'off' | 'skip'
  /** Null but between MULTI and EXEC. */
  queue: MultiQueue | null
  /** Keys that the next transaction depends on. */
  watched: Watched
  /** A write has just failed, and may still be applied. The connection clears this when it has noticed. */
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
  /** All arguments together have so many. */
  bytes: number
  /** One of the commands cannot be carried out: nothing of it will be. */
  isDirty: boolean
}

export interface Context {
  readonly cache: Store
  /** A script has sent the command. */
  readonly isInScript?: true
  /** Only for a script that runs beside other commands of its pipeline. Resolves when the earlier ones are answered and sent. */
  readonly earlierAnswered?: () => Promise<void>
  readonly client: ClientState
  readonly subscriber: Subscriber
  /** Keeps the messages of a transaction or a script until it has committed. */
  readonly publishes?: PendingPublishes
  /** For a command about all keys in MULTI: the keys whose transactions have passed the command already. Null: the key was missing there. */
  readonly overlay?: ReadonlyMap<string, Buffer | null>
  /** Only on the port for clients in cluster mode. */
  readonly clusterClient?: ClusterClient
  /** Lets the changes of one key that begin here wait for each other. */
  readonly keyMutex: KeyMutex
  readonly cursors: Cursors
  /** Returns the addresses of the slots for clients in cluster mode, as far as this node knows. */
  readonly topology: () => Topology
  /** Returns the addresses of this node and its peers for all other clients. */
  readonly plainTopology: () => Topology
  readonly server: ServerInfo
  /** Wall clock, ms. */
  readonly now: () => number
}

/** Scans that clients have begun and not ended. */
export interface Cursors {
  /** `owner`: those who may go on with it. */
  keep(scan: AsyncIterator<Buffer>, owner: object, database: Buffer): string
  /** Returns null for one that was never there, is of another owner or database, or long forgotten. */
  take(cursor: string, owner: object, database: Buffer): AsyncIterator<Buffer> | null
}

/** The arguments behind the command's name. */
export type CommandHandler = (args: readonly Buffer[], context: Context) => Promise<Reply> | Reply

/** `arguments`: how many there have to be behind the name, at least and at most. */
export interface Command {
  readonly arguments: readonly [min: number, max: number]
  /** Which argument is the one key that it is about. Others wait until everything in front of them has ended, and are waited for. */
  readonly keyAt?: number
  /** Which arguments are keys, for commands about several. `counted`: the second one says how many of those behind it are. */
  readonly keys?: 'all' | 'all but the first' | 'every second' | 'first two' | 'counted'
  /** For a command that MULTI splits by slot: whether it writes, and whether the parts' replies are counts, values for each key, or OK. */
  readonly split?: { readonly writes: boolean; readonly reply: 'count' | 'values' | 'ok' }
  /**
   * For a command about all keys of a database. If it stands between two commands on one slot in MULTI, this function does its work for the
   * keys that the slot's commands name, within their transaction. It resolves with the keys that exist afterwards.
   */
  readonly databaseWide?: (
    keys: readonly Buffer[],
    args: readonly Buffer[],
    context: Context,
  ) => Promise<Buffer[]>
  /** Called before any command of a MULTI runs, because the commands of different slots run in any order. Must not throw. */
  readonly prepare?: (args: readonly Buffer[]) => void
  /** Its part in pub/sub. Such a command takes effect in the order of its call, and then only waits for other nodes. */
  readonly pubsub?: 'subscribe' | 'unsubscribe' | 'publish'
  /**
   * Returns the one operation that does what `run` does, or null if these arguments need more. Outside of transactions and scripts, the
   * port then sends that operation itself. May throw `Refused`, which counts as null.
   */
  readonly direct?: (args: readonly Buffer[], now: () => number) => Direct | null
  readonly run: CommandHandler
}

/** `read` answers with the key's text. */
export type Direct = 'read' | CommandBody

/** The condition of a direct write. */
export const ALWAYS = { type: 'always' } as const

/** A command as a client has sent it, looked up once. */
export interface Request {
  /** The name and the arguments. */
  readonly argv: readonly Buffer[]
  /** In lower case. */
  readonly name: string
  /** Undefined for a command that is not there. */
  readonly definition: Command | undefined
  /** The arguments behind the name. */
  readonly args: readonly Buffer[]
  /** The names of its keys; none for a command about all keys. */
  readonly keys: readonly Buffer[]
  /** The length of all words. */
  readonly bytes: number
}

export type Commands = Readonly<Record<string, Command>>

/** The functions that transactions and scripts need to run the commands in them. */
export interface CommandExecutor {
  /** Runs a command, and answers with what went wrong. */
  readonly run: (command: readonly Buffer[], context: Context) => Promise<Reply>
  readonly keysOf: (command: readonly Buffer[]) => readonly Buffer[]
  readonly definitionOf: (command: readonly Buffer[]) => Command | undefined
}

/** Returns what stands in front of the keys of a database; nothing for the first one, which clients of Quorate share. */
export const prefixOf = (database: number): Buffer => Buffer.from(database === 0 ? '' : `\0db${database}\0`)

/** Tells keys of the first database from those of others. */
export const hasPrefix = (key: Buffer): boolean => /^\0db\d+\0/.test(key.toString('latin1', 0, 8))

/** Returns the key as the cluster has it. */
export const keyOf = ({ client: { prefix } }: Context, name: Buffer): Buffer =>
  prefix.length === 0 ? name : Buffer.concat([prefix, name])
