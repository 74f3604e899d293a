import type {
  Labels,
  ClusterContact,
  CommandFlow,
  PortAccess,
  PortLink,
  PortReadCounter,
  ClientGroup,
  OpenMeter,
  PubSubClient,
  PubSubListener,
  Operation,
  OperationAnswer,
  RedisSettings,
  Right,
  SlotMove,
  StagedEntry,
} from '@quorate/protocol'
import type { Network, PemSource, Runtime, TlsContextSource, TlsOptions, TurnBudget } from '@quorate/runtime'
import type { Removal, SlotOwner } from '@quorate/state-machine'
import type { OpenStateStore } from '@quorate/storage'
import type { NodeEvent } from './event.ts'
import type { ProgramObserver } from './observer.ts'
import type { NodeSettings } from './base/settings.ts'
import type { NodeMeasures } from './measures.ts'
import type { ClientReport, HotReport, NodeStatus, PortStatus, ReadinessCheck } from './status.ts'

/** Options of {@link createNode}. */
export interface NodeOptions {
  /** The node's name, unique in the cluster, for example `n1`. */
  readonly name: string
  /** The directory for the node's data. Each node needs its own. */
  readonly dataDirectory: string
  /** `host:port` for clients. Port 0 picks a free port, which `node.endpoint` then shows. Default: a free port of 127.0.0.1. */
  readonly listen?: string
  /** `host:port` for other nodes. Default: a free port of 127.0.0.1. */
  readonly peerListen?: string
  /**
   * The `host:port` that clients dial, if it differs from `listen`, for example behind a mapped port. Required if the node listens on
   * `0.0.0.0` or `[::]`. Default: `listen`, with the real port.
   */
  readonly advertise?: string
  /** The `host:port` that other nodes dial. Default: `peerListen`, with the real port. */
  readonly peerAdvertise?: string
  /**
   * Names and peer addresses of the cluster's initial nodes. While the directories are empty, the first node of the list forms the cluster.
   * Later, the addresses help to find members that have moved. Default: this node alone, unless `join` is given.
   */
  readonly bootstrap?: readonly NamedAddress[]
  /** Peer addresses of members. A new node joins through them; a member uses them to find others that have moved. */
  readonly join?: readonly string[]
  /**
   * The node's location, for example `{ zone: 'a', host: 'h7' }`. At each start, these labels replace labels of the same name that an
   * operator has set. Default: none.
   */
  readonly labels?: Labels
  /** Number of shards when this node forms a cluster. Default 8, or fewer if `maxBytes` is too small for 8. */
  readonly shards?: number
  /**
   * The size limit in bytes for all entries, if this node forms a cluster. An entry's size is its key, its value and 64 bytes. The shards
   * share the limit evenly. Beyond it, entries that were not used recently are evicted. Default: no limit. Less than `limits.shardBytesMin`
   * per shard is a RangeError.
   */
  readonly maxBytes?: number
  /**
   * Bytes of memory for caching entries, shared by the node's shards. Other entries are read from disk. Default: 64 MiB per shard, or less
   * in a small container. `auto` takes more while the machine has memory to spare, as `quorate serve` does. Throws a RangeError if the
   * container is too small for the value.
   */
  readonly memory?: number | 'auto'
  /**
   * How long a node may be silent before others replace it, in ms. Above 0, shards are also rebalanced onto new nodes. Use the same value
   * on all nodes. Default 0: replicas move only when you order it.
   */
  readonly replaceAfter?: number
  /**
   * Origins of web pages that may connect, as `https://host:port`. Default: none. Throws a RangeError if combined with `runtime`, which has
   * its own network.
   */
  readonly allowOrigins?: readonly string[]
  /** Encrypts all connections, and authenticates nodes to each other. Default: no TLS. */
  readonly tls?: NodeTls
  /** Requires clients to show a token from `quorate token create`. Default: anyone who reaches the node may read and write. */
  readonly tokens?: {
    /** A secret that may administer the cluster through this node. Use it to create the first token, or after losing all tokens. */
    readonly admin?: string
  }
  /**
   * Lets the node listen on addresses other than loopback without both `tls` and `tokens`. Set it only on a network that you trust. Default
   * false: `createNode` throws `ARGUMENT_INVALID` for such an address.
   */
  readonly insecureNetwork?: boolean
  /** Without tokens, lets clients on other machines change the cluster. Default: only clients on the node's own machine may. */
  readonly allowAdmin?: boolean
  /**
   * Enables keyspace notifications for Redis clients in the whole cluster, with the flags of Redis's `notify-keyspace-events`, for example
   * `KEA`. Default: none.
   */
  readonly redisNotify?: string
  /**
   * Keeps the way back to the previous release while this node runs. Default false: a cluster of one node finalizes an upgrade at its
   * start, and a larger one once every node has run the new release for 24 hours.
   */
  readonly holdUpgrade?: boolean
  /** Clock, timers, random numbers, disk and network. Default: the real ones, over WebSocket. @internal */
  readonly runtime?: Runtime
  /** Lets clients request membership changes (`admin` frames). For fault tests only, as there is no authorisation. @internal */
  readonly allowTestAdmin?: boolean
  /** The network for peer connections. Default: the runtime's network. @internal */
  readonly peerNetwork?: Network
  /** Opens the store of the shards' state. Default: LevelDB in the data directory. @internal */
  readonly openStateStore?: OpenStateStore
  /** Internal sizes and intervals, mainly for tests. Default: {@link defaultSettings}. @internal */
  readonly settings?: Partial<NodeSettings>
  /** All addresses on which the process serves the node's data, by their flags. `quorate serve` sets them. Default: none. @internal */
  readonly processAddresses?: Readonly<Record<string, string | undefined>>
  /** Returns the address of the node's operator port, for the status. `quorate serve` sets it. Default: null. @internal */
  readonly httpAddress?: () => string | null
  /** Default: none. @internal */
  readonly observer?: ProgramObserver | undefined
  /** Called for each event of the node's log. */
  readonly log?: (event: NodeEvent) => void
  /**
   * Called with the entries that a replica on this node removes because they expired or were evicted. Every replica of a shard reports the
   * same entries. A history checker needs this to distinguish them from lost writes.
   */
  readonly removed?: (group: number, removals: readonly Removal[]) => void
}

