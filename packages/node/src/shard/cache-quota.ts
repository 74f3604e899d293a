// The quota of a shard whose cache has the policy `noeviction` (docs/internals/eviction.md, "A cache that refuses").
import {
  type CommandBody,
  decodeSection,
  isFillLease,
  isPinnedDatabaseSlot,
  isTagStateKey,
  slotOf,
  type TransactionChange,
} from '@quorate/protocol'
import { byteLimitOf } from './byte-limit.ts'
import { REMOVAL_HEADROOM, statsWithoutDatabases } from './database-quotas.ts'
import type { ShardEvictionDeps } from './shard-eviction.ts'

/**
 * A slot move or a lower limit can leave a shard beyond its headroom. Removals may then exceed the shard's smallest size by this fraction
 * of the limit, or its queues would never drain. The fraction is small, because each new leader grants it again.
 */
const EXCESS_HEADROOM = 1 / 16

const NO_LOW_WATER = { term: 0, limit: 0, slots: 0, bytes: 0 }

/** `eviction` asks the client to try again, and `cache_full` is final. */
export type CacheRefusal = 'eviction' | 'cache_full'

export interface CacheQuotaDeps extends Pick<ShardEvictionDeps, 'host' | 'replica' | 'garbage'> {
  /** Returns the growth that is admitted and not yet applied. */
  readonly pendingBytes: () => number
}

export class CacheQuota {
  /** The part of the pending growth that is only an upper bound: a native write is charged its whole size, even for an overwrite. */
  estimatedBytes = 0
  readonly #deps: CacheQuotaDeps
  /** The smallest size that this leader has seen since the shard became full with this limit and these slots. */
  #lowWater = NO_LOW_WATER

  constructor(deps: CacheQuotaDeps) {
    this.#deps = deps
  }

  fits(growth: number): boolean {
    const fits = this.#bytes + this.#deps.pendingBytes() + growth <= this.#limit
    // The shard may now grow under another limit, and then get the earlier one back.
    if (fits) this.#lowWater = NO_LOW_WATER
    return fits
  }

  /** Returns null if the shard may grow by this much. */
  refusalOf(growth: number, usesHeadroom: boolean): CacheRefusal | null {
    const { replica, garbage, pendingBytes } = this.#deps
    if (this.fits(growth)) return null
    if (replica.state.isPartlyApplied || garbage().replyBytes('shard') === null) return 'eviction'
    const excess = this.#bytes + pendingBytes() + growth - (usesHeadroom ? this.#ceiling() : this.#limit)
    if (excess <= 0) return null
    return excess <= garbage().garbageBytes() + this.estimatedBytes ? 'eviction' : 'cache_full'
  }

  /** Like `refusalOf`, for a validated section whose growth is only an upper bound. */
  refusalOfSection(bytes: Uint8Array, growth: number): CacheRefusal | null {
    if (this.fits(growth)) return null
    const { section } = decodeSection(bytes)
    // Locks have a quota of their own, and the job that makes room may need one.
    if (section.kind !== 'commands') return null
    const additions = section.commands
      .flatMap((command): readonly Write[] => (command.op === 'transact' ? command.changes : [command]))
      .filter(mayGrowCache)
    return additions.length === 0 ? null : this.refusalOf(growth, additions.every(hasHeadroom))
  }

  #ceiling(): number {
    const { raft, state } = this.#deps.replica
    const now = { term: raft.currentTerm, limit: this.#limit, slots: state.stats.slots, bytes: this.#bytes }
    const { term, limit, slots, bytes } = this.#lowWater
    if (now.term !== term || now.limit !== limit || now.slots !== slots || now.bytes < bytes)
      this.#lowWater = now
    return Math.max(now.limit * REMOVAL_HEADROOM, this.#lowWater.bytes + now.limit * EXCESS_HEADROOM)
  }

  get #limit(): number {
    return byteLimitOf(this.#deps.host, this.#deps.replica.state)
  }

  get #bytes(): number {
    const { replica, garbage } = this.#deps
    return statsWithoutDatabases(replica.state).bytes - (garbage().replyBytes('shard') ?? 0)
  }
}

type Write = (CommandBody & { readonly key: Uint8Array }) | TransactionChange

/** A full cache must not refuse a `touch`, or sessions would expire while they are in use. A database has its own quota. */
const mayGrowCache = (write: Write): boolean =>
  (write.op === 'set' || write.op === 'incr' || write.op === 'limit') &&
  !(write.evict === false && isPinnedDatabaseSlot(slotOf(write.key))) &&
  !isInvalidation(write)

/** It writes one of two small entries of its scope. If it were refused, readers would go on getting the invalidated values. */
const isInvalidation = (write: Write): boolean =>
  write.op === 'set' &&
  write.value.type === 'integer' &&
  write.condition.type === 'always' &&
  isTagStateKey(write.key)

/** A fill lease soon expires, and keeps the callers of `getOrSet` from all loading at once. */
const hasHeadroom = (write: Write): boolean =>
  write.op === 'set' && write.value.type === 'bytes' && isFillLease(write.value.bytes)
