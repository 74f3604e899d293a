// Divides a node's entry memory among its shards as they are added and removed.
import type { GroupId } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { HostedReplica } from './host-replica.ts'

/** Other work runs between two shards that let go of entries. */
const PAUSE_MS = 1

export class MemoryQuotas {
  readonly #host: Pick<ReplicaHost, 'memory' | 'timers'>
  readonly #hosted: ReadonlyMap<GroupId, HostedReplica>
  #timer: Timer | null = null

  constructor(host: Pick<ReplicaHost, 'memory' | 'timers'>, hosted: ReadonlyMap<GroupId, HostedReplica>) {
    this.#host = host
    this.#hosted = hosted
  }

  /** Called when other shards are hosted than before. */
  changed(): void {
    let shards = 0
    for (const { shard } of this.#hosted.values()) if (shard !== null) shards += 1
    if (this.#host.memory.divideAmong(shards)) this.#shrinkCaches()
  }

  close(): void {
    this.#timer?.cancel()
  }

  /** Makes one shard let go of entries for a millisecond, then goes on in a later turn. */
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
