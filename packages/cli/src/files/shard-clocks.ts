// Reads the log clocks of the shards. A deadline becomes a time to live by them, as the clock of this machine may be hours off.
import type { OperationEvent } from '@quorate/client'
import { type GroupId, slotOf } from '@quorate/protocol'
import type { Cache, CallOptions } from '../context.ts'

/** A reading is renewed after so many ms of the wall clock: the monotonic clock stands still while a laptop sleeps. */
const READING_MS_MAX = 10_000

export class ShardClocks {
  readonly #cache: Pick<Cache, 'set' | 'shardMap'>
  readonly #call: CallOptions
  /** `offset`: the log clock minus `performance.now()`. It is too small by the way of the answer, so no entry expires early. */
  readonly #readings = new Map<GroupId, { readonly offset: number; readonly readAt: number }>()

  constructor(cache: Pick<Cache, 'set' | 'shardMap'>, call: CallOptions) {
    this.#cache = cache
    this.#call = call
  }

  /** Resolves with the log clock of the key's shard, ms. Rejects as a write of the key would, but changes nothing. */
  async now(key: Uint8Array): Promise<number> {
    const group = this.#cache.shardMap().slots[slotOf(key)] ?? 0
    const known = this.#offsetOf(group)
    if (known !== undefined) return Math.floor(known + performance.now())
    const measured = await this.#measure(key)
    // Other writes have asked meanwhile. The answer that travelled fastest gives the largest offset, and the best one.
    const offset = Math.max(measured, this.#offsetOf(group) ?? measured)
    this.#readings.set(group, { offset, readAt: Date.now() })
    return Math.floor(offset + performance.now())
  }

  /** Returns undefined if the shard has no recent reading. */
  #offsetOf(group: GroupId): number | undefined {
    const reading = this.#readings.get(group)
    return reading !== undefined && Math.abs(Date.now() - reading.readAt) <= READING_MS_MAX
      ? reading.offset
      : undefined
  }

  /** Asks with a write whose condition cannot hold, because the token may have no right to read. */
  async #measure(key: Uint8Array): Promise<number> {
    const offsets: number[] = []
    const observer = ({ position }: OperationEvent): void => {
      if (position !== null) offsets.push(position.t - performance.now())
    }
    await this.#cache.set(key, 0, { ...this.#call, ifVersion: Number.MAX_SAFE_INTEGER, observer })
    const [offset] = offsets
    if (offset === undefined) throw new Error('the response has no log position')
    return offset
  }
}
