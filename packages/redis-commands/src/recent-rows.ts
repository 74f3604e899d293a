// Finds the rows that a draft has used lately by the bytes of their keys. Making a key's name and looking it up in a map takes several times
// as long, and scripts and lanes use the same few keys again and again.
import type { Row } from './draft-rows.ts'

/** A power of two. */
const PLACES = 64
/** Comparing a longer key takes longer than making its name. */
const KEY_BYTES_MAX = 128
/** Keys differ most often at their end, as the numbers of jobs and pages do. */
const HASHED_BYTES = 6
/** Each draft copies this, which is quicker than filling an array. */
const NO_ROWS: readonly (Row | undefined)[] = Array.from({ length: PLACES }, () => undefined)

export class RecentRows {
  /** A command passes the same buffer several times in a row. */
  #lastKey: Buffer | null = null
  #lastRow: Row | undefined
  readonly #rows: (Row | undefined)[] = NO_ROWS.slice()

  find(key: Buffer): Row | undefined {
    if (key === this.#lastKey) return this.#lastRow
    if (key.length > KEY_BYTES_MAX) return undefined
    const row = this.#rows[placeOf(key)]
    if (row === undefined || !isEqual(row.key, key)) return undefined
    this.#lastKey = key
    return (this.#lastRow = row)
  }

  add(key: Buffer, row: Row): Row {
    this.#lastKey = key
    return (this.#lastRow = this.#rows[placeOf(key)] = row)
  }

  clear(): void {
    this.#lastKey = null
    this.#rows.fill(undefined)
  }
}

function placeOf(key: Buffer): number {
  let hash = key.length
  for (let at = Math.max(0, key.length - HASHED_BYTES); at < key.length; at += 1)
    hash = (31 * hash + (key[at] ?? 0)) | 0
  return hash & (PLACES - 1)
}

function isEqual(left: Buffer, right: Buffer): boolean {
  if (left.length !== right.length) return false
  for (let at = left.length - 1; at >= 0; at -= 1) if (left[at] !== right[at]) return false
  return true
}
