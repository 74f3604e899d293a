// Reads the shards' log clocks. They are used to convert expiry times to TTLs, because the local clock may be hours off.
import type { OperationEvent } from '@quorate/client'
import type { CallOptions } from '@quorate/inspection'
import { type GroupId, slotOf } from '@quorate/protocol'
import type { CliCache } from '../context.ts'

/** How long a clock reading stays valid. Its age is measured on the wall clock, because the monotonic clock stops while a laptop sleeps. */
const READING_MS_MAX = 10_000

export class ShardClocks {
  readonly #cache: Pick<CliCache, 'set' | 'shardMap'>
  /** `offset` is the log clock minus `performance.now()`. Response latency makes it an underestimate, so no entry expires early. */
  readonly #readings = new Map<GroupId, { readonly offset: number; readonly readAt: number }>()

  constructor(cache: Pick<CliCache, 'set' | 'shardMap'>) {
    this.#cache = cache
  }

  /** Resolves with the log clock of the key's shard, in ms. It can fail like a write to the key, but never modifies data. */
  async now(key: Uint8Array, call: CallOptions): Promise<number> {
    const group = this.#cache.shardMap().slots[slotOf(key)] ?? 0
    const known = this.#offsetOf(group)
    if (known !== undefined) return Math.floor(known + performance.now())
    const measured = await this.#measure(key, call)
    // Concurrent writes may have measured the clock too. Keep the largest offset, which comes from the fastest response and is the most
    // accurate.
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

  /** Reads the clock with a write whose condition never matches, because the token may lack read access. */
  async #measure(key: Uint8Array, call: CallOptions): Promise<number> {
    const offsets: number[] = []
    const observer = ({ position }: OperationEvent): void => {
      if (position !== null) offsets.push(position.t - performance.now())
    }
    await this.#cache.set(key, 0, { ...call, ifVersion: Number.MAX_SAFE_INTEGER, observer })
    const [offset] = offsets
    if (offset === undefined) throw new Error('the response has no log position')
    return offset
  }
}
