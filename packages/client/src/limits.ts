// Numbers of the client alone. Those on which two processes have to agree are in the protocol's `limits`.
import { limits } from '@quorate/protocol'

/** Operations under way in one client. One more is refused as `OVERLOADED`, `not-done`. */
export const OUTSTANDING_OPERATIONS_MAX = 100_000
/** Keys and values of the operations under way, 256 MiB: bounds the memory that a client takes while no node answers. */
export const OUTSTANDING_BYTES_MAX = 268_435_456
/**
 * Keys and values of one batch that are under way to one shard at once, half a log entry. At a busy node more would have to wait until the
 * client tries again, and would travel up to three times: load that keeps the cluster from useful work.
 */
export const BATCH_BYTES_MAX = 524_288
/**
 * An attempt waits for its operation's `timeout` divided by this. Then it stays open, and the next begins (docs/internals/sessions.md,
 * "Retries").
 */
export const ATTEMPTS_PER_DEADLINE = 3
/** Retries that may follow each other at once, as after a redirect or a closed socket, before one has to back off. */
export const IMMEDIATE_RETRIES_MAX = 3
/** The backoff before a retry is drawn from this range, so that clients which failed together do not return together, ms. */
export const BACKOFF_MS_MIN = 20
export const BACKOFF_MS_MAX = 100
/**
 * While no node can be reached the backoff doubles with each round through all of them, up to 2^3 times the usual one. Hundreds of clients
 * that dial without a pause take the processor that the nodes need to start again.
 */
export const OUTAGE_ROUNDS_MAX = 3
/**
 * Each time in a row that a node has no room for an operation the backoff doubles, up to 2^3 times the usual one. A refused write has
 * travelled, and clients that send large ones again and again take the time that the node needs to make room.
 */
export const OVERLOAD_ROUNDS_MAX = 3
/** The share of that backoff after the first refusal of a shard at which a slot is arriving: it takes some 10 ms. */
export const ARRIVING_BACKOFF = 0.2
/** A node lets a request wait for its share for longer than this before it refuses it, ms: for a quarter of the default `timeout`. */
export const THROTTLED_MS_MIN: number = limits.operationTimeoutMsDefault / 5
/** A node that has not accepted a connection after this long is given up, ms. */
export const WELCOME_TIMEOUT_MS = 1_500
/**
 * A connection that has reached a machine stays for so long, ms, and only the calls go elsewhere. A busy program takes one connection in each
 * turn of its event loop: clients that came anew each time would keep it busy with connections that nobody wants any more.
 */
export const HANDSHAKE_TIMEOUT_MS = 10_000
/**
 * A session that was unused for this long gives no more names, ms: nine of the ten minutes after which its shard forgets it. An operation
 * that left under a forgotten session could not be repeated, and would end as `unknown`.
 */
export const SESSION_UNUSED_MS_MAX: number = 0.9 * limits.sessionIdleMs
/** How long a call waits for a session before it looks whether that still makes sense, ms. */
export const SESSION_POLL_MS = 500
/** If this process had no chance to read from a connection for this long, it reads first before it sends more, ms. */
export const UNREAD_MS_MAX = 1_000
/** A connection is given up for silence only if nothing came for this long after a request left, ms: a shorter silence proves nothing. */
export const SILENCE_MS_MIN = 500
/** The next node is tried this long after a silent one, which is not given up yet, ms. */
export const CONNECT_STAGGER_MS = 250
/**
 * Once a shard has answered nobody for as long as an operation's `timeout`, and for this long at least, the operation fails without an
 * attempt, ms. An election takes less than a second, and to start a cluster not much more.
 */
export const OUTAGE_MS_MIN = 3_000
/**
 * Such an operation still takes this long, ms. A probe that it hurries may be answered by then. And a program that repeats the operation at
 * once would else keep its own event loop from hearing of the end.
 */
export const OUTAGE_PAUSE_MS = 12
/** Operations hurry a probe no more often than this, ms. */
export const OUTAGE_PROBE_INTERVAL_MS = 250
/** Shortest time between two requests for a newer shard map, ms: while slots move, every reply may say that the map is old. */
export const MAP_REFRESH_MS_MIN = 100
/** The same after several requests that no node has answered, ms. */
export const MAP_REFRESH_MS_MAX = 1_600
/** A cluster counts as replaced once only another cluster has answered at its addresses for this long, ms. */
export const REPLACED_MS_MIN = 1_000
/**
 * `close` waits this long to give back the fill leases of loaders that it ended, ms. Other clients would have to wait until a lease ends.
 */
