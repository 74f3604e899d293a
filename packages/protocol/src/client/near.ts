// The messages between a client's near cache and a node (docs/internals/near-cache.md). They are used only with nodes that advertise
// `FEATURE_NEAR_CACHES`.
//
// A *holder* represents one client connection at the leader of one shard, during one term. The node assigns its id.

/** The near cache information that a client attaches to a read. */
export interface NearRead {
  /**
   * The client's cached version of each key in the read, or 0 if the key is not cached. If the version is still current, the answer omits
   * the value.
   */
  readonly versions: readonly number[]
  /** True if the client wants to cache the answers and have the keys tracked. Only a `lease` read may request this. */
  readonly wantsTracking: boolean
}

/** Sent with the answers to a read to allow the client to cache some of them. It also renews the holder. */
export interface NearGrant {
  readonly holder: number
  /** For each answer, whether the client may cache it. */
  readonly keys: readonly boolean[]
}

/** From client to node. */
export type NearFrame =
  /**
   * Requests a renewal of every holder on the connection.
   * - `renewal`: the client's id for this request.
   * - `reads`: how many reads the client has served from its near cache since its last report. Used only for metrics.
   */
  | { readonly type: 'renew'; readonly renewal: number; readonly reads: number }
  /** Acknowledges that the client has applied all invalidations on this connection up to number `upTo`. */
  | { readonly type: 'invalidationAck'; readonly upTo: number }
  /** The client will never again serve values that were granted to these holders. The holders may belong to an earlier connection. */
  | { readonly type: 'release'; readonly holders: readonly number[] }

/**
 * From node to client. Notices are interleaved with replies because order matters: an invalidation must arrive after the grant that it
 * revokes, and before every answer and renewal that the node produced later.
 */
export type NearNotice =
  /**
   * An invalidation: the client must drop `key`. If `key` is null, the client must drop all keys of the holder, and the holder ends.
   * Invalidations are numbered consecutively from 1 on each connection.
   */
  | {
      readonly type: 'invalidation'
      readonly number: number
      readonly holder: number
      readonly key: Uint8Array | null
    }
  /**
   * Confirms that the node still led the holder's shard after the request `renewal` arrived. `leaderTime` is the leader's reading of the
   * log clock (L).
   */
  | {
      readonly type: 'renewed'
      readonly renewal: number
      readonly holder: number
      readonly leaderTime: number
    }
