// Client-only constants. Values on which two processes must agree are in the protocol's `limits`.
import { limits } from '@quorate/protocol'

/** The maximum number of operations in flight per client. Further ones fail with `OVERLOADED`, `not-done`. */
export const OUTSTANDING_OPERATIONS_MAX = 100_000
/** The same for the size of the keys and values in flight, 256 MiB. It bounds the client's memory while no node responds. */
export const OUTSTANDING_BYTES_MAX = 268_435_456
/** The most that one `setMany` has in a shard's write window: half a log entry. Another write waits behind no more than this. */
export const BATCH_WINDOW_BYTES = 524_288
/** The range of the limit on a client's unanswered writes to one shard: from one log entry to what a leader may have uncommitted. */
export const WRITE_WINDOW_BYTES_MIN = 1_048_576
export const WRITE_WINDOW_BYTES_MAX = 4_194_304
/** A call on a collection counts this much more there, because even the smallest program costs its leader tens of microseconds. */
export const PROGRAM_ROOM_BYTES = 256
/** That limit shrinks while writes take this many ms, so that a write that starts late can still be answered in time. */
export const WRITE_SLOW_MS = 800
/** After its `timeout` divided by this, a call checks whether another attempt could help (docs/internals/sessions.md, "Retries"). */
export const ATTEMPTS_PER_DEADLINE = 3
/** The maximum number of consecutive retries without a backoff, for example after a redirect or a closed socket. */
export const IMMEDIATE_RETRIES_MAX = 3
/** The range of the random retry backoff, in ms. The jitter keeps clients that failed together from retrying together. */
export const BACKOFF_MS_MIN = 20
export const BACKOFF_MS_MAX = 100
/**
 * The backoff doubles at most this often. It doubles after each failed round through all nodes, or hundreds of reconnecting clients would
 * use up the CPU that the nodes need to restart. It also doubles with each consecutive `OVERLOADED` refusal, because even a refused write
 * has to be received, which takes time that the node needs to recover.
 */
export const BACKOFF_ROUNDS_MAX = 3
/** Scales down the backoff after the first refusal by a shard that is still receiving the slot, which takes about 10 ms. */
export const ARRIVING_BACKOFF = 0.2
/** How long to wait for a node to accept a connection, in ms. */
export const WELCOME_TIMEOUT_MS = 1_500
/**
 * The handshake timeout for a connection that has reached its host, in ms. Calls use other nodes meanwhile. The timeout is long because a
 * busy node accepts only one connection per event loop turn, and redialing would swamp it with abandoned connections.
 */
export const HANDSHAKE_TIMEOUT_MS = 10_000
/**
 * The idle time in ms after which the client stops using a session: nine minutes, because the shard expires it after ten. A write sent in
 * an expired session could not be retried, and would end as `unknown`.
 */
export const SESSION_UNUSED_MS_MAX: number = 0.9 * limits.sessionIdleMs
/** How often a write that waits in its window checks for an outage of the shard or a move of its slot, in ms. */
export const WINDOW_POLL_MS = 500
/** If the process has had no chance to read from a connection for this many ms, it reads before sending more. */
export const UNREAD_MS_MAX = 1_000
/** After this many ms of silence and a round trip, the client dials the node again, even if all waiting calls have much time left. */
export const SILENCE_MS_MAX = 3_000
/** A patient write of up to this size does not keep a blocked connection, because even a slow link sends it again in a moment. */
export const RESENT_WRITE_BYTES_MAX = 16_384
/** A running node sends a waiting client a keepalive within 400 ms. After this many ms and a round trip, the keepalive is overdue. */
export const KEEPALIVE_OVERDUE_MS = 500
/**
 * An answer is overdue after this many of the link's usual round trips, and at least `OVERDUE_MS_MIN` ms. The client then asks other nodes
 * who leads. No election ends sooner after a leader has fallen silent.
 */
