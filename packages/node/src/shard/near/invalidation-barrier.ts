// The gate of a shard's leader, for one term. It keeps rule 28: an answer leaves only when no near cache has anything that contradicts it
// (docs/internals/near-cache.md).
import {
  type Answer,
  answerBytesMax,
  decodeSection,
  limits,
  type NearGrant,
  type SectionHeader,
  slotOf,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { Removal, ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ReadRequest, Requester } from '../../base/requests.ts'
import { type HeldAnswer, HeldAnswers, ofOtherClients } from './held-answers.ts'
import type { Holder } from './holder.ts'
import { TrackingFlag } from './tracking-flag.ts'
import type { NearClient } from './near-client.ts'
import type { NearClients } from './near-clients.ts'
import { Invalidation, InvalidationTimer } from './invalidation.ts'
import type { RecentChanges } from './recent-changes.ts'
import { ALL_SLOTS, TrackingTable } from './tracking-table.ts'

/** 128 MiB for the tables of all shards, of which one node may lead all. A shard gets its even share, and at least 1 MiB. */
const TABLES_BYTES = 134_217_728
const TABLE_BYTES_MIN = 1_048_576
/** 32 MiB: answers to reads that may wait at one gate. Beyond, reads that would wait are refused as OVERLOADED. */
const HELD_READ_BYTES = 33_554_432
/** A holder ends when it has not been renewed for so long. The mark is cleared when, besides, nobody has asked to remember for so long. */
const IDLE_MS = 10_000
const CLEANUP_MS = 1_000
/** How long a hand-over waits for recalls. The other half of the 400 ms that a stopping node has is for the election. */
const TRANSFER_INVALIDATION_TIMEOUT_MS = 200

export interface BarrierDeps {
  readonly host: Pick<ReplicaHost, 'timers' | 'turn' | 'map' | 'now'>
  readonly replica: Replica<ShardState>
  readonly clients: NearClients
  readonly recent: RecentChanges
}

/** The client that asks, if it has a near cache. */
export interface NearCaller {
  readonly client: NearClient
  /** The read asks to remember its answers, and all nodes know near caches. */
  readonly wantsTracking: boolean
}

export class InvalidationBarrier {
  readonly term: number
  readonly #deps: BarrierDeps
  readonly #electedAt: number
  readonly #trackingFlag: TrackingFlag
  readonly #keys = new TrackingTable()
  readonly #timer: InvalidationTimer
  readonly #held: HeldAnswers
  /** The holders of this term that are not gone yet, and those that have gone since the last tidying. */
  readonly #holders = new Set<Holder>()
  /** Stands for the holders of earlier leaders; empty if the shard had no mark, and once their time is over. */
  #inherited: readonly Invalidation[] = []
  /** Hand-overs and moves of slots that are under way. Nothing is granted meanwhile. */
  #grantSuspensions = 0
  #heldReadBytes = 0
  /** When a read last asked to remember, monotonic ms. */
  #lastRequestedAt: number
  #cleanupTimer: Timer | null = null
  #hasEnded = false

  constructor(deps: BarrierDeps) {
    const { host, replica, clients } = deps
    this.#deps = deps
    this.term = replica.raft.currentTerm
    this.#electedAt = host.now()
    this.#lastRequestedAt = this.#electedAt
    this.#trackingFlag = new TrackingFlag(replica)
    this.#timer = new InvalidationTimer(host)
    this.#held = new HeldAnswers(clients.now, clients.waits)
  }

  /** Called after each log entry, with the entries that expiry and eviction have removed in it. */
  applied(removals: readonly Removal[]): void {
    this.#loadTrackingFlag()
    if (!this.#keys.isEmpty) for (const { key } of removals) this.#keys.invalidate(key)
  }

  isTracked(key: Uint8Array): boolean {
    return !this.#keys.isEmpty && this.#keys.isTracked(key)
  }

  /** Ends the term. Clients stop trusting their keys by themselves, as nobody renews them; the recalls only let them know sooner. */
  end(): void {
    this.#hasEnded = true
    this.#cleanupTimer?.cancel()
    this.#timer.stop()
    this.#held.abandonAll()
    for (const holder of this.#holders) {
      holder.end()
      this.#deps.clients.forget(holder)
    }
  }

  /** Learns the mark as soon as an entry of this term is applied: that is before the first answer of the term is made. */
  #loadTrackingFlag(): void {
    const { state } = this.#deps.replica
    if (this.#trackingFlag.phase !== 'unknown' || state.appliedTerm !== this.term) return
    this.#trackingFlag.initialize(state.isTracked)
    if (!state.isTracked) return
    // Earlier leaders confirmed their last grants and renewals before this election.
    const inherited = new Invalidation(null, this.#electedAt + limits.nearWaitMs)
    this.#inherited = [inherited]
    inherited.whenEnded(() => (this.#inherited = []))
    this.#timer.watch(inherited)
    this.#scheduleCleanup()
  }

  // Writes.

  /** Returns the requester with which the section is proposed. Its answers wait for the recalls of all keys that its commands name. */
  write(
    bytes: Uint8Array,
    header: SectionHeader,
    requester: Requester,
    client: NearClient | null,
  ): Requester {
    // The section will be in the log ahead of the entry that sets the mark, and so it is applied before the first grant.
    if (this.#trackingFlag.phase === 'clear' || (header.kind !== 'commands' && header.kind !== 'lock'))
      return requester
    const commands = keysByCommand(bytes)
    const written = this.#keys.writeBegins(commands.flat())
    return {
      answers: (answers) => {
        this.#keys.writeEnded(written)
        this.#loadTrackingFlag()
        this.#held.hold(ofOtherClients([...this.#invalidateKeysOf(commands), ...this.#inherited], client), {
          release: () => requester.answers(answers),
          abandon: () => requester.open('LEADERSHIP_LOST'),
        })
      },
      refused: (code) => (this.#keys.writeEnded(written), requester.refused(code)),
      open: (code) => (this.#keys.writeEnded(written), requester.open(code)),
    }
  }

  /** Holds news of the log entry that was just applied, until no near cache has an old value of the keys that its commands have changed. */
  pass(commands: readonly (readonly Uint8Array[])[], notification: HeldAnswer): void {
    this.#held.hold([...this.#invalidateKeysOf(commands), ...this.#inherited], notification)
  }

  /**
   * Recalls the keys of commands that were just applied, and returns the recalls that their answers wait for. Whether a command has changed its
   * key does not matter: a lost condition, or the stored answer to a retry, shows the change of another command.
   */
  #invalidateKeysOf(commands: readonly (readonly Uint8Array[])[]): Invalidation[] {
    if (this.#keys.isEmpty) return []
    return commands.flatMap((keys) => {
      for (const key of keys) this.#keys.invalidate(key)
      return this.#awaitedFor(keys)
    })
  }

  /** Returns the recalls that an operation on these keys waits for. Keys of one slot are seen at one moment, so their slot is tied. */
  #awaitedFor(keys: readonly Uint8Array[]): Invalidation[] {
    const { clock } = this.#deps.replica.state
    const awaited = keys.map((key) => this.#keys.awaitedFor(key, clock))
    if (keys.length > 1 && awaited.some(({ length }) => length > 0)) {
      const slots = keys.map((key) => slotOf(key))
      for (const [at, invalidations] of awaited.entries()) {
        const slot = slots[at] ?? ALL_SLOTS
        if (invalidations.length > 0 && slots.indexOf(slot) !== slots.lastIndexOf(slot))
          this.#keys.blockSlot(slot, invalidations)
      }
    }
    return awaited.flat()
  }

  // Reads.

  /** Returns the read that the shard carries out in the place of this one. */
  read(read: ReadRequest, caller: NearCaller | null): ReadRequest {
    const { keys, scan, refused } = read
    if (caller === null)
      return { keys, scan, refused, answers: (answers) => this.#evaluated(read, answers, null) }
    const { client } = caller
    const { resetCount } = client
    // The read was allowed by the rights that the client has now. It may lose them while the read waits for a round or for rows.
    const current = (): NearCaller =>
      client.resetCount === resetCount ? caller : { client, wantsTracking: false }
    return { keys, scan, refused, answers: (answers) => this.#evaluated(read, answers, current()) }
  }

  /** Called at the moment that the answers show: no log entry is applied between the evaluation and this call. */
  #evaluated(read: ReadRequest, answers: readonly Answer[], caller: NearCaller | null): void {
    // The read has waited for rows meanwhile, and may show changes of a later leader, whose holders nobody here knows.
    if (this.#hasEnded)
      return this.#deps.replica.state.isTracked ? read.refused('NOT_LEADER') : read.answers(answers)
    if (this.#trackingFlag.phase === 'clear' && caller === null) return read.answers(answers)
    const inherited = this.#inherited.length > 0 && answers.some(this.#isRecent) ? this.#inherited : []
    const awaited = this.#awaitedForRead(read)
    // A page ties its slots, and a slot that is leaving would not take the tie to its next shard.
    if (read.scan !== undefined && awaited.length > 0 && this.#grantSuspensions > 0)
      return read.refused('not_ready')
    const invalidations = ofOtherClients([...awaited, ...inherited], caller?.client ?? null)
    if (invalidations.length > 0) return this.#holdRead(read, answers, invalidations)
    if (caller?.wantsTracking !== true) return read.answers(answers)
    read.answers(answers, undefined, this.#grant(read.keys, answers, caller.client))
    // Only now, so that the recall of a key that was just granted travels after its grant.
    this.#keys.trim(this.#tableBytesMax)
  }

  /** Whether a holder of an earlier leader may contradict this answer. The reason for a miss has left no version, so each miss counts. */
  readonly #isRecent = (answer: Answer): boolean => {
    if (answer.type === 'refused') return false
    const { host, recent } = this.#deps
    return answer.result.type !== 'entry' || answer.result.version > recent.settledVersion(host.now())
  }

  #awaitedForRead({ keys, scan }: ReadRequest): Invalidation[] {
    if (this.#keys.isEmpty) return []
    if (scan === undefined) return this.#awaitedFor(keys)
    const invalidations = this.#keys.awaitedForScan(scan, this.#deps.replica.state.clock)
    // A page shows many slots at one moment. A write that comes after the page must not be answered before it.
    this.#keys.blockSlot(ALL_SLOTS, invalidations)
    return invalidations
  }

  #holdRead(read: ReadRequest, answers: readonly Answer[], invalidations: readonly Invalidation[]): void {
    const bytes = answers.reduce((sum, answer) => sum + answerBytesMax(answer), 0)
    if (this.#heldReadBytes + bytes > HELD_READ_BYTES) return read.refused('near_invalidation')
    this.#heldReadBytes += bytes
    this.#held.hold(invalidations, {
      // Nothing is granted: the keys may have changed meanwhile.
      release: () => {
        this.#heldReadBytes -= bytes
        read.answers(answers)
      },
      abandon: () => read.refused('NOT_LEADER'),
    })
  }

  /**
   * Lets the client remember the answers that it may. A grant needs no proof of its own: the read was linearizable, so this node led after the
   * client had sent it, and has applied all that was committed then. The client counts its time from that sending.
   */
  #grant(keys: readonly Uint8Array[], answers: readonly Answer[], client: NearClient): NearGrant | undefined {
    const { host, replica, clients } = this.#deps
    this.#lastRequestedAt = host.now()
    if (this.#grantSuspensions > 0 || !client.acceptsGrants) return undefined
    if (this.#trackingFlag.phase === 'clear') this.#setTrackingFlag()
    if (this.#trackingFlag.phase !== 'set') return undefined
    const holder = client.holderAt(replica.group, this.#timer)
    this.#holders.add(holder)
    holder.renew(host.now())
    const granted = keys.map((key, at) => {
      const answer = answers[at]
      if (answer?.type !== 'applied') return false
      return this.#keys.grant(key, holder, answer.result.type === 'entry' ? answer.result.expiresAt : 0)
    })
    clients.counts.grants += granted.filter(Boolean).length
    return { holder: holder.id, keys: granted }
  }

  get #tableBytesMax(): number {
    return Math.max(TABLE_BYTES_MIN, TABLES_BYTES / (this.#deps.host.map.map?.groups.length ?? 1))
  }

  // Watches.

  /** Calls `release` when no near cache contradicts any change that is applied by now; never, if the term ends first. */
  passAll(release: () => void): void {
    if (this.#hasEnded) return
    const invalidations = this.#keys.isEmpty
      ? this.#inherited
      : [...this.#keys.awaitedForAll(), ...this.#inherited]
    this.#held.hold(invalidations, { release, abandon: () => {} })
  }

  // Slots and the lead go elsewhere.

  /**
   * Calls `propose` when no near cache has a key of these slots any more: the shard that gets them could not recall one. Nothing is granted
   * until the proposal has ended. The slots are served while the recalls are open.
   */
  drainSlots(slots: readonly number[], requester: Requester, propose: (requester: Requester) => void): void {
    if (this.#trackingFlag.phase === 'unknown') return requester.refused('NOT_LEADER')
    if (this.#trackingFlag.phase === 'clear') return propose(requester)
    this.#grantSuspensions += 1
    const reopen = (): void => void (this.#grantSuspensions -= 1)
    this.#held.hold([...this.#keys.invalidateSlots(slots), ...this.#inherited], {
      release: () =>
        propose({
          answers: (answers) => (reopen(), requester.answers(answers)),
          refused: (code) => (reopen(), requester.refused(code)),
          open: (code) => (reopen(), requester.open(code)),
        }),
      abandon: () => requester.refused('NOT_LEADER'),
    })
  }

  /**
   * Recalls everything and clears the mark, so that the next leader need not wait; then calls `transfer`. If a holder is silent, the mark
   * stays, and `transfer` is called all the same. It is not called if the term ends first.
   */
  prepareTransfer(transfer: () => void): void {
    if (this.#trackingFlag.phase !== 'set' || this.#inherited.length > 0) return transfer()
    this.#grantSuspensions += 1
    let isOver = false
    const finish = (isInvalidated: boolean): void => {
      if (isOver) return
      isOver = true
      timeout.cancel()
      if (this.#hasEnded) return
      if (isInvalidated && this.#trackingFlag.phase === 'set') {
        // The entry need not be committed: the next leader gets the whole log before it campaigns, and commits it.
        this.#trackingFlag.change('clear')
        this.#deps.replica.proposeQueued()
      }
      transfer()
      this.#grantSuspensions -= 1
    }
    const timeout = this.#deps.host.timers.after(TRANSFER_INVALIDATION_TIMEOUT_MS, () => finish(false))
    const invalidations = [...this.#holders].map((holder) => holder.end())
    this.#held.hold(invalidations, { release: () => finish(true), abandon: () => finish(false) })
  }

  // The mark.

  #setTrackingFlag(): void {
    const { host, replica } = this.#deps
    this.#trackingFlag.change('set')
    host.turn.at('propose', replica.proposeQueued)
    this.#scheduleCleanup()
  }

  #scheduleCleanup(): void {
    this.#cleanupTimer ??= this.#deps.host.timers.after(CLEANUP_MS, () => {
      this.#cleanupTimer = null
      this.#cleanUp()
      if (this.#trackingFlag.phase !== 'clear') this.#scheduleCleanup()
    })
  }

  /** Ends idle holders, frees what gone ones have left in the table, and clears the mark when nobody needs it. */
  #cleanUp(): void {
    const { host, replica } = this.#deps
    const idleSince = host.now() - IDLE_MS
    const before = this.#holders.size
    for (const holder of this.#holders) {
      if (holder.trustedUntil < idleSince) holder.end()
      if (holder.isGone) this.#holders.delete(holder)
    }
    if (this.#holders.size < before) this.#keys.dropGone()
    if (this.#holders.size > 0 || this.#inherited.length > 0 || this.#lastRequestedAt >= idleSince) return
    if (this.#trackingFlag.phase !== 'set') return
    this.#trackingFlag.change('clear')
    host.turn.at('propose', replica.proposeQueued)
  }
}

/** Returns the keys that each command of a validated section names. They are views of `bytes`. */
function keysByCommand(bytes: Uint8Array): (readonly Uint8Array[])[] {
  const { section } = decodeSection(bytes)
  if (section.kind === 'lock') return [[section.key]]
  if (section.kind !== 'commands') return []
  return section.commands.map((command) =>
    command.op === 'transact' ? command.changes.map(({ key }) => key) : [command.key],
  )
}
