// Logs when a pinned database begins to refuse writes, and when that ends. Only the leader of its shard sees the refusals.
import { pinnedDatabases } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { databaseQuotaOf, type DatabaseQuotas } from './database-quotas.ts'
import type { EvictorDeps } from './evictor.ts'

/** A database at its quota admits and refuses writes in turns, so it counts as full until it has refused none for this long. */
const QUIET_MS = 10_000

interface FullDatabase {
  /** The growth of the last write that was refused, or 0 if a later write was admitted. */
  wantedBytes: number
  refusedAt: number
  timer: Timer
}

export class FullDatabases {
  readonly #deps: EvictorDeps
  readonly #quotas: DatabaseQuotas
  readonly #bySlot = new Map<number, FullDatabase>()

  constructor(deps: EvictorDeps, quotas: DatabaseQuotas) {
    this.#deps = deps
    this.#quotas = quotas
  }

  refused(slot: number, wantedBytes: number): void {
    const { host } = this.#deps
    // A write that is larger than the quota is refused by an empty database too.
    if (wantedBytes > databaseQuotaOf(host.map)) return
    const known = this.#bySlot.get(slot)
    this.#bySlot.set(slot, {
      wantedBytes,
      refusedAt: host.now(),
      timer: known?.timer ?? this.#checkLater(slot),
    })
    if (known !== undefined) return
    const database = numberOf(slot)
    const hint = `delete keys, raise the limit with quorate rebalance set --max-bytes, or for a cache run: quorate redis --eviction-policy ${database}=allkeys-lru`
    host.event({ code: 'database_full', database, bytesMax: databaseQuotaOf(host.map), hint })
  }

  admitted(slot: number): void {
    const full = this.#bySlot.get(slot)
    if (full !== undefined) full.wantedBytes = 0
  }

  stop(): void {
    for (const { timer } of this.#bySlot.values()) timer.cancel()
  }

  #checkLater(slot: number): Timer {
    const { host, replica } = this.#deps
    return host.timers.after(QUIET_MS, () => {
      const full = this.#bySlot.get(slot)
      if (full === undefined) return
      const hasRoom = databaseQuotaOf(host.map) === 0 || this.#quotas.fits(slot, full.wantedBytes)
      const isOver = hasRoom && host.now() - full.refusedAt >= QUIET_MS
      if (!isOver && replica.isLeader) return void (full.timer = this.#checkLater(slot))
      this.#bySlot.delete(slot)
      host.event({
        code: 'database_full_ended',
        database: numberOf(slot),
        reason: isOver ? 'room' : 'leadsNoMore',
      })
    })
  }
}

/** Operators know a database by its number at the plain Redis port. */
const numberOf = (slot: number): number => pinnedDatabases.findIndex((one) => one.slot === slot)
