// Implements the state store on top of any key-value engine, adding checksums, numbered atomic batches and validation
// (docs/internals/storage.md, "The state store").
import assert from 'node:assert/strict'
import { DiskError } from '@quorate/runtime'
import { StorageRefusedError } from '../../failure.ts'
import type { LogPosition } from '../../log/log.ts'
import { isLogPosition } from '../../log/position.ts'
import { BatchFiller, type ChangeSet } from './batch-filler.ts'
import { DroppedRows } from './dropped-rows.ts'
import { encodeHead } from './head-row.ts'
import { headKey, openRows, readFirstRows, readHeads } from './open-rows.ts'
import { type RowBatch, type RowEngine, UnreadableRowError } from '../rows/engine.ts'
import { generationRange, groupRange, parseKeyPrefix, rowKey, SYSTEM_GROUP } from '../rows/key.ts'
import { appendChecksum, verifyChecksum } from '../rows/checksum.ts'
import { RowSnapshot } from './row-snapshot.ts'
import { walkRows } from './row-walk.ts'
import {
  type CollectionGoal,
  DamagedRowError,
  type ReplicaCheckpoint,
  type ReplicaHead,
  type RowWalk,
  type ShortFile,
  type StateRow,
  type StateSnapshot,
  type StateStore,
  StoreFailedError,
  type WalkResult,
} from '../state-store.ts'
import { type HeadChanges, StoredGroups } from './stored-groups.ts'
import { type OpenedValues, openValues, type ValueFileOptions } from './open-values.ts'
import { ValueCollector } from '../value-files/collector.ts'
import type { FileChanges, ValueFile, ValueFiles } from '../value-files/value-files.ts'
import { decodePointer, isPointer } from '../value-files/pointer.ts'
import type { UnreadableValueError } from '../value-files/reader.ts'
import { ValueWriter } from '../value-files/writer.ts'
import { putCheckpointRow, putWriteRow } from './write-chain.ts'

type RowId = Pick<StateRow, 'kind' | 'slot' | 'key'>

/** The updates to the store's own metadata that take effect once a batch is written. */
interface Commit extends HeadChanges {
  readonly position?: LogPosition
  readonly lastGeneration?: number
  readonly files?: FileChanges
}

/** Opens the store in `engine`. The caller closes the engine if this rejects. */
export async function openCheckedStateStore(
  engine: RowEngine,
  dirId: string,
  values: ValueFileOptions,
): Promise<CheckedStateStore> {
  try {
    const opened = await openValues(engine, await openRows(engine, dirId), values)
    return new CheckedStateStore(
      engine,
      dirId,
      opened,
      await DroppedRows.open(engine, opened.rows.heads.heads),
    )
  } catch (error) {
    if (!(error instanceof UnreadableRowError)) throw error
    throw new StorageRefusedError('DAMAGED', `the state store cannot be read: ${error.message}`, {
      cause: error,
    })
  }
}

export class CheckedStateStore implements StateStore {
  readonly dirId: string
  readonly damage: string | null
  readonly shortFiles: readonly ShortFile[]
  checkpointNumber: number
  checkpointPosition: LogPosition
  readonly #engine: RowEngine
  #writeNumber: number
  #lastGeneration: number
  readonly #groups: StoredGroups
  readonly #filler: BatchFiller
  readonly #files: ValueFiles
  readonly #strayFiles: readonly number[]
  readonly #collector: ValueCollector
  #hasValueFiles = false
  /** Serializes batch writes, so that batches are numbered in the order they are written. */
  #lastWrite: Promise<unknown> = Promise.resolve()
  /** Maps each group in the current checkpoint to its generation. Null if no checkpoint is in progress. */
  #checkpointing: ReadonlyMap<number, number> | null = null
  readonly #dropped: DroppedRows
  #failure: StoreFailedError | null = null
  #closed = false

