// Does the background work on the entries that a node's shards keep in memory: divides the memory, trims the caches and loads them
// (docs/internals/memory.md). Each step is bounded, and only one shard loads at a time.
import type { GroupId } from '@quorate/protocol'
import { asError, type ProcessMemory, type Timer } from '@quorate/runtime'
import { BadStateError, type ShardState } from '@quorate/state-machine'
import type { MachineMemory } from '../../replication/group/cache-quotas.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Shard } from '../../shard/shard.ts'
import type { HostedReplica } from './host-replica.ts'

/** The pause between two steps of trimming, which lets other work run. */
const PAUSE_MS = 1
/** The interval at which the quotas follow the sizes of the shards and the machine's available memory. */
const DIVIDE_MS = 500
/** A garbage collection is forced when the caches have shrunk by 16 MiB and by this fraction, which churn alone does not reach. */
const FREED_BYTES_MIN = 16_777_216
const FREED_FRACTION = 1 / 8

type Host = Pick<ReplicaHost, 'memory' | 'timers' | 'store' | 'now'>

export class CacheMaintainer {
  readonly #host: Host
  readonly #hosted: ReadonlyMap<GroupId, HostedReplica>
  readonly #processMemory: ProcessMemory | null
  #shards: readonly Shard[] = []
  /** The states of `#shards` at the last division. */
  #states: readonly ShardState[] = []
  #dividedAt = 0
  /** The largest size of all caches since the last forced garbage collection. */
  #peakBytes = 0
  #timer: Timer | null = null
  #isLoading = false
  #isClosed = false

  constructor(host: Host, hosted: ReadonlyMap<GroupId, HostedReplica>, processMemory: ProcessMemory | null) {
    this.#host = host
    this.#hosted = hosted
    this.#processMemory = processMemory
  }

  tick(): void {
    const isReplaced = this.#shards.some(({ state }, at) => state !== this.#states[at])
    if (isReplaced || this.#host.now() - this.#dividedAt >= DIVIDE_MS) this.divide()
    if (this.#timer === null) this.#trim()
    if (!this.#isLoading) this.#load()
  }

  /** Called regularly, and when the set of hosted shards has changed. */
  divide(): void {
    this.#dividedAt = this.#host.now()
    this.#shards = [...this.#hosted.values()].flatMap(({ shard, replica }) =>
      shard !== null && replica.condition === 'live' ? shard : [],
    )
    const states = new Set(this.#shards.map(({ state }) => state))
    // A state is discarded when its replica installs a snapshot, or is removed, stopped or quarantined.
    for (const state of this.#states) if (!states.has(state)) state.cache.clear()
    this.#states = [...states]
    const demands = this.#states.map(({ group, stats, cache }) => ({
      group,
      entryBytes: stats.bytes + stats.unservedBytes,
      cachedBytes: cache.bytes,
    }))
    this.#host.memory.quotas.divide(demands, this.#readMachine)
    this.#collectIfShrunk(demands.reduce((sum, { cachedBytes }) => sum + cachedBytes, 0))
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  readonly #readMachine = (): MachineMemory | null => {
    const memory = this.#processMemory
    if (memory?.availableBytes === undefined) return null
    return { machineBytes: memory.machineBytes, availableBytes: memory.availableBytes() }
  }

  /** The system gets memory back only after a garbage collection, and V8 starts none while the node allocates little. */
  #collectIfShrunk(cachedBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, cachedBytes)
    if (this.#peakBytes - cachedBytes < Math.max(FREED_BYTES_MIN, this.#peakBytes * FREED_FRACTION)) return
    this.#peakBytes = cachedBytes
    this.#processMemory?.collect(true)
  }

  #trim(): void {
    this.#timer = null
    const shard = this.#next(({ cache }) => cache.needsTrim)
    if (shard === undefined) return
    this.#guarded(shard, () => shard.state.cache.trim())
    this.#timer = this.#host.timers.after(PAUSE_MS, () => this.#trim())
  }

  #load(): void {
    const shard = this.#next(({ cache }) => cache.needsLoad)
    this.#isLoading = shard !== undefined
    if (shard === undefined) return
    this.#loadPage(shard)
      .catch((error: unknown) => {
        if (this.#isClosed) return
        // As for the scrubber, an invalid or missing row is damage, which another copy must replace.
        if (error instanceof BadStateError) shard.replica.quarantine(error.message)
        else shard.replica.failed(asError(error))
      })
      .finally(() => this.#host.timers.endOfTurn(() => this.#load()))
  }

  async #loadPage(shard: Shard): Promise<void> {
    const { replica, state } = shard
    // The loader finds the newest entries only for a shard that knows that it has a limit.
    shard.limitChanged()
    const { walk, complete } = state.cache.beginLoad()
    const walked =
      walk === null
        ? { rows: [], isWhole: true }
        : await this.#host.store.walk(replica.group, replica.generation, walk)
    // If the replica stopped or a snapshot replaced the state during the read, the rows are outdated.
    if (this.#isClosed || replica.condition !== 'live' || replica.state !== state) return
    complete(walked)
    shard.locks.loaded()
  }

  #next(isDue: (state: ShardState) => boolean): Shard | undefined {
    if (this.#isClosed) return undefined
    return this.#shards.find(
      ({ replica, state }) => replica.condition === 'live' && !replica.installing && isDue(state),
    )
  }

  #guarded({ replica }: Shard, work: () => void): void {
    try {
      work()
    } catch (error) {
      replica.failed(asError(error))
    }
  }
}
