// Reads the values that pointers name, and verifies them. Values that lie close together in a file share one read.
//
// Node cannot hand several reads to one thread of the pool, so each wakes its own. Random reads of 4 kB values beyond the node's memory
// therefore take 1.4 times as long as from LevelDB if the page cache has them, and otherwise 0.8 times, because nothing is read ahead. That
// is with 50 reads in flight, at one node on two cores with 512 MiB and `--memory 64MiB`. A comparison must also evict the tables that
// LevelDB has mapped, which dropping the page cache leaves in memory.
import { Semaphore } from '@quorate/runtime'
import { checksumOf } from '../rows/checksum.ts'
import { UnreadableRowError } from '../rows/engine.ts'
import { type BadSectors, isIoError } from './bad-sectors.ts'
import type { ValueDirectory } from './directory.ts'
import { isPointer, type ValuePointer } from './pointer.ts'

/** A read takes at least one turn of the event loop, so this bounds the reads of a busy node's turn. The disk keeps threads free for syncs. */
const READS_IN_FLIGHT_MAX = 32
/** Reading this many needless bytes takes less time than another read. */
const GAP_BYTES_MAX = 32 * 1024
/** A read ends after this many bytes, so that it holds a thread only briefly. */
const READ_BYTES = 256 * 1024
const LOST = 'cannot be read (EIO), although the device works'

/** A value whose file is missing, short, damaged or unreadable. */
export class UnreadableValueError extends UnreadableRowError {
  /** The whole key of the value's row. */
  readonly key: Uint8Array
  constructor(key: Uint8Array, message: string) {
    super(message)
    this.key = key
  }
}

interface WantedValue {
  readonly pointer: ValuePointer
  /** Each value has its own memory, so that keeping one keeps no others (rule 55). */
  readonly bytes: Uint8Array
}

interface FileRead {
  readonly file: number
  readonly start: number
  end: number
  readonly buffers: Uint8Array[]
  readonly values: WantedValue[]
}

export class ValueReader {
  readonly #directory: ValueDirectory
  readonly #badSectors: BadSectors
  readonly #reads: Semaphore = new Semaphore(READS_IN_FLIGHT_MAX)
  /** Receives the bytes between two values. Nothing reads it. */
  readonly #gap: Uint8Array = new Uint8Array(GAP_BYTES_MAX)

  constructor(directory: ValueDirectory, badSectors: BadSectors) {
    this.#badSectors = badSectors
    this.#directory = directory
  }

  /**
   * Replaces each pointer with its value. Rejects with `UnreadableValueError` if one cannot be read. It settles only
   * after all its reads have ended, so the caller may then release the files.
   */
  async resolve(
    stored: readonly (Uint8Array | ValuePointer | undefined)[],
  ): Promise<(Uint8Array | undefined)[]> {
    const wanted: WantedValue[] = []
    const values = stored.map((pointer) => {
      if (!isPointer(pointer)) return pointer
      const bytes = allocate(pointer.length)
      wanted.push({ pointer, bytes })
      return bytes
    })
    const reads = this.#coalesce(wanted).map((read) => this.#readAndVerify(read))
    for (const result of await Promise.allSettled(reads))
      if (result.status === 'rejected') throw result.reason
    return values
  }

  #coalesce(wanted: readonly WantedValue[]): FileRead[] {
    const reads: FileRead[] = []
    for (const value of wanted.toSorted(inFileOrder)) {
      const { file, offset, length } = value.pointer
      let read = reads.at(-1)
      const isNear = read?.file === file && offset >= read.end && offset - read.end <= GAP_BYTES_MAX
      if (read === undefined || !isNear || read.end - read.start >= READ_BYTES) {
        read = { file, start: offset, end: offset, buffers: [], values: [] }
        reads.push(read)
      }
      if (offset > read.end) read.buffers.push(this.#gap.subarray(0, offset - read.end))
      read.buffers.push(value.bytes)
      read.values.push(value)
      read.end = offset + length
    }
    return reads
  }

  async #readAndVerify({ file, start, buffers, values }: FileRead): Promise<void> {
    for (const { pointer } of values) if (this.#badSectors.isLost(pointer)) throw this.#errorOf(pointer, LOST)
    let end: number
    try {
      end = start + (await this.#read(file, buffers, start))
    } catch (error) {
      if (!isIoError(error)) throw error
      // The bad sector may lie between the values, and hold only garbage.
      for (const value of values) await this.#readAlone(value)
      return
    }
    for (const value of values) this.#verify(value, end)
  }

  async #readAlone(value: WantedValue): Promise<void> {
    const { pointer, bytes } = value
    const count = await this.#badSectors.readAlone(pointer, () =>
      this.#read(pointer.file, [bytes], pointer.offset),
    )
    if (count === null) throw this.#errorOf(pointer, LOST)
    this.#verify(value, pointer.offset + count)
  }

  #read(file: number, buffers: readonly Uint8Array[], position: number): Promise<number> {
    return this.#reads.run(() => this.#directory.read(file, buffers, position))
  }

  /** `end` is the position in the file at which the read has ended. */
  #verify({ pointer, bytes }: WantedValue, end: number): void {
    const isWhole = pointer.offset + pointer.length <= end
    if (isWhole && checksumOf(pointer.key, bytes) === pointer.checksum) return
    throw this.#errorOf(pointer, isWhole ? 'fails its checksum' : 'is missing')
  }

  #errorOf({ key, file, offset }: ValuePointer, fault: string): UnreadableValueError {
    return new UnreadableValueError(
      key,
      `the value at byte ${offset} of ${this.#directory.pathOf(file)} ${fault}`,
    )
  }
}

function inFileOrder({ pointer: left }: WantedValue, { pointer: right }: WantedValue): number {
  return left.file - right.file || left.offset - right.offset
}

/** Returns a plain `Uint8Array`, as for a value that LevelDB holds, but does not fill it with zeros. */
function allocate(length: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length)
}
