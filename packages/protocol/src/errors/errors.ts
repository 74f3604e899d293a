/** The outcome of a failed operation. After `not-done` the operation never takes effect. After `unknown` it may have happened. */
export type Outcome = 'not-done' | 'unknown'

/** Every error code that a user can encounter. Codes are stable. `npm run fix` copies their comments to docs/guide/errors.md. */
export const errorCodes = [
  /**
   * The node does not lead the shard. The client tries the others, and reports `NO_LEADER` if it finds no leader.
   * @outcome not-done
   * @do See `NO_LEADER`.
   */
  'NOT_LEADER',
  /**
   * An election is running, or too few of the shard's replicas can reach each other.
   * @outcome not-done
   * @do An election ends by itself. If the error persists for more than a few seconds, run `quorate status` and start the missing nodes.
   */
  'NO_LEADER',
  /**
   * A queue or table is full, or the shard has no free space yet. The message gives the reason.
   * @outcome not-done
   * @do Look up the [reason](docs/guide/errors.md#why-a-node-is-overloaded).
   */
  'OVERLOADED',
  /**
   * The leader, or too many followers, lack disk space. Reads and deletes still work.
   * @outcome not-done
   * @do Free some space; writes resume automatically.
   */
  'DISK_FULL',
  /**
   * The node does not have the key's slot, and the shard map kept changing until the deadline.
   * @outcome not-done
   * @do Retry.
   */
  'WRONG_SHARD',
  /**
   * According to the shard's log, the slot is served elsewhere.
   * @outcome not-done
   * @do Retry.
   */
  'MOVED',
  /**
   * The cluster changed between `admin.plan` and `admin.apply`. Or a third-party client repeated a write whose answer it had acknowledged.
   * @outcome not-done
   * @do Plan again, or fix that client.
   */
  'STALE',
  /**
   * The write reached the log after its deadline, or its deadline was over a minute ahead of the shard's clock.
   * @outcome not-done
   * @do Retry; raise `timeout` if it recurs.
   */
  'LATE',
  /**
   * The shard no longer knows the client's session. The client opens a new one.
   * @outcome either
   * @do After `unknown`, read the key.
   */
  'SESSION_EXPIRED',
  /**
   * One session had over 1,024 writes in flight. The client opens another.
   * @outcome not-done
   * @do Retry.
   */
  'SESSION_WINDOW',
  /**
   * The shard has reached its limit of sessions.
   * @outcome not-done
   * @do Share one client per process; close unused clients.
   */
  'SESSIONS_FULL',
  /**
   * `incr` found a value that is not an integer, or a score would become NaN.
   * @outcome not-done
   * @do Set an integer, or use another key.
   */
  'NOT_A_NUMBER',
  /**
   * `incr` would exceed the range of safe integers. A hash stores such a sum, and its `incr` has the outcome `unknown`.
   * @outcome not-done
   * @do Reset or split the counter.
   */
  'OVERFLOW',
  /**
   * The key is empty, over 16 KiB or malformed, or a scan with a string prefix found a binary key.
   * @outcome not-done
   * @do Shorten or hash the key; scan with a byte prefix.
   */
  'KEY_INVALID',
  /**
   * The value would not survive encoding (a function, a cycle or an instance of an unregistered class), or cannot be decoded, or `limit`
   * found another kind of value. A `shift` or `pop` that has removed the value has the outcome `unknown`.
   * @outcome not-done
   * @do Store plain data or bytes, or register the class. Give a rate limit its own key.
   */
  'VALUE_INVALID',
  /**
   * The encoded value exceeds 16 MiB or a lower limit that the message names, or a transaction exceeds 3 MB or has a value above 1 MiB, or a call on a collection adds or returns too much.
   * @outcome not-done
   * @do Split it, or store a reference.
   */
  'VALUE_TOO_LARGE',
  /**
   * An option is invalid, or a loader called `getOrSet` for its own key.
   * @outcome not-done
   * @do Fix the argument that the message names.
   */
  'ARGUMENT_INVALID',
  /**
   * The node does not know this command, or finds its arguments invalid.
   * @outcome not-done
   * @do Upgrade all nodes.
   */
  'UNKNOWN_COMMAND',
  /**
   * One side, for example a newer client, sent bytes that the other cannot decode.
   * @outcome either
   * @do Check the port and the versions.
   */
  'BAD_FRAME',
  /**
   * Client and node share no protocol version.
   * @outcome not-done
   * @do Upgrade the older one.
   */
  'PROTOCOL_VERSION',
  /**
   * The node is not in the cluster that this client first connected to.
   * @outcome not-done
   * @do If the cluster was rebuilt, restart the application or connect again. Otherwise check the addresses.
   */
  'WRONG_CLUSTER',
  /**
   * No node responds. The outcome can be `unknown` only for `admin` changes, and for a removal that the client repeats.
   * @outcome either
   * @do Check the addresses, and that the nodes are running.
   */
  'CANNOT_CONNECT',
  /**
   * The deadline passed. The deadline of `getOrSet` includes the loader.
   * @outcome either
   * @do After `unknown`, read the key. Give a slow loader a longer `timeout`.
   */
  'TIMEOUT',
  /**
   * Your `signal` ended the operation, or the Redis port dropped an abandoned command.
   * @outcome either
   * @do After `unknown`, read the key.
   */
  'ABORTED',
  /**
   * The client was closed before the operation ended.
   * @outcome either
   * @do After `unknown`, read the key.
   */
  'CLOSED',
  /**
   * The shard lost its leader. If the next leader may still commit the write, the client retries instead, until `TIMEOUT` (`unknown`).
   * @outcome not-done
   * @do See `NO_LEADER`.
   */
  'LEADERSHIP_LOST',
  /**
   * A replica found damaged data, or failed to apply a write. The other replicas continue.
   * @outcome not-done
   * @do `quorate status` gives the reason.
   */
  'REPLICA_STOPPED',
  /**
   * The leader does not respond, and no reachable replica can prove that its data is within `maxAge`. If `maxAge` is not set, no replica
   * with disk space has caught up since it started.
   * @outcome not-done
   * @do Retry, or raise `maxAge`.
   */
  'TOO_OLD',
  /**
   * `update` lost to other writers on every attempt. Inside a `transaction`, a read rejects with this code if the function must start over. The iteration of a list throws it if its indexes have changed.
   * @outcome not-done
   * @do Retry `update`, raise `attempts`, or spread writers over more keys. In a `transaction`, let the error pass.
   */
  'CONFLICT',
  /**
   * `admin` named a node that does not exist. Names are case-sensitive.
   * @outcome not-done
   * @do See `quorate nodes`.
   */
  'UNKNOWN_NODE',
  /**
   * `admin` named a shard that does not exist.
   * @outcome not-done
   * @do See `quorate shards`.
   */
  'UNKNOWN_SHARD',
  /**
   * An `admin` change would put data at risk, for example by removing a node that hosts shards.
   * @outcome not-done
   * @do Fix the problem described in the message.
   */
  'UNSAFE',
  /**
   * The operation needs a finalized upgrade, or a node is too old for it.
   * @outcome not-done
   * @do Upgrade all nodes, and finalize the upgrade.
   */
  'MIXED_VERSIONS',
  /**
   * The token is missing, or lacks the right for this operation or key. Without tokens, only processes on a node's machine may change the
   * cluster.
   * @outcome not-done
   * @do Pass a [token](docs/operations/security.md#tokens) with that right. Without tokens, run on a node's machine or start nodes with
   * `--allow-admin`.
   */
  'NOT_ALLOWED',
  /**
   * Another client held the lock until the `timeout` of `lock` passed.
   * @outcome not-done
   * @do Try later, or wait longer. `get` of the lock's name shows the holder.
   */
  'LOCK_HELD',
  /**
   * The lock could not be renewed in time, or its key was deleted or overwritten. Another client may hold it now.
   * @outcome unknown
   * @do Stop the work, and take the lock again. Raise `ttl` if it recurs.
   */
  'LOCK_LOST',
  /**
   * The lock's name is a key that holds an ordinary value.
   * @outcome not-done
   * @do Use separate names for locks, or delete the key.
   */
  'NOT_A_LOCK',
  /**
   * The key holds another type than the call needs, such as a list for `get`, or a lock for `getOrSet`.
   * @outcome not-done
   * @do Open a collection with the method of its type, or use another key.
   */
  'WRONG_TYPE',
] as const