export const OVERDUE_ROUND_TRIPS = 2
export const OVERDUE_MS_MIN = 200
/** While a node is silent, the client asks for the leader again after one to two times this many ms. */
export const LEADER_PROBE_MS = 125
/** How long to wait for an unresponsive node before also trying the next node, in ms. */
export const CONNECT_STAGGER_MS = 250
/**
 * An operation fails fast once its shard has been unresponsive for the operation's `timeout`, and for at least this many ms. An election
 * takes less than a second, and a cluster start not much longer.
 */
export const OUTAGE_MS_MIN = 3_000
/**
 * How long a fail-fast operation waits before it fails, in ms. This gives an expedited probe time to succeed, and keeps a tight retry loop
 * from starving the event loop and missing the end of the outage.
 */
export const OUTAGE_PAUSE_MS = 12
/** The minimum interval, in ms, at which a failing operation may trigger an early probe of an unresponsive shard. */
export const OUTAGE_PROBE_INTERVAL_MS = 250
/** An operation that has had no answer from its shard for this many ms starts a probe, so that `away` does not depend on its `timeout`. */
export const OUTAGE_PROBE_AFTER_MS = 2_000
/** A probe has at least this many ms before the client emits `away`, because the silence may have been a stall of this process. */
export const OUTAGE_CONFIRM_MS = 1_000
/** The client emits `back` after this many ms without a new outage. That is longer than it takes to notice one, so the events do not flap. */
export const BACK_AFTER_MS = 5_000
/** The minimum interval between shard map refreshes, in ms. While slots move, every reply may report an outdated map. */
export const MAP_REFRESH_MS_MIN = 100
/** The upper limit of the refresh interval, which grows while no node responds, in ms. */
export const MAP_REFRESH_MS_MAX = 1_600
/** The cluster is considered replaced if, for this many ms, all responses at its addresses have come from a different cluster. */
export const REPLACED_MS_MIN = 1_000
/**
 * How long `close` waits for each step, in ms: the release of locks and fill leases, and then the closing of sessions. What a node has not
 * confirmed by then expires, and a lock or lease blocks other clients until it does.
 */
export const CLOSE_STEP_MS = 500
/** Bytes of a frame that are reserved for the frame's own fields. */
export const FRAME_OVERHEAD_BYTES = 4_096
/** How long a replica is tried last after it has failed a stale read, in ms. */
export const REPLICA_RETRY_MS = 1_000
/** A replica's latency is measured again after this many ms, because networks change. */
export const REPLICA_LATENCY_TTL_MS = 10_000
/** The weight of a new sample in a replica's moving average latency. */
export const REPLICA_LATENCY_SMOOTHING = 0.2
/** The timer wheel's resolution in ms. An operation ends at most this long after its deadline. */
export const WHEEL_STEP_MS = 4
/**
 * The size range, in bytes, of the chunks that hold a shard's encoded operations. When a chunk fills up, the next is twice as large, up to
 * the maximum. A larger operation gets its own chunk.
 */
export const DRAFT_CHUNK_BYTES_MIN = 4_096
export const DRAFT_CHUNK_BYTES_MAX = 65_536
/** The default and maximum number of `update` attempts. */
export const UPDATE_ATTEMPTS_DEFAULT = 16
export const UPDATE_ATTEMPTS_MAX = 1_000
/** `update` makes this many attempts before its first pause. */
export const UPDATE_IMMEDIATE_ATTEMPTS = 3
/** After the immediate attempts, the maximum pause of `update` grows by this many ms per conflict. */
export const UPDATE_PAUSE_MS = 10
/** After a conflict, this many updates of the key pause first, to give the other client a chance. */
export const UPDATE_GAPS = 8
/** If an `update` callback takes longer than this many ms, the key's next update starts concurrently. */
export const UPDATE_TICKET_MS = 500
/** The longest fill lease that a caller may request, in ms. */
export const FILL_LEASE_MS_MAX = 60_000
/**
 * The default duration of a fill lease is this fraction of the `timeout`, capped at `FILL_LEASE_MS`. It must be short enough that other
 * clients still have time to load if the lease holder dies. It must also outlast an election, during which it cannot be renewed.
 */
