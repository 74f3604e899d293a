// Names the state of a replica, for repair, changes of members, health checks and `quorate doctor` (docs/correctness.md, rules 9 and 52).

/**
 * - `current`: the replica can help to commit the next entry.
 * - `behind`: it lacks entries, and catches up by itself. Lag alone replaces no replica, because a new one would start further behind.
 * - `declining`: it votes and answers heartbeats, but takes no entries, because its disk is nearly full.
 * - `silent`: it is out of contact, stopped or quarantined.
 */
export type ReplicaState = 'current' | 'behind' | 'declining' | 'silent'

/**
 * What an observer knows about a replica. No observer knows everything: for example, the meta group's leader does not see the log of a
 * shard. A fact that is left out does not count against the replica.
 */
export interface ReplicaObservation {
  readonly isInContact?: boolean
  /** False if the replica is stopped or quarantined. */
  readonly isLive?: boolean
  /** As the replica's own node reports it. */
  readonly isDeclining?: boolean
  readonly isCaughtUp?: boolean
}

/** Names the cause before its effect: the last report of a silent replica is outdated, and a declining replica soon lacks entries too. */
export function replicaState(observed: ReplicaObservation): ReplicaState {
  const { isInContact = true, isLive = true, isDeclining = false, isCaughtUp = true } = observed
  if (!isInContact || !isLive) return 'silent'
  if (isDeclining) return 'declining'
  return isCaughtUp ? 'current' : 'behind'
}

/** Returns true if voters in these states can commit an entry without waiting for one of them to recover. */
export const hasCurrentMajority = (voters: readonly ReplicaState[]): boolean =>
  2 * voters.filter((state) => state === 'current').length > voters.length

/** A node declines entries below half of its reserve. The distance to this multiple keeps replicas from moving back and forth. */
const RESERVES_KEPT = 2
/**
 * An allowance for the rows that LevelDB keeps until it compacts them. In a large shard, they would outweigh the reserve. It also suffices
 * for value files, whose garbage takes only half of the space above the reserve (docs/internals/storage.md, "Value files").
 */
const DISK_BYTES_PER_BYTE = 1.25

/** Returns the free bytes that a disk needs before it takes replicas with this many bytes of entries. */
export const spaceNeededFor = ({ reserveBytes }: { readonly reserveBytes: number }, bytes: number): number =>
  Math.ceil(RESERVES_KEPT * reserveBytes + DISK_BYTES_PER_BYTE * bytes)

/** Returns true if the disk can take replicas with this many bytes of entries, and stay far from declining. */
export const hasSpaceFor = (
  disk: { readonly freeBytes: number; readonly reserveBytes: number },
  bytes: number,
): boolean => disk.freeBytes >= spaceNeededFor(disk, bytes)