/** The stable code of a `QuorateError`. docs/guide/errors.md explains each code. */
export type ErrorCode = (typeof errorCodes)[number]

/** The error of a failed operation. Branch on `code` and `outcome`, not on the message. */
export class QuorateError extends Error {
  /** Always `QuorateError`. */
  override readonly name = 'QuorateError'
  /** Why the operation failed. */
  readonly code: ErrorCode
  /** Whether the operation may have taken effect. */
  readonly outcome: Outcome
  /** Human-readable advice, if any. */
  readonly hint: string | undefined
  /** The method of the cache or keyspace that failed, such as `incr`. Missing for `connect` and `admin`. */
  declare readonly operation?: string
  /**
   * The key, the name of the lock or the prefix that failed, with the keyspace's prefix but not a database's. Missing if no single key
   * failed. It is not enumerable, so that a logged error does not show it.
   */
  declare readonly key?: string | Uint8Array
  /**
   * For `setMany` and `delMany`: the result or the error of each key, by the keys that you passed. Missing if the call was refused as a
   * whole, for example for an invalid option. It is not enumerable either.
   */
  declare readonly results?: ReadonlyMap<
    string | Uint8Array,
    { readonly applied: true; readonly version: number } | boolean | QuorateError
  >
  constructor(
    code: ErrorCode,
    outcome: Outcome,
    message: string,
    options: ErrorOptions & { hint?: string | undefined } = {},
  ) {
    super(message, options)
    this.code = code
    this.outcome = outcome
    this.hint = options.hint
  }

  // A bundler such as Turbopack can load this class twice. The brand lets `instanceof` recognize the errors of every copy.
  static {
    const brand = Symbol.for('quorate.error')
    Object.defineProperty(this.prototype, brand, { value: true })
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: unknown, value: unknown): boolean {
        // A subclass inherits this method, and must match only its own instances.
        if (this !== QuorateError) return Function.prototype[Symbol.hasInstance].call(this, value)
        return typeof value === 'object' && value !== null && brand in value
      },
    })
  }
}
