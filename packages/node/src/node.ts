import type {
  Labels,
  CommandFlow,
  PubSubClient,
  PubSubListener,
  Operation,
  OperationAnswer,
  Right,
  SlotMove,
} from '@quorate/protocol'
import type { Network, PemSource, Runtime, TlsOptions } from '@quorate/runtime'
import type { Removal, SlotOwner } from '@quorate/state-machine'
import type { OpenStateStore } from '@quorate/storage'
import type { NodeEvent } from './event.ts'
import type { NodeSettings } from './base/settings.ts'
import type { ClientReport, HotReport, NodeMeasures, NodeStatus, ReadinessCheck } from './status.ts'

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
  /** Peer addresses of members. A new node asks them to add it; a member uses them to find others that have moved. */
  readonly join?: readonly string[]
  /**
   * The node's location, for example `{ zone: 'a', host: 'h7' }`. At each start, these labels replace labels of the same name that an
   * operator has set. Default: none.
   */
  readonly labels?: Labels
  /** Number of shards when this node forms a cluster. Default 8, or as many as `maxBytes` has room for if that is less. */
  readonly shards?: number
  /**
   * Bytes that the entries of all shards together may take, if this node forms a cluster. Each entry counts its key, its value and 64
   * bytes, and the shards share the limit evenly. Beyond it, entries that were not used recently are evicted. Default: no limit. Less than
   * `limits.shardBytesMin` for each shard is a RangeError.
   */
  readonly maxBytes?: number
  /**
   * Bytes of memory for caching entries, shared by the node's shards. Other entries are read from disk. Default: 64 MiB per shard, or less
   * in a small container. Throws a RangeError if the container is too small for the value.
   */
  readonly memory?: number
  /**
   * How long a node may be silent before others replace it, in ms. Above 0, new nodes also get their share of the shards. Use the same
   * value on all nodes. Default 0: replicas move only when you order it.
   */
  readonly replaceAfter?: number
  /**
   * Origins of web pages that may connect, as `https://host:port`. Default: none. Throws a RangeError together with `runtime`, which brings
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
  /** Without tokens, lets clients on other machines change the cluster. Default: only clients on the node's own machine may. */
  readonly allowAdmin?: boolean
  /**
   * Switches keyspace notifications for Redis clients on in the whole cluster, with the letters of Redis's `notify-keyspace-events`, for
   * example `KEA`. Default: none.
   */
  readonly redisNotify?: string
  /** Clock, timers, random numbers, disk and network. Default: the real ones, over WebSocket. */
  readonly runtime?: Runtime
  /** Lets clients request changes of members (`admin` frames). For fault tests only, as there is no authorisation. */
  readonly allowTestAdmin?: boolean
  /** Network over which peers are reached, if it is not that of the runtime. */
  readonly peerNetwork?: Network
  /** Opens the store of the shards' state. Default: LevelDB in the data directory. */
  readonly openStateStore?: OpenStateStore
  /** Internal sizes and intervals, mainly for tests. Default: {@link defaultSettings}. */
  readonly settings?: Partial<NodeSettings>
  /** Returns where this process serves the node's operator port, for the status. `quorate serve` sets it. Default: null. */
  readonly httpAddress?: () => string | null
  /** Called for each event of the node's log. */
  readonly log?: (event: NodeEvent) => void
  /**
   * Called with the entries that a replica on this node removes because they expired or were evicted. Every replica of a shard reports the
   * same entries. A history checker needs this to tell such an entry from a lost write.
   */
  readonly removed?: (group: number, removals: readonly Removal[]) => void
}

/** The certificates of a node. Each is PEM text, or the path of a file that is read again when it is replaced. */
export interface NodeTls {
  /** The node's certificate. It must name the hosts of the node's addresses, and the node itself, as in `URI:quorate:node:n1`. */
  readonly cert: PemSource
  /** The certificate's private key. */
  readonly key: PemSource
  /**
   * The authority that signs the nodes' certificates. Any certificate from it with such a URI counts as a node. Required without `peers`.
   */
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
   * Prepares a stop. The node reports that it is not ready, hands over its leaderships, and waits up to `timeoutMs` for copies that are on
   * their way to replace its own. `stop` ends the wait.
   */
  leave(timeoutMs: number): Promise<void>
  /** Hands over leaderships if possible, syncs the log and closes everything. You can call it more than once. */
  stop(): Promise<void>
  /** Resolves with the reason if the node halts. It never rejects, and stays pending after an ordinary stop. */
  readonly halted: Promise<Error>
  /** Returns the document that `quorate status -o json` prints for this node. */
  status(): NodeStatus
  /** Returns the slot's state in this node's replica of the group; null without a replica. For history checkers. */
  slotOwner(group: number, slot: number): SlotOwner | null
  /** Returns the open moves of slots, as this node has heard of them. For checkers. */
  slotMoves(): readonly SlotMove[]
  /**
   * Returns true if the node accepts a client with this token, or without one. With `right`, the token must have that right for all keys. A
   * node that requires no tokens returns true for every right.
   */
  admits(token: string | undefined, right?: Right): boolean
  /**
   * Opens pub/sub for one connection of the port for Redis clients. Throws if the node is not started.
   * @internal
   */
  openMessages(token: string | undefined, listener: PubSubListener): PubSubClient
  /**
   * Adds one Redis connection to the fair queue. Returns null while the node has not started.
   * @internal
   */
  openShare(address: string, resume: () => void): CommandFlow | null
  /** Returns the name of a token; null if this node does not know it. */
  tokenName(token: string): string | null
  /** Returns the clients that are connected to the client port. Redis clients are not included. */
  clients(): readonly ClientReport[]
  /**
   * Counts the most used keys for `durationMs`, and samples the largest ones. Concurrent calls share one report. Rejects if the node is not
   * running.
   */
  hotKeys(durationMs: number): Promise<HotReport>
  /** Returns the current metrics; null before there are any. They cost nothing between calls. */
  measures(): NodeMeasures | null
  /** Returns the checks of `/readyz`. The node is ready if all are `ok`. You can call it at any time, even before `start`. */
  readiness(): readonly ReadinessCheck[]
  /**
   * Begins to hand a group's leadership to the voter that has most of its log. Returns false if this node does not lead the group, or if
   * there is no other voter. True promises nothing: this node may still lead afterwards.
   */
  transferLeadership(group: number): boolean
  /**
   * Requests the group to be hosted by the named nodes; 0 is the meta group, all others are shards. Resolves with the change's id when the
   * meta group has accepted it; `status().changes` shows its progress. Rejects with a `MembershipRefusedError`, with `NOT_LEADER` at every
   * node but the one that leads the meta group.
   */
  changeMembership(group: number, nodes: readonly string[]): Promise<number>
  /**
   * Requests the group's open change to be undone; the group's own log decides whether it still can be. Resolves and rejects like
   * `changeMembership`.
   */
  cancelMembershipChange(group: number, change: number): Promise<number>
  /** Requests a node without shards to leave the cluster for good. Resolves and rejects like `changeMembership`. */
  removeNode(node: string): Promise<number>
  /**
   * Performs an administrative operation, as `cache.admin` does over a connection. Any node accepts it. A refusal resolves with `ok:
   * false`. Rejects if the node is not running.
   */
  operate(operation: Operation): Promise<OperationAnswer>
  /**
   * Writes a flight recording of the group's replica, or of all replicas here, one at a time. Resolves with the paths; `quorate replay`
   * runs a recording again. Rejects with a `RangeError` if the group has no replica here.
   */
  record(group?: number): Promise<readonly string[]>
}