  constructor(engine: RowEngine, dirId: string, values: OpenedValues, dropped: DroppedRows) {
    const { rows: opened, files, shortFiles, strayFiles } = values
    this.#engine = engine
    this.dirId = dirId
    this.damage = opened.damage
    this.checkpointNumber = opened.checkpoint.checkpointNumber
    this.checkpointPosition = opened.checkpoint.position
    this.#writeNumber = opened.write.writeNumber
    this.#lastGeneration = opened.write.lastGeneration
    this.#groups = new StoredGroups(opened)
    this.#filler = new BatchFiller(engine, () => this.#assertWritable())
    this.#dropped = dropped
    this.#files = files
    this.shortFiles = shortFiles
    this.#strayFiles = strayFiles
    this.#collector = new ValueCollector(engine, files, {
      writeNumber: () => this.#writeNumber,
      write: async (fill, complete) => {
        await this.#batch(fill, async (batch) => ({ files: await complete(batch) }))
      },
    })
  }

  get damagedGroups(): readonly number[] {
    return this.#groups.damaged
  }

  async heads(): Promise<readonly ReplicaHead[]> {
    this.#assertUsable()
    const { heads, damaged } = await this.#guardRead(SYSTEM_GROUP, readHeads(this.#engine))
    for (const group of damaged) this.#groups.damagedHeads.add(group)
    return heads
  }

  async getMany(
    group: number,
    generation: number,
    keys: readonly RowId[],
  ): Promise<(Uint8Array | undefined)[]> {
    this.#assertUsable()
    if (keys.length === 0) return []
    const rawKeys = keys.map((key) => rowKey(group, generation, key))
    const pin = this.#files.pinForLookup()
    try {
      const sealed = await this.#guardRead(group, this.#engine.getMany(rawKeys))
      const stored = rawKeys.map((key, at) => {
        const row = sealed[at]
        if (row === undefined) return undefined
        const value = verifyChecksum(key, row) ?? decodePointer(key, row)
        if (value !== null) return value
        this.#groups.damagedRows.add(group)
        throw new DamagedRowError(
          group,
          `a row of group ${group}, generation ${generation} fails its checksum`,
        )
      })
      if (stored.every((value): value is Uint8Array | undefined => !isPointer(value))) return stored
      return await this.#guardRead(group, this.#files.reader.resolve(stored))
    } finally {
      this.#files.unpin(pin)
    }
  }

  async scan(
    group: number,
    generation: number,
    from: RowId & { readonly limit: number },
  ): Promise<readonly StateRow[]> {
    this.#assertUsable()
    const { kind, slot, limit } = from
    const to = rowKey(group, generation, { kind, slot: slot + 1, key: new Uint8Array(0) })
    return this.#withSnapshot(
      group,
      this.#view(group, generation, rowKey(group, generation, from), to),
      (snapshot) => snapshot.take(limit),
    )
  }

  async walk(group: number, generation: number, walk: RowWalk): Promise<WalkResult> {
    this.#assertUsable()
    const { kind, slots, key } = walk
    const [first, last] = [slots[0] ?? 0, slots.at(-1) ?? 0]
    const from = rowKey(group, generation, { kind, slot: first, key })
    const to = rowKey(group, generation, { kind, slot: last + 1, key: new Uint8Array(0) })
    return this.#withSnapshot(group, this.#view(group, generation, from, to), (snapshot) =>
      walkRows(snapshot, walk),
    )
  }

  async #withSnapshot<Result>(
    group: number,
    snapshot: RowSnapshot,
    read: (snapshot: RowSnapshot) => Promise<Result>,
  ): Promise<Result> {
    try {
      return await read(snapshot)
    } catch (error) {
      if (error instanceof DamagedRowError) this.#groups.damagedRows.add(group)
      throw error
    } finally {
      await snapshot.close()
    }
  }

  async checkpoint(replicas: readonly ReplicaCheckpoint[], position: LogPosition): Promise<number> {
    this.#assertWritable()
    assert(this.#checkpointing === null, 'another checkpoint is in progress')
    assertPosition(position)
    const groups = new Map(replicas.map(({ head }) => [head.group, head.generation]))
    assert(groups.size === replicas.length, 'a checkpoint lists the same replica twice')
    for (const { head } of replicas) this.#assertGeneration(head.group, head.generation)
    this.#checkpointing = groups
    try {
      // Encode the heads now, because the caller may modify their `machine` bytes later.
      const encoded = replicas.map(({ head }) => encodeHead(head))
      let added: readonly ValueFile[] = []
      const number = await this.#batch(
        async (batch) => {
          added = await this.#fillCheckpoint(
            batch,
            replicas.map(({ head, changes }) => ({ ...head, changes })),
          )
          replicas.forEach(({ head }, at) => {
            const key = headKey(head.group)
            batch.put(key, appendChecksum(key, encoded[at] ?? new Uint8Array(0)))
          })
        },
        () => ({ position, heads: replicas.map(({ head }) => head), files: { added, obsolete: [] } }),
      )
      return number
    } finally {
      this.#checkpointing = null
    }
  }

  /** Resolves with the value files that it has written. */
  async #fillCheckpoint(batch: RowBatch, changeSets: readonly ChangeSet[]): Promise<readonly ValueFile[]> {
    const values = this.#hasValueFiles ? new ValueWriter(this.#files, batch) : null
    await this.#filler.fill(batch, changeSets, values)
    return values?.finish() ?? []
  }

  openSnapshot(group: number, generation: number): StateSnapshot {
    this.#assertUsable()
    const { from, to } = generationRange(group, generation)
    return this.#view(group, generation, from, to)
  }

  #view(group: number, generation: number, from: Uint8Array, to: Uint8Array): RowSnapshot {
    return new RowSnapshot(this.#engine.openView(from, to), this.#files, group, generation, (error) =>
      this.#readFailed(error),
    )
  }

  async nextGeneration(): Promise<number> {
    this.#assertWritable()
    let generation = 0
    await this.#batch(
      async () => {},
      () => {
        generation = this.#lastGeneration + 1
        return { lastGeneration: generation }
      },
    )
    return generation
  }

  async stage(group: number, generation: number, rows: readonly StateRow[]): Promise<void> {
    this.#assertWritable()
    this.#assertGeneration(group, generation)
    this.#assertUnreferenced(group, generation)
    await this.#batch((batch) => this.#filler.fill(batch, [{ group, generation, changes: rows }], null), {})
  }

  async dropGeneration(group: number, generation: number): Promise<void> {
    this.#assertWritable()
    this.#assertUnreferenced(group, generation)
    try {
      await this.#dropped.drop(group, generation, {
        read: (rows) => {
          this.#assertWritable()
          return this.#guardRead(group, rows())
        },
        write: (fill) => this.#batch(fill, {}),
      })
    } finally {
      this.#collector.expireSample()
    }
  }

  async mergeDropped(): Promise<boolean> {
    this.#assertUsable()
    return this.damage !== null || this.#dropped.merge((fill) => this.#batch(fill, {}))
  }

  async strayGenerations(): Promise<readonly { readonly group: number; readonly generation: number }[]> {
    this.#assertUsable()
    const found = await this.#guardRead(SYSTEM_GROUP, readFirstRows(this.#engine))
    return found
      .filter(
        ({ group, generation }) =>
          !this.#groups.damagedHeads.has(group) && this.#groups.generationOf(group) !== generation,
      )
      .map(({ group, generation, isIntact }) => {
        if (!isIntact)
          throw new DamagedRowError(group, `generation ${generation} of group ${group} begins with a bad row`)
        return { group, generation }
      })
  }

  async fileBytes(group: number): Promise<number> {
    this.#assertUsable()
    const { from, to } = groupRange(group)
    return this.#engine.fileBytes(from, to)
  }

  async mergeFiles(group: number): Promise<boolean> {
    this.#assertUsable()
    const { from, to } = groupRange(group)
    // The caller may have taken dead values for deleted rows, and would then ask for the same merge again.
    this.#collector.expireSample()
    return this.#engine.mergeFiles(from, to)
  }

  resizeWriteBuffer(bytes: number): void {
    this.#engine.resizeWriteBuffer(bytes * this.#filler.engineFraction)
  }

  enableValueFiles(): void {
    if (this.#hasValueFiles || this.damage !== null) return
    this.#files.directory.create()
    this.#hasValueFiles = true
  }

  async removeStrayFiles(): Promise<void> {
    this.#assertWritable()
    for (const number of this.#strayFiles) await this.#files.directory.remove(number)
  }

  async collectValues(goal: CollectionGoal, onDamage: (error: DamagedRowError) => void): Promise<boolean> {
    this.#assertUsable()
    if (this.damage !== null) return true
    const report = ({ key, message }: UnreadableValueError): void => {
      const place = parseKeyPrefix(key)
      // No replica needs the rows of a generation that a snapshot has replaced.
      if (place === null || this.#groups.generationOf(place.group) !== place.generation) return
      this.#groups.damagedRows.add(place.group)
      onDamage(new DamagedRowError(place.group, message))
    }
    return this.#collector.collect(goal, report).catch((error: unknown) => {
      throw this.#closed ? error : this.#fail('a collection failed', error)
    })
  }

  valueFileBytes(group: number): number {
    return this.#collector.liveBytes(group)
  }

  deadValueBytes(): number {
    return this.#collector.deadBytes()
  }

  async verifyFiles(): Promise<string | null> {
    this.#assertUsable()
    return this.#guardRead(SYSTEM_GROUP, this.#engine.verifyFiles())
  }

  remembers(group: number): boolean {
    return this.#groups.has(group)
  }

  async forget(group: number, position: LogPosition): Promise<void> {
    this.#assertWritable()
    assert(this.#checkpointing?.has(group) !== true, `group ${group} is part of the checkpoint in progress`)
    assertPosition(position)
    await this.#batch(async (batch) => batch.del(headKey(group)), { position, deletedGroup: group })
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#lastWrite
    await this.#files.directory.close()
    await this.#engine.close()
  }

  /**
   * Fills a batch and writes it after all earlier batches. If `commit` is a function, it is called when those are written, and may add rows.
   * Resolves with the latest checkpoint number.
   */
  async #batch(
    fill: (batch: RowBatch) => Promise<void>,
    commit: Commit | ((batch: RowBatch) => Commit | Promise<Commit>),
  ): Promise<number> {
    const batch = this.#engine.newBatch()
    try {
      await fill(batch)
      this.#assertWritable()
    } catch (error) {
      await batch.discard()
      throw error instanceof DiskError ? this.#fail('a write failed', error) : error
    }
    const written = this.#lastWrite.then(async () =>
      this.#write(batch, typeof commit === 'function' ? await commit(batch) : commit),
    )
    // Only the caller that started the write receives its error.
    this.#lastWrite = Promise.allSettled([written])
    return written
  }

  async #write(batch: RowBatch, commit: Commit): Promise<number> {
    if (this.#failure !== null) {
      await batch.discard()
      throw this.#failure
    }
    const writeNumber = this.#writeNumber + 1
    const checkpointNumber = this.checkpointNumber + (commit.position === undefined ? 0 : 1)
    const position = Math.max(commit.position ?? 0, this.checkpointPosition)
    const lastGeneration = commit.lastGeneration ?? this.#lastGeneration
    const headCount = this.#groups.headCountAfter(commit)
    putWriteRow(batch, { writeNumber, checkpointNumber, lastGeneration, headCount })
    if (commit.position !== undefined) putCheckpointRow(batch, { checkpointNumber, position })
    if (commit.files !== undefined) this.#files.record(batch, commit.files)
    try {
      await batch.write()
    } catch (error) {
      throw this.#fail('a write failed', error)
    }
    this.#writeNumber = writeNumber
    this.checkpointNumber = checkpointNumber
    this.checkpointPosition = position
    this.#lastGeneration = lastGeneration
    // Update the in-memory state only after the write has succeeded, so that it never gets ahead of the disk (G9).
    this.#groups.apply(commit)
    if (commit.files !== undefined) this.#files.apply(commit.files)
    return checkpointNumber
  }

  async #guardRead<Result>(group: number, read: Promise<Result>): Promise<Result> {
    try {
      return await read
    } catch (error) {
      if (!(error instanceof UnreadableRowError)) throw this.#readFailed(error)
      this.#groups.damagedRows.add(group)
      throw new DamagedRowError(group, error.message)
    }
  }

  #readFailed(error: unknown): Error {
    return this.#closed
      ? new StoreFailedError('the state store is closed', { cause: error })
      : this.#fail('a read failed', error)
  }

  #fail(what: string, cause: unknown): StoreFailedError {
    this.#failure ??= new StoreFailedError(`state store: ${what}: ${String(cause)}`, { cause })
    return this.#failure
  }

  #assertUsable(): void {
    if (this.#failure !== null) throw this.#failure
    if (this.#closed) throw new StoreFailedError('the state store is closed')
  }

  #assertWritable(): void {
    this.#assertUsable()
    // Refuse to write to a damaged store, because new batches would hide the gap left by the lost writes.
    if (this.damage !== null) throw new StoreFailedError(`the state store is damaged: ${this.damage}`)
  }

  #assertGeneration(group: number, generation: number): void {
    assert(Number.isInteger(group) && group >= 0 && group < SYSTEM_GROUP, `invalid group number: ${group}`)
    assert(
      generation >= 1 && generation <= this.#lastGeneration,
      `generation ${generation} was never allocated (newest ${this.#lastGeneration})`,
    )
    this.#dropped.assertNotDropping(group, generation)
  }

  #assertUnreferenced(group: number, generation: number): void {
    const named = this.#checkpointing?.get(group) === generation
    assert(!named, `generation ${generation} of group ${group} is used by the checkpoint in progress`)
    assert(
      this.#groups.generationOf(group) !== generation,
      `generation ${generation} of group ${group} is in use`,
    )
    assert(
      !this.#groups.damagedHeads.has(group),
      `the head row of group ${group} cannot be read, so its current generation is unknown`,
    )
  }
}

function assertPosition(position: LogPosition): void {
  assert(isLogPosition(position), `not a log position: ${position}`)
}
