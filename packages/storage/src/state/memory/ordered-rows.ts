// An ordered map with byte keys, for the in-memory store. Writes are cheap because keys are sorted only when a view is opened.
import { createHash } from 'node:crypto'

/** Bytes as a string of one character per byte, so that strings sort as the bytes do. */
type KeyText = string

export type TextRow = readonly [key: KeyText, value: Uint8Array]

/** V8 hashes a string of 16,384 characters or more only by its length, so a map has the digest of such a key. */
export const rowIdOf = (text: KeyText): string =>
  text.length < 16_384 ? text : `\u0100${createHash('sha256').update(text, 'latin1').digest('base64')}`

export class OrderedRows {
  /** This and the other collections are keyed by `rowIdOf`. */
  readonly #values = new Map<string, Uint8Array>()
  #sorted: KeyText[] = []
  /** Keys in `#values` and not in `#sorted`. */
  #added = new Map<string, KeyText>()
  /** Keys in `#sorted` and no longer in `#values`. */
  #removed = new Set<string>()

  get size(): number {
    return this.#values.size
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#values.get(rowIdOf(keyText(key)))
  }

  /** Stores the value without copying it, so the caller must not modify it afterwards. */
  set(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key)
    const id = rowIdOf(text)
    if (!this.#values.has(id) && !this.#removed.delete(id)) this.#added.set(id, text)
    this.#values.set(id, value)
  }

  delete(key: Uint8Array): void {
    const id = rowIdOf(keyText(key))
    if (this.#values.delete(id) && !this.#added.delete(id)) this.#removed.add(id)
  }

  /** Returns the rows from `from` (inclusive) to `to` (exclusive), in key order. Later writes do not affect the result. */
  range(from: Uint8Array, to: Uint8Array): [key: Uint8Array, value: Uint8Array][] {
    return this.textRange(from, to).map(([text, value]) => [keyBytes(text), value])
  }

  /** Like `range`, but leaves the keys as text, because a view often reads only a few rows of its range. */
  textRange(from: Uint8Array, to: Uint8Array): TextRow[] {
    this.#sort()
    const begin = lowerBound(this.#sorted, keyText(from))
    const end = lowerBound(this.#sorted, keyText(to))
    return this.#sorted.slice(begin, end).map((text) => [text, this.#value(text)])
  }

  #value(text: KeyText): Uint8Array {
    return this.#values.get(rowIdOf(text)) ?? new Uint8Array(0)
  }

  #sort(): void {
    if (this.#added.size === 0 && this.#removed.size === 0) return
    const kept =
      this.#removed.size === 0
        ? this.#sorted
        : this.#sorted.filter((text) => !this.#removed.has(rowIdOf(text)))
    this.#sorted = merge(kept, [...this.#added.values()].toSorted(compare))
    this.#added = new Map()
    this.#removed = new Set()
  }
}

export const keyBytes = (text: KeyText): Uint8Array => Buffer.from(text, 'latin1')

export function keyText(key: Uint8Array): KeyText {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1')
}

function compare(left: KeyText, right: KeyText): number {
  if (left === right) return 0
  return left < right ? -1 : 1
}

function merge(left: KeyText[], right: KeyText[]): KeyText[] {
  if (right.length === 0) return left
  const merged: KeyText[] = []
  let at = 0
  for (const text of right) {
    for (let next = left[at]; next !== undefined && next < text; next = left[at]) {
      merged.push(next)
      at += 1
    }
    merged.push(text)
  }
  for (; at < left.length; at += 1) merged.push(left[at] ?? '')
  return merged
}

function lowerBound(sorted: readonly KeyText[], text: KeyText): number {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] ?? '') < text) low = middle + 1
    else high = middle
  }
  return low
}