export const CLOSE_LEASES_MS = 500
/** `close` waits this long for nodes to confirm that sessions are closed, ms. Unconfirmed ones expire. */
export const CLOSE_SESSIONS_MS = 500
/** Bytes of a frame that are reserved for the frame's own fields. */
export const FRAME_OVERHEAD_BYTES = 4_096
/** How long a replica that failed a stale read is asked only after all others, ms. */
export const REPLICA_RETRY_MS = 1_000
/** A replica's speed is measured anew after this long, ms: networks change. */
export const REPLICA_LATENCY_TTL_MS = 10_000
/** Weight of a new measurement against the old ones. */
export const REPLICA_LATENCY_SMOOTHING = 0.2
/** Length of the wheel's steps, ms: an operation ends at most this long after its deadline. */
export const WHEEL_STEP_MS = 4
/**
 * Size of the memory chunks for drafts of one shard's operations, bytes. When a chunk is too small for what is under way, the next has
 * twice its size, up to the maximum. A larger draft gets a chunk of its own.
 */
export const DRAFT_CHUNK_BYTES_MIN = 4_096
export const DRAFT_CHUNK_BYTES_MAX = 65_536
/** How often `update` tries by default, and at most. */
export const UPDATE_ATTEMPTS_DEFAULT = 16
export const UPDATE_ATTEMPTS_MAX = 1_000
/** `update` makes this many attempts before its first pause. */
export const UPDATE_IMMEDIATE_ATTEMPTS = 3
/** After its nth lost attempt beyond these `update` waits up to n times this, ms. */
export const UPDATE_PAUSE_MS = 10
/** After another client came first, this many changes of the key leave it some room. */
export const UPDATE_GAPS = 8
/** If the function of an `update` takes longer than this, ms, the next change of the key begins beside it. */
export const UPDATE_TICKET_MS = 500
/** Longest fill lease that a caller may ask for, ms. */
export const FILL_LEASE_MS_MAX = 60_000
/**
 * The fill lease of a caller that asks for none, ms: this part of its `timeout`, and no more than that. If the process of the loader dies,
 * all others wait for so long, and then need time to load. It outlives an election, during which it cannot be renewed.
 */
export const FILL_LEASE_FRACTION = 0.4
export const FILL_LEASE_MS = 2_000
/** How often such a lease is renewed in the time that it lasts. */
export const FILL_RENEWALS = 4
/**
 * A load is given up after this long, ms, unless one of its callers has a longer `timeout`. While callers come one after the other somebody
 * always waits, and a loader that hangs would hold up all of them for ever.
 */
export const FILL_LOAD_MS = 20_000
/** `getOrSet` waits its `timeout` divided by this for the cluster, and then loads without it: the rest is for the loader. */
export const FILL_TIMEOUT_DIVISOR = 3
/** How long a key shows that what was loaded for it could not be kept, ms. Each further load of such a value begins the time anew. */
export const FILL_UNCACHEABLE_MS = 10_000
/**
 * A caller that waits for another's loader reads the key again after up to the time that it has waited so far, within this range, ms: soon
 * for a quick loader, and some twenty times a second for a slow one.
 */
export const FILL_PAUSE_MS_MIN = 6
export const FILL_PAUSE_MS_MAX = 60
/** A client that could not load a stale value anew does not try again for this long, ms. */
export const REVALIDATE_PAUSE_MS = 1_000
/** How often `admin.settled` looks at what is left, ms. */
export const SETTLED_POLL_MS = 500
/** `admin.settled` ends if no node answers for this long, ms. */
export const SETTLED_SILENCE_MS: number = limits.operationTimeoutMsMax
/** How long a new token may be on its way to the nodes, ms. */
export const TOKEN_PROPAGATION_MS = 1_000
/**
 * The `ttl` of a lock whose caller names none, ms. Its holder survives 2.5 s without the cluster, which is several elections, and has 11 s to
 * stop after it has lost the lock.
 */
export const LOCK_TTL_MS = 15_000
/** The longest finite `timeout` of a lock, ms: a timer can wait no longer. */
export const LOCK_TIMEOUT_MS_MAX = 2_147_483_647
/** How often a holder renews in the time for which it trusts one renewal. */
export const LOCK_RENEWALS = 3
/** A holder or a waiter asks another node if its node has been silent for this long, ms. The holder of a short `ttl` has less time. */
export const LOCK_SILENCE_MS = 500
/** A connection on which claims wait asks for a sign of life after this much silence, ms. One question serves all its claims. */
export const LOCK_PING_MS = 1_000
