// Joins the look-ups that wait for the thread pool into one read. A read takes at least one turn of the event loop, so a busy node could
// otherwise serve only a few single keys per turn.
import type { Semaphore } from '@quorate/runtime'

type Rows = (Uint8Array | undefined)[]

interface Lookup {
  readonly keys: readonly Uint8Array[]
  readonly resolve: (rows: Rows) => void
  readonly reject: (error: unknown) => void
}

/** Look-ups are joined up to this many keys, because one thread reads them all and their rows are verified in one turn. */
export const BATCH_KEYS_MAX = 64

export class LookupBatcher {
  readonly #reads: Semaphore
  readonly #read: (keys: readonly Uint8Array[]) => Promise<Rows>
  /** The newest batch, as long as it waits for the semaphore. */
  #open: { readonly lookups: Lookup[]; keys: number } | null = null

  constructor(reads: Semaphore, read: (keys: readonly Uint8Array[]) => Promise<Rows>) {
    this.#reads = reads
    this.#read = read
  }

  /** Starts at once if the semaphore allows it. The read never starts before this call, so it sees every earlier write. */
  getMany(keys: readonly Uint8Array[]): Promise<Rows> {
    return new Promise((resolve, reject) => {
      const lookup = { keys, resolve, reject }
      if (this.#open !== null && this.#open.keys + keys.length <= BATCH_KEYS_MAX) {
        this.#open.lookups.push(lookup)
        this.#open.keys += keys.length
        return
      }
      const batch = { lookups: [lookup], keys: keys.length }
      this.#open = batch
      void this.#reads.run(() => {
        if (this.#open === batch) this.#open = null
        return this.#settle(batch.lookups)
      })
    })
  }

  async #settle(lookups: readonly Lookup[]): Promise<void> {
    let rows: Rows
    try {
      rows = await this.#read(lookups.flatMap(({ keys }) => keys))
    } catch (error) {
      // A damaged row quarantines the replica that asked for it, so each look-up must fail on its own.
      if (lookups.length === 1) lookups[0]?.reject(error)
      else for (const lookup of lookups) await this.#settle([lookup])
      return
    }
    let at = 0
    for (const { keys, resolve } of lookups) {
      resolve(rows.slice(at, at + keys.length))
      at += keys.length
    }
  }
}