export const FILL_LEASE_FRACTION = 0.4
export const FILL_LEASE_MS = 2_000
/** How many times a default fill lease is renewed per lease duration. */
export const FILL_RENEWALS = 4
/** A renewal moves a fill lease's expiry time by a multiple of this many ms, so that the remainder identifies the load. */
export const FILL_ID_PERIOD_MS = 64
/** A lease of fewer periods is not rounded, because it would lose over a quarter of its time. */
export const FILL_ID_PERIODS_MIN = 4
/**
 * A load is aborted after this many ms, unless one of its callers has a longer `timeout`. Otherwise a steady stream of callers would keep a
 * hung loader alive, and it would block them all forever.
 */
export const FILL_LOAD_MS = 20_000
/** One request of `getOrSet` may take `timeout / FILL_TIMEOUT_DIVISOR`. The loader then runs without the cluster in the remaining time. */
export const FILL_TIMEOUT_DIVISOR = 3
/** The default `awayAfter` as a fraction of the `timeout`. It leaves half for the loader, and a margin for timers that fire late. */
export const FILL_AWAY_FRACTION = 0.45
/** The calls inside a loader may always wait for this fraction of its `timeout`, so that they try the cluster. */
export const FILL_NESTED_FRACTION_MIN = 0.02
/** A nested call's wait uses no budget of the loader up to this fraction of the loader's `timeout` and `FILL_QUICK_MS_MAX`. */
export const FILL_QUICK_FRACTION = 0.005
export const FILL_QUICK_MS_MAX = 25
/** The same limits for a nested call that hits. They are higher, because a hit saves the time of its loader. */
export const FILL_HIT_FRACTION = 0.05
export const FILL_HIT_MS_MAX = 100
/** A call that may load without a lease waits for at most this many leases, and tries to acquire one at most this often in a row. */
export const FILL_LEASES_MAX = 2
/** How many fill leases a client requests at once at first. This many loaders that each compute for 5 ms still end within `FILL_LEASE_MS`. */
export const FILL_PLACES = 256
/** A client that proves to be faster requests as many leases at once as it starts loaders in this many ms. */
export const FILL_PLACES_WORK_MS: number = FILL_LEASE_MS / 4
/** The most leases that it requests at once, because slower loaders may follow in the same burst. */
export const FILL_PLACES_MAX = 1_024
/** An unanswered lease request stops counting after one to two times this many ms, so that a slow shard holds up no other. */
export const FILL_PLACE_CHECK_MS = 125
/** The least time between two `error` events for values that came too late to be stored, in ms. */
export const FILL_REPORT_PAUSE_MS = 1_000
/** For how many keys without callers a client remembers since when their load runs. */
export const FILL_SEEN_LOADS_MAX = 1_000
/** With `staleIfError`, a load counts as failed after this fraction of the `timeout`. The rest is for reading the key again. */
export const FILL_FAILED_FRACTION = 0.9
/**
 * The most loads of one key that a client runs while it cannot store their values. A late caller waits `timeout / FILL_LOADS_MAX` before it
 * starts another, so this many suffice for every loader that fits into the rest of the timeout.
 */
export const FILL_LOADS_MAX = 10
/** A late caller expects a loader to take up to this many times as long as it did last time. */
export const FILL_SLOWDOWN = 1.25
/** How long a key stays marked as uncacheable, in ms. Each further load of an uncacheable value restarts this period. */
export const FILL_UNCACHEABLE_MS = 10_000
/**
 * Bounds on the polling interval, in ms, while a caller waits for another caller's loader. The interval grows with the time already waited,
 * so a fast loader is noticed quickly and a slow loader is polled about twenty times a second.
 */
