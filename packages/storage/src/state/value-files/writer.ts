// Writes the large values of one batch to new value files.
//
// No two batches share a file, and the store learns of a file only from its written batch. So the garbage collector cannot see a file whose
// pointers are not written yet, and a file that a crash has torn has no index.
import { checksumOf } from '../rows/checksum.ts'
import type { RowBatch } from '../rows/engine.ts'
import type { StateChange } from '../state-store.ts'
import { putIndex } from './file-index.ts'
import type { ValueFile, ValueFiles } from './value-files.ts'
import type { ValuePointer } from './pointer.ts'

interface UnwrittenFile {
  readonly number: number
  readonly memory: Uint8Array
  readonly pointers: ValuePointer[]
  bytes: number
  /** Keys count against the file's size too, which bounds its index. */
  keyBytes: number
}

export class ValueWriter {
  /** The bytes of all values so far. */
  bytes = 0
  readonly #files: ValueFiles
  readonly #batch: RowBatch
  readonly #added: ValueFile[] = []
  #filling: UnwrittenFile | null = null
  /** The writes of the finished files, oldest first. */
  readonly #writes: Promise<void>[] = []

  constructor(files: ValueFiles, batch: RowBatch) {
    this.#files = files
    this.#batch = batch
  }

  /** A value that is shorter than its key stays in LevelDB, because the file's index repeats the key. */
  isLarge({ key, value, tail }: StateChange): boolean {
    const length = (value?.length ?? 0) + (tail?.length ?? 0)
    return length >= this.#files.sizes.valueBytesMin && length >= key.length
  }

  /**
   * Copies a value, which is `value` followed by `tail`. `key` must not change afterwards. The caller puts the pointer into the batch, and
   * passes `checksum` if it knows it.
   */
  add(key: Uint8Array, value: Uint8Array, tail?: Uint8Array, checksum?: number): ValuePointer {
    const length = value.length + (tail?.length ?? 0)
    const file = this.#fileWithRoom(length, key.length)
    const copy = file.memory.subarray(file.bytes, file.bytes + length)
    copy.set(value)
    if (tail !== undefined) copy.set(tail, value.length)
    const pointer = {
      key,
      file: file.number,
      offset: file.bytes,
      length,
      checksum: checksum ?? checksumOf(key, copy),
    }
    file.pointers.push(pointer)
    file.bytes += length
    file.keyBytes += key.length
    this.bytes += length
    return pointer
  }

  /** Waits until at most one file is being written, which bounds the memory and the unsynced bytes. */
  async drain(): Promise<void> {
    while (this.#writes.length > 1) await this.#writes.shift()
  }

  /** Resolves when the files and their names are durable. Only then may the batch be written (rule 57). */
  async finish(): Promise<readonly ValueFile[]> {
    this.#writeFile()
    await Promise.all(this.#writes)
    if (this.#added.length > 0) await this.#files.directory.syncNames()
    return this.#added
  }

  /** Removes the files after a failed `finish`. The batch must never be written. */
  async discard(): Promise<void> {
    await Promise.allSettled(this.#writes)
    for (const { number } of this.#added) await this.#files.directory.remove(number)
  }

  #fileWithRoom(valueBytes: number, keyBytes: number): UnwrittenFile {
    const file = this.#filling
    if (file !== null && file.bytes + file.keyBytes + valueBytes + keyBytes <= this.#files.sizes.fileBytes)
      return file
    this.#writeFile()
    const [number, memory] = [this.#files.nextNumber(), this.#files.takeMemory(valueBytes)]
    return (this.#filling = { number, memory, pointers: [], bytes: 0, keyBytes: 0 })
  }

  #writeFile(): void {
    if (this.#filling === null) return
    const { number, memory, pointers, bytes } = this.#filling
    this.#filling = null
    putIndex(this.#batch, number, pointers)
    this.#added.push({ number, bytes })
    const write = this.#files.directory.write(number, memory.subarray(0, bytes))
    // `drain` and `finish` report a failure.
    write.then(
      () => this.#files.returnMemory(memory),
      () => {},
    )
    this.#writes.push(write)
  }
}
