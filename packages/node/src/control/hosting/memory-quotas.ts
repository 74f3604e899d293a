// Divides the node's entry cache memory among its shards, and redivides it when a shard is added or removed.
import type { GroupId } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { HostedReplica } from './host-replica.ts'

/** The pause between two steps of cache shrinking, which lets other work run. */
const PAUSE_MS = 1

export class MemoryQuotas {
  readonly #host: Pick<ReplicaHost, 'memory' | 'timers'>
  readonly #hosted: ReadonlyMap<GroupId, HostedReplica>
  #timer: Timer | null = null

  constructor(host: Pick<ReplicaHost, 'memory' | 'timers'>, hosted: ReadonlyMap<GroupId, HostedReplica>) {
    this.#host = host
    this.#hosted = hosted
  }

  /** Called when the set of hosted shards has changed. */
  changed(): void {
    let shards = 0
    for (const { shard } of this.#hosted.values()) if (shard !== null) shards += 1
    if (this.#host.memory.divideAmong(shards)) this.#shrinkCaches()
  }

  close(): void {
    this.#timer?.cancel()
  }

  /** Shrinks one shard's cache for about 1 ms, then continues in a later event loop turn. */
  #shrinkCaches(): void {
    this.#timer?.cancel()
    this.#timer = null
    for (const { shard } of this.#hosted.values()) {
      if (shard?.state.shrinkCache() !== true) continue
      this.#timer = this.#host.timers.after(PAUSE_MS, () => this.#shrinkCaches())
      return
    }
  }
}