export const FILL_PAUSE_MS_MIN = 6
export const FILL_PAUSE_MS_MAX = 60
/** How long a client waits after a failed background reload before trying again, in ms. */
export const REVALIDATE_PAUSE_MS = 1_000
/** The polling interval of `admin.settled`, in ms. */
export const SETTLED_POLL_MS = 500
/** `admin.settled` gives up if no node responds for this many ms. */
export const SETTLED_SILENCE_MS: number = limits.operationTimeoutMsMax
/** After its token was refused, a client does not try to write programs or tag state for this many ms, because the node logs each refusal. */
export const READ_ONLY_MS = 10_000
/** How long a new token may take to reach the nodes, in ms. */
export const TOKEN_PROPAGATION_MS = 1_000
/**
 * The default `ttl` of a lock, in ms. The holder survives a cluster outage of 2.5 s, which covers several elections, and has 11 s to stop
 * after losing the lock.
 */
export const LOCK_TTL_MS = 15_000
/** The longest finite `timeout` of a lock, in ms. This is the maximum timer delay. */
export const LOCK_TIMEOUT_MS_MAX = 2_147_483_647
/** How many renewals a lock holder sends within the validity period of one renewal. */
export const LOCK_RENEWALS = 3
/** A lock holder or waiter tries another node after this many ms of silence. A holder with a short `ttl` switches sooner. */
export const LOCK_SILENCE_MS = 500
/** A connection with lock waiters pings its node at this interval, in ms. One ping covers all its waiters. */
export const LOCK_PING_MS = 1_000

/** A client collects corrections of the hit rate for this many ms. It is well below the second between two samples of the page. */
export const READ_CORRECTIONS_MS = 100

/** The longest `keepLoading`: an hour. A hung loader blocks the other loads of its key for that long. */
export const FILL_KEEP_MS_MAX = 3_600_000

/** The `resetMs` of a `limit` that the cluster did not decide. Callers use it as `Retry-After`, and an election takes less than this. */
export const LIMIT_AWAY_RESET_MS = 1_000

/** The longest tag, in UTF-16 code units. Its UTF-8 length must fit the 16 bits of the stored form. */
export const TAG_LENGTH_MAX = 4_096
/** The maximum number of tags on one entry or read. A hit reads one key for each. */
export const ENTRY_TAGS_MAX = 1_000
/** With this many tags of one family, a hit reads the family's key first. For fewer, the reads saved are not worth a further round trip. */
export const FAMILY_TAGS_MIN = 32
/** The longest tag that is not hashed. It fits in a key together with the longest scope. */
export const TAG_PLAIN_BYTES_MAX = 256
/** Each tag takes up to three of a transaction's 1,000 changes. */
export const TAGS_PER_TRANSACTION = 300
/** The most tags that wait in one queue of `retryInvalidations`. The limit bounds memory during a long outage. */
export const PENDING_TAGS_MAX = 10_000
/** The most keys whose failed removal a client keeps. */
export const PENDING_KEYS_MAX = 10_000
/** How many removals of one shard are repeated at a time. In an outage, so many fail after each pause. */
export const REPEATED_KEYS_MAX = 100
/** The longest pause before a failed invalidation or removal is repeated, in ms. Other clients read old values until it arrives. */
export const INVALIDATION_RETRY_MS = 250
/** How many tags the message about lost invalidations names. Its `cause` has all of them. */
export const LOST_TAGS_SHOWN = 10
/** The shortest time to live of tag state, so that it outlasts a load, and short-lived entries do not extend it all the time. */
export const TAG_STATE_TTL_MS_MIN = 600_000
/** The number of state keys that a scope memoizes. Building a key costs as much as a near cache hit. */
export const TAG_KEYS_MEMOIZED = 4_096

/** For how long a `del` that has removed a tagged entry waits for the state of its tags, in ms. Only the call's result depends on that. */
export const DELETED_TAGS_CHECK_MS = 1_000
