// A number of bytes that connections reserve in the order of their arrival.
import assert from 'node:assert/strict'

export interface Reservation {
  /** Frees the bytes, or gives up the place in the queue. Further calls do nothing. */
  release(): void
  /** Calls `evict` once, as soon as another reservation waits, unless this one is released first. */
  markOverdue(evict: () => void): void
}

interface Claim {
  readonly bytes: number
  readonly granted: () => void
}

/** A holder must not wait for a second reservation of the same budget, or two holders could wait for each other. */
export class ByteSemaphore {
  readonly #bytesMax: number
  readonly #held = new Set<Claim>()
  /** In the order of arrival. Invariant: the first claim does not fit. */
  readonly #waiting = new Set<Claim>()
  readonly #overdue = new Map<Claim, () => void>()
  /** The sum of `#held`. Only `charge` takes it beyond the maximum. */
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Calls `granted` once there is room, but never before this method has returned. More than the whole budget counts as the whole. */
  reserve(bytes: number, granted: () => void): Reservation {
    const claim = { bytes: Math.min(bytes, this.#bytesMax), granted }
    this.#waiting.add(claim)
    this.#grant()
    return this.#reservationOf(claim)
  }

  /** Counts memory that is already in use, even if it does not fit. */
  charge(bytes: number): Reservation {
    const claim = { bytes, granted: (): void => undefined }
    this.#held.add(claim)
    this.#bytes += bytes
    return this.#reservationOf(claim)
  }

  #reservationOf(claim: Claim): Reservation {
    return {
      release: () => {
        if (this.#held.delete(claim)) this.#bytes -= claim.bytes
        assert(this.#bytes >= 0, 'more bytes were released than reserved')
        this.#waiting.delete(claim)
        this.#overdue.delete(claim)
        this.#grant()
      },
      markOverdue: (evict) => {
        if (!this.#held.has(claim)) return
        this.#overdue.set(claim, evict)
        this.#grant()
      },
    }
  }

  #grant(): void {
    for (const claim of this.#waiting) {
      if (this.#bytes + claim.bytes > this.#bytesMax) return this.#evictOverdue()
      this.#waiting.delete(claim)
      this.#held.add(claim)
      this.#bytes += claim.bytes
      queueMicrotask(() => {
        if (this.#held.has(claim)) claim.granted()
      })
    }
  }

  #evictOverdue(): void {
    for (const evict of this.#overdue.values()) queueMicrotask(evict)
    this.#overdue.clear()
  }
}
