import type { Configuration } from '@quorate/raft'
import type { LogPosition } from '../log/log.ts'

/** The smallest write buffer. Compactions of a small store are rare with it, and startup replays it in well under a second. */
export const WRITE_BUFFER_BYTES_MIN: number = 16 * 1024 * 1024

/**
 * A row of replicated state. `kind` is defined by the state machine (1..250). `slot` is 0..16383, and 0 for rows that belong to no slot.
 */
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
  /** If present, the row's value is `value` followed by these bytes. This spares the caller a copy. */
  readonly tail?: Uint8Array
}

/** A replica's checkpoint metadata. It is written in the same atomic batch as the replica's rows. */
export interface ReplicaHead {
  readonly group: number
  readonly incarnation: number
  /** The generation that holds the replica's current rows. An installed snapshot becomes visible when this number changes. */
  readonly generation: number
  readonly appliedIndex: number
  readonly appliedTerm: number
  readonly configuration: Configuration
  readonly configurationIndex: number
  /** The state machine's encoded header (clock, lastVersion, hashes), which is opaque to the store. */
  readonly machine: Uint8Array
}

export interface ReplicaCheckpoint {
  readonly head: ReplicaHead
  /** Iterated over several event loop turns while the batch is built, and must not change during that time. The store keeps copies. */
  readonly changes: Iterable<StateChange>
}

/** A query for the rows of one kind whose keys start with `prefix`, across several slots. */
export interface RowWalk {
  readonly kind: number
  /** The slots to read, in ascending order. Must not be empty. */
  readonly slots: readonly number[]
  /** The key at which the walk starts in the first slot. Must not sort before `prefix`. */
  readonly key: Uint8Array
  readonly prefix: Uint8Array
  /** The walk stops after `limit` rows, or once the returned rows total at least `bytesMax`. */
  readonly limit: number
  readonly bytesMax: number
}

export interface WalkResult {
  /** Rows in (slot, key) order. */
  readonly rows: readonly StateRow[]
  /** False if a limit was reached and more matching rows remain. */
  readonly isWhole: boolean
}

/** A value file that is missing, or ends too early. */
export interface ShortFile {
  /** Names the file. */
  readonly reason: string
  /** The groups whose current rows need the absent bytes. Empty if these held only garbage. */
  readonly groups: readonly number[]
}

/** What the node knows about the garbage in value files. */
export interface CollectionGoal {
  /** The approximate size of all replicas, which the live values cannot exceed. */
  readonly storedBytes: number
  /** The free bytes above the disk's reserve, by default plenty. The fewer there are, the less garbage may stay. */
  readonly spareBytes?: number
  /** Present if the disk is low on space. Garbage is then collected from this amount on, or from a sixteenth of the files. */
  readonly garbageBytesMax?: number
}

/**
 * The state of all replicas of a node, in one LevelDB. Large values may be in value files, which no caller can tell from its reads.
 *
 * Every row carries a checksum over its generation, key and value. A read that finds a wrong checksum rejects with `DamagedRowError`. A
 * failed write rejects with `StoreFailedError`, after which the store accepts no more operations and the node halts.
 */
