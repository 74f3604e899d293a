// The locks that a shard's leader manages during one term (docs/internals/locks.md).
//
// A leader restarts a lock's timer in each term, and whenever the lock's slot arrives or thaws. The epoch in the section stops a decision
// that was made before the slot left: the holder may have renewed at another shard since.
//
// The section `lock` passes the invalidation barrier like any write, and so does every answer that shows a new holder. One `lease` read
// for each shard confirms all renewals of a frame.
//
// A renewal needs the leader's lease when it is evaluated, not when its answer leaves. The holder counts from the sending of its request,
// so a late answer only shortens its time.
import {
  lockValueBytes,
  encodeSection,
  type LockAcquisitionInfo,
  type LockRequest,
  type LockSection,
  type RelaxedRead,
  type SectionHeader,
  slotOf,
  validateSection,
} from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import { keyName, type LockChange, keyFromName, type ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { QueuedRead, Requester } from '../../base/requests.ts'
import type { LockCounts } from '../../status.ts'
import { type ArbiterTable, LockArbiter } from './lock-arbiter.ts'
import type { LockReply } from './waiter.ts'
import type { Rejection } from '../../base/overloads.ts'

/** Maximum number of locks held in one shard. */
const SHARD_LOCKS_MAX = 100_000
/** After an election or a slot move, waiters have this long to reconnect before a lock passes to a new holder. */
const GRACE_MS = 1_000
/**
 * A new leader starts the expiry timers of existing locks in batches of this size. If a client requests a lock before its batch is reached,
 * that lock's timer starts immediately.
 */
const ADOPT_BATCH_SIZE = 256
const ADOPT_MS = 20

const lease: RelaxedRead = { consistency: 'lease' }

/** The shard operations that the lock table needs. */
export interface LockedShard {
  readonly replica: Replica<ShardState>
  write(bytes: Uint8Array, header: SectionHeader, requester: Requester): void
  relaxedRead(read: QueuedRead, how: RelaxedRead): void
  /** Returns false if a lock whose key and value total `bytes` fits in neither the lock reserve nor the quota for pinned entries. */
  hasCapacityForLock(bytes: number): boolean
}

export interface LockTableDeps {
  readonly host: Pick<ReplicaHost, 'timers' | 'turn' | 'now'>
  readonly shard: LockedShard
  /** Names of the keys that are locks, as far as the replica knows. */
  readonly names: Set<string>
  readonly counts: LockCounts
}

export interface Renewal {
  readonly request: Extract<LockRequest, { type: 'renew' }>
  readonly reply: LockReply
}

export class LockTable implements ArbiterTable {
  readonly term: number
  readonly timers: Timers
  readonly counts: LockCounts
  readonly #deps: LockTableDeps
  /** Arbiters by key name. Invariant: this shard serves each key's slot, in the arbiter's epoch. */
  readonly #arbiters = new Map<string, LockArbiter>()
  readonly #due = new Set<LockArbiter>()
  /** Names of locks that may not have an arbiter yet. */
  #orphans: string[] = []
  #adopting: Timer | null = null
  /** Monotonic time in ms. */
  #graceUntil: number
  #lastPosition = 0
  #hasEnded = false

  /** `ledSince` is the monotonic time in ms at which the replica began to serve its current slots as leader. */
  constructor(deps: LockTableDeps, ledSince: number) {
    this.#deps = deps
    this.term = deps.shard.replica.raft.currentTerm
    this.timers = deps.host.timers
    this.counts = deps.counts
    this.#graceUntil = ledSince + GRACE_MS
    this.adopt(deps.names)
  }

  get stats(): { readonly held: number; readonly waiters: number } {
    const stats = { held: 0, waiters: 0 }
    for (const { isHeld, waiters } of this.#arbiters.values()) {
      stats.held += Number(isHeld)
      stats.waiters += waiters
    }
    return stats
  }

  // Client requests.

  handle(request: Exclude<LockRequest, { type: 'renew' }>, reply: LockReply): void {
    const arbiter = this.#arbiterOf(request.key, request.type === 'acquire' && request.place > 0)
    if (arbiter === null) reply.refuse('MOVED')
    else if (request.type === 'release') arbiter.release(request.id, reply)
    else arbiter.acquire({ ...request, place: request.place || this.#nextPosition() }, reply)
  }

  /**
   * Renews locks after confirming leadership with a single read of no keys. This node was therefore still leader after the holders sent
   * their renewals, so a later leader's expiry timers cannot start before the holders' own timers (rule 30).
   */
  renew(renewals: readonly Renewal[], ended: () => void): void {
    const refused = (code: Rejection): void => {
      ended()
      for (const { reply } of renewals) reply.refuse(code)
    }
    const answers = (): void => {
      if (this.#hasEnded) return refused('NOT_LEADER')
      ended()
      this.counts.renewals += renewals.length
      for (const { request, reply } of renewals) {
        const { key, token } = request
        const arbiter = this.#arbiterOf(key, false)
        if (arbiter === null) reply.refuse('MOVED')
        else if (arbiter.renew(token)) reply.answer({ type: 'held', token })
        else arbiter.renewAfterRead(token, reply)
      }
    }
    this.read({ keys: [], renewsLocks: true, answers, refused })
  }

  /**
   * Returns a queue position after all earlier positions. Positions derive from the leader's log clock, so they are also ordered across
   * leaders and shards.
   */
  #nextPosition(): number {
    const micros = Math.floor(this.#deps.shard.replica.leaderTime()) * 1_000
    this.#lastPosition = Math.min(Math.max(this.#lastPosition + 1, micros), Number.MAX_SAFE_INTEGER)
    return this.#lastPosition
  }

  /**
   * Returns null if this shard does not serve the key's slot. `hasWaited` is true if the requester had a queue position under an earlier
   * leader.
   */
  #arbiterOf(key: Uint8Array, hasWaited: boolean): LockArbiter | null {
    const name = keyName(key)
    const known = this.#arbiters.get(name)
    if (known !== undefined) return known
    const epoch = this.#epochOf(key)
    if (epoch === null) return null
    const isInherited = hasWaited || this.#deps.names.has(name)
    const arbiter = new LockArbiter(this, key, epoch, isInherited ? this.#graceUntil : 0)
    this.#arbiters.set(name, arbiter)
    return arbiter
  }

  #epochOf(key: Uint8Array): number | null {
    const { state, epoch } = this.#deps.shard.replica.state.slotOwner(slotOf(key))
    return state === 'owned' || state === 'leaving' ? epoch : null
  }

  // Updates from the apply loop.

  changed({ key, lock }: LockChange): void {
    const arbiter = lock === null ? this.#arbiters.get(keyName(key)) : this.#arbiterOf(key, false)
    arbiter?.changed(lock)
  }

  /** Called when slots move in or out. If a lock's slot returns, the lock gets a new arbiter, which restarts its ttl. */
  slotsChanged(): void {
    for (const arbiter of this.#arbiters.values()) {
      if (this.#epochOf(arbiter.key) === arbiter.epoch) continue
      this.#arbiters.delete(keyName(arbiter.key))
      arbiter.end('MOVED')
    }
    this.#graceUntil = this.now() + GRACE_MS
    this.#orphans = []
    this.adopt(this.#deps.names)
  }

  /** Creates arbiters for these locks, so that they expire even if no client requests them. */
  adopt(names: Iterable<string>): void {
    for (const name of names) if (!this.#arbiters.has(name)) this.#orphans.push(name)
    if (this.#orphans.length === 0) return
    this.#adopting ??= this.timers.after(ADOPT_MS, () => {
      this.#adopting = null
      for (const name of this.#orphans.splice(-ADOPT_BATCH_SIZE)) this.#arbiterOf(keyFromName(name), false)
      this.adopt([])
    })
  }

  end(code: Rejection): void {
    this.#hasEnded = true
    this.#adopting?.cancel()
    for (const arbiter of this.#arbiters.values()) arbiter.end(code)
    this.#arbiters.clear()
  }

  // Implementation of `ArbiterTable`.

  now(): number {
    return this.#deps.host.now()
  }

  read(read: QueuedRead): void {
    this.#deps.shard.relaxedRead(read, lease)
  }

  propose(section: Omit<LockSection, 'kind' | 'group'>, requester: Requester): void {
    const { shard } = this.#deps
    const bytes = encodeSection({ kind: 'lock', group: shard.replica.group, ...section })
    shard.write(bytes, validateSection(bytes, { origin: 'log' }), requester)
  }

  exceededLimit(key: Uint8Array, claim: LockAcquisitionInfo): ReturnType<ArbiterTable['exceededLimit']> {
    const { names, shard } = this.#deps
    if (names.size >= SHARD_LOCKS_MAX)
      return { reason: 'lock_limit', message: `the shard has reached its limit of ${SHARD_LOCKS_MAX} locks` }
    if (shard.hasCapacityForLock(key.length + lockValueBytes(claim))) return null
    const message = `locks and entries with evict: false have reached their limit (10% of the shard's share of maxBytes), and the shard's ${names.size} locks have used up the space reserved for locks`
    return { reason: 'protected_entries', message }
  }

  advanceSoon(arbiter: LockArbiter): void {
    this.#due.add(arbiter)
    this.#deps.host.turn.at('propose', this.#advance)
  }

  forget(arbiter: LockArbiter): void {
    const name = keyName(arbiter.key)
    this.#arbiters.delete(name)
    this.#deps.names.delete(name)
    arbiter.end('NOT_LEADER')
  }

  readonly #advance = (): void => {
    const due = [...this.#due]
    this.#due.clear()
    for (const arbiter of due) arbiter.advance()
  }
}
