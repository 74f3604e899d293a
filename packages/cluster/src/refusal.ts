// Why the meta group refuses a command.

/** Why a change was refused. These codes are stable. */
export type Refusal =
  | 'NOT_OPEN'
  | 'UNKNOWN_GROUP'
  | 'UNKNOWN_NODE'
  | 'UNKNOWN_CHANGE'
  | 'DUPLICATE_NODE'
  | 'NO_NODES'
  | 'TOO_MANY_NODES'
  | 'NODE_LEAVES'
  | 'CHANGE_OPEN'
  | 'NOTHING_TO_DO'
  | 'HOSTS_SHARDS'
  | 'LAST_NODE'
  /** Fewer than a quorum of the new voters were in contact recently (rule 9). */
  | 'NO_LIVE_QUORUM'
  /** A command about slots came before the first plan. Stored logs may hold such a command, and must replay with the same result. */
  | 'NO_PLAN'
  | 'TOO_MANY_SHARDS'
  | 'OWNS_SLOTS'
  | 'NO_SLOTS'
  /** The source shard does not own one of the slots. */
  | 'NOT_OWNED'
  /** The source or target shard has another open move, or this move has not finished. */
  | 'MOVE_OPEN'
  | 'UNKNOWN_MOVE'
  /** Slot ownership is still being reconciled after a recovery. */
  | 'CENSUS_OPEN'
  /** A group would be left without any replica. */
  | 'NOTHING_LEFT'
