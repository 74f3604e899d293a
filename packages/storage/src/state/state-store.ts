import type { Configuration } from '@quorate/raft'
import type { LogPosition } from '../log/log.ts'

/** A row of replicated state. `kind` is the state machine's (1..250); `slot` is 0..16383, or 0 for a row without one. */
export interface StateRow {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** A row to be written; a null value deletes. */
export interface StateChange {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
  readonly value: Uint8Array | null
}

/** What a checkpoint says of one replica besides its rows. All of it changes in the same atomic batch as the rows. */
export interface ReplicaHead {
  readonly group: number
  readonly incarnation: number
  /** The valid generation of rows. A snapshot becomes visible when this number changes. */
  readonly generation: number
  readonly appliedIndex: number
  readonly appliedTerm: number
  readonly configuration: Configuration
  readonly configurationIndex: number
  /** The state machine's own head (clock, lastVersion, hashes), opaque here. */
  readonly machine: Uint8Array
}

export interface ReplicaCheckpoint {
  readonly head: ReplicaHead
  /** Iterated in slices while the batch is built; must not change meanwhile. */
  readonly changes: Iterable<StateChange>
}

/** The rows that a walk returns: of one kind, with keys that begin with `prefix`, slot after slot. */
export interface RowWalk {
  readonly kind: number
  /** Ascending; at least one. */
  readonly slots: readonly number[]
  /** The key at which the walk begins in the first slot; at or above `prefix`. */
  readonly key: Uint8Array
  readonly prefix: Uint8Array
  /** The walk ends with this many rows, or with the row that completes this many bytes. */
  readonly limit: number
  readonly bytesMax: number
}

export interface WalkResult {
  /** Rows in (slot, key) order. */
  readonly rows: readonly StateRow[]
  /** False if there are more rows behind the last one. */
  readonly isWhole: boolean
}

/**
 * The state of all replicas of a node, in one LevelDB. Every row carries a checksum over generation, key and value, checked on every
 * read; a bad one rejects with `DamagedRowError`. A failed write rejects with `StoreFailedError`; afterwards the store accepts nothing,
 * and the node halts.
 */
export interface StateStore {
  readonly dirId: string
  /** The number of the newest checkpoint, 0 without one, and below the log position that it named. */
  readonly checkpointNumber: number
  readonly checkpointPosition: LogPosition
  /**
   * Why the whole store cannot be trusted, as found when it was opened (a gap in its checkpoints or batches, a lost head); null if all is
   * well. A damaged store can be read and refuses every write.
   */
  readonly damage: string | null
  /** Groups, ascending, whose head or rows have failed a checksum so far: `heads` leaves out those without a readable head. */
  readonly damagedGroups: readonly number[]
  /** Returns the head of each replica's newest checkpoint. */
  heads(): Promise<readonly ReplicaHead[]>
  /** Returns values in the order of the keys; undefined for a missing row. */
  getMany(
    group: number,
    generation: number,
    keys: readonly Pick<StateRow, 'kind' | 'slot' | 'key'>[],
  ): Promise<(Uint8Array | undefined)[]>
  /** Returns the first `limit` rows of one kind and slot at or above `key`, in key order, as they are at this call. */
  scan(
    group: number,
    generation: number,
    from: Pick<StateRow, 'kind' | 'slot' | 'key'> & { readonly limit: number },
  ): Promise<readonly StateRow[]>
  /** Returns rows of several slots, as they are at this call. */
  walk(group: number, generation: number, walk: RowWalk): Promise<WalkResult>
  /** Writes all changes and heads as one atomic synced batch; resolves with its number. At most one at a time. */
  checkpoint(replicas: readonly ReplicaCheckpoint[], position: LogPosition): Promise<number>
  /** Opens a frozen view of one generation, in (kind, slot, key) order; later writes do not change it. */
  openSnapshot(group: number, generation: number): StateSnapshot
  /** Returns a generation number that was never used in this directory; it is synced before. */
  nextGeneration(): Promise<number>
  /** Writes and syncs rows of a generation that no head names yet, for the installation of a snapshot. */
  stage(group: number, generation: number, rows: readonly StateRow[]): Promise<void>
  /** Deletes every row of a generation that no head names (left by an installation or a removed replica), in slices. */
  dropGeneration(group: number, generation: number): Promise<void>
  /** Returns the generations with rows that no head names: remains of a crash. */
  strayGenerations(): Promise<readonly { readonly group: number; readonly generation: number }[]>
  /**
   * True if something of the group's last replica is left that only `forget` removes: a head, readable or not, or the mark of damaged
   * rows. It would be in the way of the group's next replica.
   */
  remembers(group: number): boolean
  /** Removes a replica's head in a checkpoint of its own. Without a head the replica's rows are no longer in use. */
  forget(group: number, position: LogPosition): Promise<void>
  /**
   * Reads the store's files for the scrubber, one at a time, and checks them by LevelDB's own checksums. A flipped byte in a table can
   * hide a row or bring an older one back, which no row checksum shows. Says what is bad; null if nothing is.
   */
  verifyFiles(): Promise<string | null>
  /** Returns about how many bytes the group's rows take on disk, with deleted ones that are still there. */
  fileBytes(group: number): Promise<number>
  /**
   * Gives back the space of the group's deleted rows: writes its files anew, which needs little space beside them. Stops where a view is open,
   * so that it has to be asked again.
   */
  mergeFiles(group: number): Promise<void>
  close(): Promise<void>
}

export interface StateSnapshot {
  /** Returns the next rows, about `maxBytes` of them and at least one; none at the end. */
  next(maxBytes: number): Promise<readonly StateRow[]>
  /** Goes on at the first row at or above this place, which lies behind all rows that were returned. */
  seek(place: Pick<StateRow, 'kind' | 'slot' | 'key'>): void
  close(): Promise<void>
}

/**
 * Opens or creates the store in `directory`. `isFirst`: no start of the data directory has ever succeeded, so the files in it are the
 * remains of one that was cut off, and count for nothing.
 */
export interface OpenStateStore {
  (directory: string, dirId: string, isFirst?: boolean): Promise<StateStore>
  /**
   * Locks a whole data directory before anything in it is written or deleted, also against processes of other containers. Rejects with
   * `StorageRefusedError`: `IN_USE` while another process holds it, `NO_LOCKS` if the file system cannot lock. Undefined if there are no
   * other processes.
   */
  readonly lockDirectory?: (dataDirectory: string) => Promise<DirectoryLock>
  /** Opens what the store holds, and changes nothing in `directory`. Undefined if opening the store itself changes nothing. */
  readonly openCopy?: (directory: string, dirId: string) => Promise<StateStore>
}

/** A lock, which ends with the process at the latest. */
export interface DirectoryLock {
  release(): Promise<void>
}

export class DamagedRowError extends Error {
  override readonly name = 'DamagedRowError'
  readonly group: number
  constructor(group: number, message: string) {
    super(message)
    this.group = group
  }
}

export class StoreFailedError extends Error {
  override readonly name = 'StoreFailedError'
}
