// Stores open scans between SCAN calls. Clients may abandon a scan at any time, so the oldest scans are evicted.
import type { Cursors, OpenScan } from '../context.ts'

/** The maximum number of open scans. */
const CURSORS_MAX = 1_000

interface Kept {
  readonly scan: OpenScan
  readonly owner: object
  readonly database: Buffer
}

export class OpenScans implements Cursors {
  readonly #scans = new Map<string, Kept>()
  #last = 0

  keep(scan: OpenScan, owner: object, database: Buffer): string {
    const [oldest] = this.#scans
    if (oldest !== undefined && this.#scans.size >= CURSORS_MAX) this.#scans.delete(oldest[0])
    this.#last += 1
    const cursor = String(this.#last)
    this.#scans.set(cursor, { scan, owner, database })
    return cursor
  }

  take(cursor: string, owner: object, database: Buffer): OpenScan | null {
    const kept = this.#scans.get(cursor)
    if (kept?.owner !== owner || !kept.database.equals(database)) return null
    this.#scans.delete(cursor)
    return kept.scan
  }
}