/** The certificates of a node. Each is PEM text, or the path of a file that is read again when it is replaced. */
export interface NodeTls {
  /** The node's certificate. It must name the hosts of the node's addresses, and the node itself, as in `URI:quorate:node:n1`. */
  readonly cert: PemSource
  /** The certificate's private key. */
  readonly key: PemSource
  /** The CA that signs the nodes' certificates. Any certificate from it with a node URI is trusted as a node. Required without `peers`. */
  readonly ca?: PemSource
  /** A separate certificate, key and authority between nodes. Use it if clients should see a publicly trusted certificate. */
  readonly peers?: Required<TlsOptions>
  /** Also accepts nodes and clients without TLS, while a running cluster switches to TLS. Default false. */
  readonly optional?: boolean
}

/** One node of the `bootstrap` list. */
export interface NamedAddress {
  /** The node's name. */
  readonly name: string
  /** The node's `host:port` for other nodes. */
  readonly address: string
}

/**
 * One server of a cluster. If its disk fails or it finds a broken invariant, the node halts: it closes its sockets, and `halted` resolves.
 */
export interface QuorateNode {
  /** The address to pass to `connect`, in any process on this machine. It is known once the node has started. */
  readonly endpoint: string
  /** The address that clients dial. */
  readonly clientAddress: string
  /** The address that other nodes dial. */
  readonly peerAddress: string
  /**
   * Opens the storage, recovers and listens. On failure it leaves nothing open, and rejects with a `StorageRefusedError`, a `NetworkError`
   * or a `QuorateError`.
   */
  start(): Promise<void>
  /**
   * Prepares for shutdown. The node reports that it is not ready, transfers its leaderships, and waits up to `timeoutMs` for pending
   * replicas that replace its own. `stop` ends the wait.
   */
  leave(timeoutMs: number): Promise<void>
  /** Transfers leaderships if possible, syncs the log and closes everything. You can call it more than once. */
  stop(): Promise<void>
  /** Resolves with the reason if the node halts. It never rejects, and stays pending after an ordinary stop. */
  readonly halted: Promise<Error>
  /** Returns the document that `quorate status -o json` prints for this node. */
  status(): NodeStatus
  /** Returns the slot's state in this node's replica of the group; null without a replica. For history checkers. @internal */
  slotOwner(group: number, slot: number): SlotOwner | null
  /**
   * Reads all entries of a slot of up to 256 KiB at one moment, pages included. Resolves with null without a running replica of the group.
   * For checkers. @internal
   */
  slotEntries(group: number, slot: number): Promise<readonly StagedEntry[] | null>
  /** Returns whether a replica of this node is between two parts of a large log entry. For checkers. @internal */
  isPartlyApplied(): boolean
  /** Returns the slot moves in progress, as known to this node. For checkers. @internal */
  slotMoves(): readonly SlotMove[]
  /**
   * Returns true if the node accepts a client with this token, or without one. With `right`, the token must have that right for all keys. A
   * node that requires no tokens returns true for every right.
   */
  admits(token: string | undefined, right?: Right): boolean
  /**
   * Returns the prefixes of the keys that a client with this token may read. The empty prefix stands for all keys.
   * @internal
   */
  readablePrefixes(token: string | undefined): readonly Uint8Array[]
  /**
   * Includes a port that the caller has opened in the status and the metrics.
   * @internal
   */
  addPort(port: PortStatus['port'], usage: () => Omit<PortStatus, 'port'>): void
  /**
   * Opens pub/sub for one Redis client connection. Throws if the node is not started.
   * @internal
   */
  openMessages(token: string | undefined, listener: PubSubListener): PubSubClient
  /**
   * Returns the link to the cluster's tokens, the other nodes and their Redis ports. May be called before `start`.
   * @internal
   */
  portLink(): PortLink & ClusterContact & PortAccess & PortReadCounter
  /**
   * Adds one Redis client connection to the fair queue. Returns null if the node has not started.
   * @internal
   */
  openShare(address: string, resume: () => void): CommandFlow | null
  /**
   * Calls `listener` once the node has loaded its plan, and whenever the plan changes. `isConfirmed` is false until the node has heard the
   * plan from the cluster. May be called before `start`.
   * @internal
   */
  watchRedisSettings(listener: (settings: RedisSettings, isConfirmed: boolean) => void): void
  /**
   * The largest body of a program that this node accepts, which follows its memory.
   * @internal
   */
  readonly largeProgramBytes: number
  /**
   * The certificates that this node has checked, or null without TLS. Other ports must not read the files themselves, or they would serve
   * a certificate that the node has refused.
   * @internal
   */
  readonly credentials: {
    readonly clients: TlsContextSource & { keepHostOf(address: () => string): void }
    readonly nodes: TlsContextSource
  } | null
  /**
   * Counts and logs a Redis command that has exceeded a limit.
   * @internal
   */
  limitExceeded(where: { limit: string; command: string; database: number }, error: string): void
  /**
   * The accounts of the clients' recent work, to which a Redis port adds its connections.
   * @internal
   */
  readonly meters: { readonly open: OpenMeter; groups(): readonly ClientGroup[] }
  /**
   * The budget for clients' work in each turn, which the node's Redis ports share.
   * @internal
   */
  readonly turnBudget: TurnBudget
  /**
   * The budget for apply in each turn, which the simulator checks.
   * @internal
   */
  readonly applyBudget: TurnBudget
  /** Returns the name of a token; null if this node does not know it. */
  tokenName(token: string): string | null
  /** Returns the clients that are connected to the client port. Redis clients are not included. */
  clients(): readonly ClientReport[]
  /**
   * Counts the most used keys for `durationMs`, and samples the largest ones. With a `prefix`, the report lists only keys that have it, in
   * any Redis database, and groups them below it. Concurrent calls with the same prefix share one report. Rejects if the node is not
   * running, or is sampling four other prefixes.
   */
  hotKeys(durationMs: number, prefix?: string): Promise<HotReport>
  /** Returns the count of a running `hotKeys` call, or null. A Redis port adds the commands that it has merged into one call. */
  hotKeyCounts(): {
    add(key: Uint8Array): void
    accessed(key: Uint8Array, access: 'hit' | 'miss' | 'write'): void
  } | null
  /** Returns the current metrics; null before there are any. They cost nothing between calls. */
  measures(): NodeMeasures | null
  /** Returns the checks of `/readyz`. The node is ready if all are `ok`. You can call it at any time, even before `start`. */
  readiness(): readonly ReadinessCheck[]
  /**
   * Starts transferring a group's leadership to the best other voter. Returns false if this node does not lead the group, or if there
   * is no other voter. Even if it returns true, the transfer may fail.
   */
  transferLeadership(group: number): boolean
  /**
   * Requests that the named nodes host the group; 0 is the meta group, all others are shards. Resolves with the change's id when the meta
   * group has accepted it; `status().changes` shows its progress. Rejects with a `MembershipRefusedError`, whose code is `NOT_LEADER`
   * unless this node leads the meta group.
   */
  changeMembership(group: number, nodes: readonly string[]): Promise<number>
  /**
   * Tries to cancel the group's pending change; the group's log decides whether that is still possible. Resolves and rejects like
   * `changeMembership`.
   */
  cancelMembershipChange(group: number, change: number): Promise<number>
  /** Requests the permanent removal of a node without shards. Resolves and rejects like `changeMembership`. */
  removeNode(node: string): Promise<number>
  /**
   * Performs an administrative operation, as `cache.admin` does over a connection. Any node accepts it. A refusal resolves with `ok:
   * false`. Rejects if the node is not running.
   * @internal
   */
  operate(operation: Operation): Promise<OperationAnswer>
  /**
   * Writes a flight recording of the group's replica, or of all local replicas, one at a time. Resolves with the paths; `quorate replay`
   * replays a recording. Rejects with a `RangeError` if the group has no local replica.
   */
  record(group?: number): Promise<readonly string[]>
}
