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

/** 2 MiB, so that the victims fit into one section. */
const KEY_BYTES_MAX = 2_097_152

export class VictimBatch {
  readonly victims: Victim[] = []
  readonly request: VictimRequest
  readonly #versions = new Set<number>()
  #bytes = 0
  #keyBytes = 0

  constructor(request: VictimRequest) {
    this.request = request
  }

  get isFull(): boolean {
    const { bytes, count } = this.request
    return this.#bytes >= bytes || this.victims.length >= count || this.#keyBytes >= KEY_BYTES_MAX
  }

  /** Ignores an entry that has been added before. `key` must be a copy. */
  add(key: Uint8Array, version: number, freedBytes: number): void {
    if (this.#versions.has(version)) return
    this.#versions.add(version)
    this.victims.push({ key, version })
    this.#bytes += freedBytes
    this.#keyBytes += key.length
  }
}

/** Returns how much the eviction of an entry frees. The pages of a collection go with its head. */
export const bytesFreedBy = (key: Uint8Array, entry: EntryFields): number =>
  entryBytes(key, entry) + (collectionOf(entry.value)?.pageBytes ?? 0)
