// A growable byte array that stores no pages of zeros. Most of a simulated disk is preallocated segments, and allocating their
// zeros would take longer than a short test.

export const SPARSE_PAGE_BYTES: number = 16 * 1024

let zeros = new Uint8Array(0)

/** Returns zeros that all callers share, so nobody may change them. */
export function sharedZeros(length: number): Uint8Array {
  if (length > zeros.length) zeros = new Uint8Array(length)
  return zeros.subarray(0, length)
}

export const isSharedZeros = (bytes: Uint8Array): boolean => bytes.buffer === zeros.buffer

export class SparseBytes {
  /** The pages by their number. A missing page reads as zeros, and every stored byte from `size` on is zero. */
  readonly #pages = new Map<number, Uint8Array>()
  size = 0

  /** Reads `length` bytes, or fewer at the end. The result is a view of `memory` if `length` bytes fit into it. */
  read(position: number, length: number, memory?: Uint8Array): Uint8Array {
    const found = Math.max(0, Math.min(length, this.size - position))
    const bytes =
      memory === undefined || memory.length < length
        ? new Uint8Array(found)
        : memory.subarray(0, found).fill(0)
    forEachPage(position, found, (number, offset, from, to) => {
      const page = this.#pages.get(number)
      if (page !== undefined) bytes.set(page.subarray(offset, offset + to - from), from)
    })
    return bytes
  }

  write(position: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return
    const isZeros = isSharedZeros(bytes)
    forEachPage(position, bytes.length, (number, offset, from, to) => {
      if (!isZeros && !this.#pages.has(number)) this.#pages.set(number, new Uint8Array(SPARSE_PAGE_BYTES))
      this.#pages.get(number)?.set(bytes.subarray(from, to), offset)
    })
    this.size = Math.max(this.size, position + bytes.length)
  }

  truncate(size: number): void {
    if (size >= this.size) return
    forEachPage(size, this.size - size, (number, offset) => this.#pages.get(number)?.fill(0, offset))
    this.size = size
  }

  copy(): SparseBytes {
    const clone = new SparseBytes()
    for (const [number, page] of this.#pages) clone.#pages.set(number, page.slice())
    clone.size = this.size
    return clone
  }
}

/** Splits a range at the pages' boundaries. The range's bytes `from` to `to` begin at `offset` in the page. */
function forEachPage(
  position: number,
  length: number,
  visit: (number: number, offset: number, from: number, to: number) => void,
): void {
  for (let from = 0; from < length;) {
    const offset = (position + from) % SPARSE_PAGE_BYTES
    const to = Math.min(length, from + SPARSE_PAGE_BYTES - offset)
    visit(Math.floor((position + from) / SPARSE_PAGE_BYTES), offset, from, to)
    from = to
  }
}
