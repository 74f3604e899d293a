// The victims of one eviction, while they are being chosen.
import type { Victim } from '@quorate/protocol'
import { collectionOf, entryBytes, type EntryFields } from '../entries/entry.ts'

export interface VictimRequest {
  /** The search stops when the victims would free this much, or at `count` victims. */
  readonly bytes: number
  readonly count: number
  /** True if writes are refused, or soon will be. Any victims are then better than a long search for the best ones. */
  readonly isUrgent: boolean
}

export class VictimBatch {
  readonly victims: Victim[] = []
  readonly request: VictimRequest
  readonly #versions = new Set<number>()
  #bytes = 0

  constructor(request: VictimRequest) {
    this.request = request
  }

  get isFull(): boolean {
    return this.#bytes >= this.request.bytes || this.victims.length >= this.request.count
  }

  /** Ignores an entry that has been added before. `key` must be a copy. */
  add(key: Uint8Array, version: number, freedBytes: number): void {
    if (this.#versions.has(version)) return
    this.#versions.add(version)
    this.victims.push({ key, version })
    this.#bytes += freedBytes
  }
}

/** Returns how much the eviction of an entry frees. The pages of a collection go with its head. */
export const bytesFreedBy = (key: Uint8Array, entry: EntryFields): number =>
  entryBytes(key, entry) + (collectionOf(entry.value)?.pageBytes ?? 0)
