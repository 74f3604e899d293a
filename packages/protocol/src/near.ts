// What a client's near cache and a node say to each other (docs/internals/near-cache.md). All of it is only for a node that told
// `FEATURE_NEAR_CACHES`.
//
// A *holder* is one connection of a client at the leader of one shard, in one term. The node draws a number for it.

/** What a read tells of the client's near cache. */
export interface NearRead {
  /** For each key of the read the version that the client has; 0 if it has none. The answer leaves out a value of that version. */
  readonly versions: readonly number[]
  /** The client wants to remember the answers. Only a `lease` read may ask for that. */
  readonly wantsTracking: boolean
}

/** Comes with the answers to a read, and allows the client to remember some of them. It also renews the holder. */
export interface NearGrant {
  readonly holder: number
  /** For each answer whether the client may remember it. */
  readonly keys: readonly boolean[]
}

/** From client to node. */
export type NearFrame =
  /**
   * Asks to renew every holder of the connection. `renewal` is the client's number for this question. `reads` is how many reads the client
   * has answered from memory since it last said so; the node only counts them.
   */
  | { readonly type: 'renew'; readonly renewal: number; readonly reads: number }
  /** The client has carried out all recalls of this connection up to this number. */
  | { readonly type: 'invalidationAck'; readonly upTo: number }
  /** The client will never again answer from what these holders got. They may be holders of an earlier connection. */
  | { readonly type: 'release'; readonly holders: readonly number[] }

/**
 * From node to client. Notices travel among the replies, because their order matters: a recall comes after the grant that it takes back,
 * and before every answer and every renewal that the node made later.
 */
export type NearNotice =
  /** The holder must forget the key; with null all keys, and the holder ends. Recalls of a connection have the numbers 1, 2, 3 and so on. */
  | {
      readonly type: 'invalidation'
      readonly number: number
      readonly holder: number
      readonly key: Uint8Array | null
    }
  /** The node still led the holder's shard after the question `renewal` had arrived. `leaderTime` is L. */
  | {
      readonly type: 'renewed'
      readonly renewal: number
      readonly holder: number
      readonly leaderTime: number
    }