export interface StateStore {
  readonly dirId: string
  /** The number of the latest checkpoint, or 0 before the first. `checkpointPosition` is the log position that this checkpoint recorded. */
  readonly checkpointNumber: number
  readonly checkpointPosition: LogPosition
  /**
   * Describes store-wide damage found while opening, such as a missing checkpoint, batch or head row. Null if there is no such damage. A
   * damaged store can be read, but refuses all writes.
   */
  readonly damage: string | null
  /** The groups whose head or rows have failed a checksum so far, in ascending order. `heads` omits groups whose head is unreadable. */
  readonly damagedGroups: readonly number[]
  /** The value files that were missing or short while opening. */
  readonly shortFiles: readonly ShortFile[]
  /**
   * Removes the value files that had no index while opening, which a crash can leave. The caller must know that the store has lost no
   * batch, because the files of a lost batch have no index either (rule 57).
   */
  removeStrayFiles(): Promise<void>
  /** Returns the head of each replica's newest checkpoint. */
  heads(): Promise<readonly ReplicaHead[]>
  /** Returns values in the order of the keys; undefined for a missing row. */
  getMany(
    group: number,
    generation: number,
    keys: readonly Pick<StateRow, 'kind' | 'slot' | 'key'>[],
  ): Promise<(Uint8Array | undefined)[]>
  /**
   * Returns up to `limit` rows of one kind and slot in key order, starting at `key`. The rows reflect the state at the time of the call.
   */
  scan(
    group: number,
    generation: number,
    from: Pick<StateRow, 'kind' | 'slot' | 'key'> & { readonly limit: number },
  ): Promise<readonly StateRow[]>
  /** Returns the matching rows of several slots, as of the time of the call. */
  walk(group: number, generation: number, walk: RowWalk): Promise<WalkResult>
  /**
   * Writes all changes and heads as one atomic, synced batch, and resolves with the checkpoint's number. Only one checkpoint may run at a
   * time.
   */
  checkpoint(replicas: readonly ReplicaCheckpoint[], position: LogPosition): Promise<number>
  /** Opens a frozen view of one generation, in (kind, slot, key) order; later writes do not change it. */
  openSnapshot(group: number, generation: number): StateSnapshot
  /** Allocates a generation number that has never been used in this directory. The allocation is synced before the promise resolves. */
  nextGeneration(): Promise<number>
  /** Writes and syncs the rows of an incoming snapshot into a generation that no head references yet. It writes no value file. */
  stage(group: number, generation: number, rows: readonly StateRow[]): Promise<void>
  /** Incrementally deletes all rows of a generation that no head references, such as after installing a snapshot or removing a replica. */
  dropGeneration(group: number, generation: number): Promise<void>
  /** Returns the generations that have rows but are not referenced by any head. Crashes can leave such generations. */
  strayGenerations(): Promise<readonly { readonly group: number; readonly generation: number }[]>
  /**
   * Returns true if the store still has a head (readable or not) or a damage flag from the group's previous replica. Only `forget` removes
   * these leftovers, which would block the group's next replica.
   */
  remembers(group: number): boolean
  /** Deletes a replica's head in a separate checkpoint. The replica's rows are then unreferenced. */
  forget(group: number, position: LogPosition): Promise<void>
  /**
   * Verifies the store's files one at a time against LevelDB's own checksums, for the scrubber. A corrupt byte in a table can hide a row or
   * resurrect an older version, which row checksums cannot detect. Returns a description of the damage, or null if all files are intact.
   */
  verifyFiles(): Promise<string | null>
  /** Returns the approximate size of the group's rows in LevelDB, including deleted rows that have not been compacted away. */
  fileBytes(group: number): Promise<number>
  /**
   * Reclaims the space of the group's deleted rows by compacting its files, which needs little extra space. Stops early and returns false
   * if a view stays open, in which case the caller must try again later.
   */
  mergeFiles(group: number): Promise<boolean>
  /** Like `mergeFiles`, for the generations that were dropped, also before this start. It may write. Only one call may run at a time. */
  mergeDropped(): Promise<boolean>
  /**
   * Sets how many bytes of written rows the store collects in memory before it sorts them into a file, within 16 to 256 MiB. Values that go
   * to value files count too, but need no memory. A larger buffer makes compactions rewrite less. Rows are durable regardless of the
   * buffer.
   */
  resizeWriteBuffer(bytes: number): void
  /** Lets checkpoints write large values to value files. The directory must durably have `VALUE_FILES_FORMAT` (rule 46). */
  enableValueFiles(): void
  /**
   * Frees the space of dead values in value files, if there are too many. Only one collection may run at a time. Returns false if an open
   * view keeps space in use, in which case the caller must try again later. Calls `onDamage` if it finds a replica's value damaged.
   */
  collectValues(goal: CollectionGoal, onDamage: (error: DamagedRowError) => void): Promise<boolean>
  /** Returns the size of the group's live values in value files, as the latest collection estimated it. */
  valueFileBytes(group: number): number
  /** Returns the size of the dead values that the latest collection found and left, and of the obsolete files that readers keep. */
  deadValueBytes(): number
  close(): Promise<void>
}

export interface StateSnapshot {
  /** Returns about `maxBytes` of further rows, and always at least one row. Returns an empty array at the end. */
  next(maxBytes: number): Promise<readonly StateRow[]>
  /** Moves forward to the first row at or after the given key, which must sort after all rows returned so far. */
  seek(place: Pick<StateRow, 'kind' | 'slot' | 'key'>): void
  close(): Promise<void>
}

/**
 * Opens or creates the store in `directory`. `isFirst` means that no startup with this data directory has ever completed, so any existing
 * files are leftovers from an interrupted attempt and can be discarded.
 */
export interface OpenStateStore {
  (directory: string, dirId: string, isFirst?: boolean): Promise<StateStore>
  /**
   * Locks a whole data directory, even against processes in other containers. Call it before modifying the directory. Rejects with
   * `StorageRefusedError`: `IN_USE` if another process holds the lock, or `NO_LOCKS` if the file system does not support locks.
   * Implementations that no other process can access may omit it.
   */
  readonly lockDirectory?: (dataDirectory: string) => Promise<DirectoryLock>
  /** Opens a copy of the store without modifying `directory`. An implementation may omit it if a normal open modifies nothing. */
  readonly openCopy?: (directory: string, dirId: string) => Promise<StateStore>
}

/** A lock that is released automatically when the process exits. */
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
