// An immutable byte string whose changed copy shares all but the changed chunks with it. A savepoint therefore needs no log of changes:
// it keeps the old object (docs/internals/collections.md, "Changes of long strings").

const CHUNK_BYTES = 512
/** With two levels, a change of a full row copies one chunk and two short arrays. */
const GROUP_CHUNKS = 64

type Group = readonly (Buffer | undefined)[]

export class ChunkedBytes {
  readonly length: number
  /** Holds the bytes for which no chunk exists. Zeros follow it. */
  readonly #base: Buffer
  readonly #groups: readonly (Group | undefined)[]

  /** Nobody may modify `base` afterwards. */
  constructor(base: Buffer, length: number = base.length, groups: readonly (Group | undefined)[] = []) {
    this.length = length
    this.#base = base
    this.#groups = groups
  }

  /** The offsets are not negative, and may lie beyond the end. The result may be a view, so do not modify it. */
  subarray(from: number, to: number): Buffer {
    const end = Math.min(to, this.length)
    if (from >= end || (this.#groups.length === 0 && end <= this.#base.length))
      return this.#base.subarray(from, end)
    const bytes = Buffer.allocUnsafe(end - from)
    this.copy(bytes, 0, from, end)
    return bytes
  }

  /** Fills `target` from `at` on with the bytes `[from, to)`, which must exist. */
  copy(target: Buffer, at: number, from: number, to: number): void {
    const copied = from < this.#base.length ? this.#base.copy(target, at, from, to) : 0
    if (copied < to - from) target.fill(0, at + copied, at + to - from)
    for (let index = Math.floor(from / CHUNK_BYTES); index * CHUNK_BYTES < to; index += 1) {
      const start = index * CHUNK_BYTES
      const chunk = this.#groups[Math.floor(index / GROUP_CHUNKS)]?.[index % GROUP_CHUNKS]
      chunk?.copy(target, at + Math.max(0, start - from), Math.max(0, from - start), to - start)
    }
  }

  /** Returns a copy that is padded with zeros to at least `length`. */
  grownTo(length: number): ChunkedBytes {
    return length > this.length ? new ChunkedBytes(this.#base, length, this.#groups) : this
  }

  /** Returns a copy that has `bytes` from `at` on. They must end within the string. */
  with(at: number, bytes: Buffer): ChunkedBytes {
    const groups = this.#groups.slice()
    let group: (Buffer | undefined)[] = []
    for (let index = Math.floor(at / CHUNK_BYTES); index * CHUNK_BYTES < at + bytes.length; index += 1) {
      const start = index * CHUNK_BYTES
      const chunk = Buffer.alloc(CHUNK_BYTES)
      this.copy(chunk, 0, start, Math.min(start + CHUNK_BYTES, this.length))
      bytes.copy(chunk, Math.max(0, at - start), Math.max(0, start - at))
      const groupIndex = Math.floor(index / GROUP_CHUNKS)
      if (groups[groupIndex] !== group) groups[groupIndex] = group = groups[groupIndex]?.slice() ?? []
      group[index % GROUP_CHUNKS] = chunk
    }
    return new ChunkedBytes(this.#base, this.length, groups)
  }
}
