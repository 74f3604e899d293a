// The victims of one eviction, while they are being chosen.
import { pageBytesAt, type Victim } from '@quorate/protocol'
import { entryBytes, type EntryFields } from '../entries/entry.ts'

export interface VictimRequest {
  /** The search stops when the victims would free this much, or at `count` victims. */
  readonly bytes: number
  readonly count: number
  /** True if writes are refused, or soon will be. Any victims are then better than a long search for the best ones. */
  readonly isUrgent: boolean
  /** Kept entries compete with the others until this much of them is chosen, and are spared from then on. Default: no bound. */
  readonly keptBytesMax?: number
}

/** 2 MiB, so that the victims fit into one section. */
const KEY_BYTES_MAX = 2_097_152

export class VictimBatch {
  readonly victims: Victim[] = []
  readonly request: VictimRequest
  readonly #versions = new Set<number>()
  #bytes = 0
  #keyBytes = 0
  #keptBytes = 0

  constructor(request: VictimRequest) {
    this.request = request
  }

  get isFull(): boolean {
    const { bytes, count } = this.request
    return this.#bytes >= bytes || this.victims.length >= count || this.#keyBytes >= KEY_BYTES_MAX
  }

  get sparesKept(): boolean {
    return this.#keptBytes >= (this.request.keptBytesMax ?? Infinity)
  }

  /** Ignores an entry that has been added before. `key` must be a copy. */
  add(key: Uint8Array, version: number, freedBytes: number, isKept: boolean): void {
    if (this.#versions.has(version)) return
    this.#versions.add(version)
    this.victims.push({ key, version })
    this.#bytes += freedBytes
    if (isKept) this.#keptBytes += freedBytes
    this.#keyBytes += key.length
  }
}

/** Returns how much the eviction of an entry frees. The pages of a collection go with its head. */
export const bytesFreedBy = (key: Uint8Array, entry: EntryFields): number =>
  entryBytes(key, entry) + pageBytesAt(entry.value, 1)
