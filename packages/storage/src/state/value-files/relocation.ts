// Makes value files obsolete: it copies their live values to new files, and moves the pointers (rule 57).
//
// A damaged live value quarantines its replica, and its file stays until the replica is dropped.
import assert from 'node:assert/strict'
import { isDiskFullError } from '../../failure.ts'
import type { RowBatch, RowEngine } from '../rows/engine.ts'
import type { SampledFile } from './collection-plan.ts'
import { lookUpLiveness } from './liveness.ts'
import { readIndexes } from './sample.ts'
import type { FileChanges, ValueFiles } from './value-files.ts'
import { encodePointer, type ValuePointer } from './pointer.ts'
import { UnreadableValueError } from './reader.ts'
import { ValueWriter } from './writer.ts'

/** The store's chain of batches. */
export interface BatchChain {
  /** The number of the newest batch that is written. */
  writeNumber(): number
  /** Writes a batch. `complete` runs after all earlier batches are written, and no other batch is written until this one is. */
  write(
    fill: (batch: RowBatch) => Promise<void>,
    complete: (batch: RowBatch) => Promise<FileChanges>,
  ): Promise<void>
}

interface LiveValue {
  readonly pointer: ValuePointer
  readonly bytes: Uint8Array
}

/** Thrown if the copies do not fit on the disk. No batch refers to them, so unlike other failed writes this leaves the store intact. */
class NoSpaceError extends Error {}

/** One batch ends at most this many files, so that their space is free soon. */
const FILES_PER_BATCH = 64
/** This many bytes are read and verified in one turn. */
const SLICE_BYTES = 1024 * 1024

/** One run over a list of files. */
export class Relocation {
  /** The exact live bytes of each file whose keys were looked up. */
  readonly liveBytes: Map<number, number> = new Map()
  readonly #engine: RowEngine
  readonly #files: ValueFiles
  readonly #chain: BatchChain
  readonly #onDamage: (error: UnreadableValueError) => void
  /** The files without live values that await their batch. They need no space, so they never share a batch with copies. */
  #dead: number[] = []
  /** The other files that await their batch. Their live values fit into about one new file. */
  #sources: number[] = []
  #values: LiveValue[] = []
  #bytes = 0
  #hasSpace = true

  constructor(
    engine: RowEngine,
    files: ValueFiles,
    chain: BatchChain,
    onDamage: (error: UnreadableValueError) => void,
  ) {
    this.#onDamage = onDamage
    this.#engine = engine
    this.#files = files
    this.#chain = chain
  }

  /** Returns false if a long view keeps space in use. A file also stays if its values do not fit on the disk, or are damaged. */
  async run(files: readonly SampledFile[]): Promise<boolean> {
    for (const { number, liveBytes } of files)
      if (liveBytes === 0 || this.#mayCopy(number)) await this.#add(number)
    await this.#writeBatches()
    return !this.#files.hasManyPinned
  }

  #mayCopy(number: number): boolean {
    return this.#hasSpace && !this.#files.wouldStayPinned(number)
  }

  /** The copies leave half of the free space to the log and to checkpoints. */
  #roomBytes(): number {
    return this.#files.directory.freeBytes() / 2
  }

  async #add(number: number): Promise<void> {
    const pointers = await this.#livePointers(number)
    if (pointers === null) return
    const bytes = pointers.reduce((sum, { length }) => sum + length, 0)
    this.liveBytes.set(number, bytes)
    const isFull =
      this.#dead.length + this.#sources.length === FILES_PER_BATCH ||
      (bytes > 0 && this.#bytes + bytes > Math.min(this.#files.sizes.fileBytes, this.#roomBytes()))
    if (isFull) await this.#writeBatches()
    if (bytes === 0) return void this.#dead.push(number)
    const values = this.#mayCopy(number) ? await this.#read(pointers) : null
    if (values === null) return
    this.#sources.push(number)
    for (const value of values) this.#values.push(value)
    this.#bytes += bytes
  }

  /** Returns null if damage hides whether some value is live. */
  async #livePointers(number: number): Promise<ValuePointer[] | null> {
    const [index] = await readIndexes(this.#engine, [number])
    if (index === undefined) return null
    const liveness = await lookUpLiveness(this.#engine, index.all())
    return liveness.includes('unknown') ? null : liveness.filter((found) => typeof found !== 'string')
  }

  /** Returns null if a value is damaged. Its pointer then stays, so that a read fails and is no miss. */
  async #read(pointers: readonly ValuePointer[]): Promise<LiveValue[] | null> {
    const values: LiveValue[] = []
    try {
      for (const slice of inSlices(pointers)) {
        const read = await this.#files.reader.resolve(slice)
        slice.forEach((pointer, at) =>
          values.push({ pointer, bytes: read[at] ?? assert.fail('a value was not read') }),
        )
      }
    } catch (error) {
      if (!(error instanceof UnreadableValueError)) throw error
      this.#onDamage(error)
      return null
    }
    return values
  }

  async #writeBatches(): Promise<void> {
    const [dead, sources, values, bytes] = [this.#dead, this.#sources, this.#values, this.#bytes]
    ;[this.#dead, this.#sources, this.#values, this.#bytes] = [[], [], [], 0]
    await this.#writeBatch(dead, [])
    try {
      if (bytes > 0 && bytes > this.#roomBytes()) throw new NoSpaceError()
      await this.#writeBatch(sources, values)
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error
      this.#hasSpace = false
    }
  }

  async #writeBatch(files: readonly number[], values: readonly LiveValue[]): Promise<void> {
    if (files.length === 0) return
    let copies: ValuePointer[] = []
    let added: FileChanges['added'] = []
    await this.#chain.write(
      async (batch) => {
        const writer = new ValueWriter(this.#files, batch)
        copies = values.map(({ pointer, bytes }) =>
          writer.add(pointer.key, bytes, undefined, pointer.checksum),
        )
        added = await writer.finish().catch(async (error: unknown) => {
          // A quota does not show in the free space.
          if (!isDiskFullError(error)) throw error
          await writer.discard()
          throw new NoSpaceError()
        })
      },
      async (batch) => {
        // Other batches may have changed the rows since the first look-up. None can come between this one and the write (rule 57).
        const liveness = await lookUpLiveness(
          this.#engine,
          values.map(({ pointer }) => pointer),
        )
        const obsolete = new Set(files)
        values.forEach(({ pointer }, at) => {
          const copy = copies[at] ?? assert.fail('a value was not copied')
          if (liveness[at] === 'unknown') obsolete.delete(pointer.file)
          else if (liveness[at] !== 'dead') batch.put(copy.key, encodePointer(copy))
        })
        return { added, obsolete: [...obsolete] }
      },
    )
    await this.#files.removed()
  }
}

function* inSlices(pointers: readonly ValuePointer[]): Generator<ValuePointer[]> {
  let slice: ValuePointer[] = []
  let bytes = 0
  for (const pointer of pointers) {
    slice.push(pointer)
    bytes += pointer.length
    if (bytes < SLICE_BYTES) continue
    yield slice
    slice = []
    bytes = 0
  }
  if (slice.length > 0) yield slice
}
