// The invalidation barrier of a shard's leader, for one term. It enforces rule 28: an answer is sent only when no near cache holds anything
// that contradicts it (docs/internals/near-cache.md).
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

/**
 * The tracking tables of all shards get 128 MiB in total, because one node may lead them all. Each gets an equal quota of at least 1 MiB.
 */
const TABLES_BYTES = 134_217_728
const TABLE_BYTES_MIN = 1_048_576
/** Up to 32 MiB of read results may wait at one barrier. Further reads that would have to wait are refused as OVERLOADED. */
const HELD_READ_BYTES = 33_554_432
/**
 * A holder ends after this long without a renewal. The tracking flag is cleared when no read has requested tracking for this long either.
 */
const IDLE_MS = 10_000
const CLEANUP_MS = 1_000
/** How long a leadership transfer waits for invalidations. A stopping node has 400 ms, and needs the other half for the election. */
const TRANSFER_INVALIDATION_TIMEOUT_MS = 200

export interface BarrierDeps {
  readonly host: Pick<ReplicaHost, 'timers' | 'turn' | 'map' | 'now'>
  readonly replica: Replica<ShardState>
  readonly clients: NearClients
  readonly recent: RecentChanges
}

/** The requesting client, if it has a near cache. */
export interface NearCaller {
  readonly client: NearClient
  /** True if the read requests tracking and all nodes support near caches. */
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
  /** The holders of this term. Ended holders stay until the next cleanup. */
  readonly #holders = new Set<Holder>()
  /** Represents the holders of earlier leaders. Empty if the tracking flag was clear, and once their grants have expired. */
  #inherited: readonly Invalidation[] = []
  /** The number of leadership transfers and slot moves in progress. Nothing is granted while there are any. */
  #grantSuspensions = 0
  #heldReadBytes = 0
  /** When a read last requested tracking, in monotonic ms. */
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

  /** Ends the term. The clients' grants would expire anyway without renewals; the invalidations only notify them sooner. */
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

  /** Reads the tracking flag as soon as an entry of this term is applied, which is before the term's first answer. */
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

  /**
   * Returns the requester with which the section is proposed. Its answers wait for the invalidations of all keys that its commands name.
   */
  write(
    bytes: Uint8Array,
    header: SectionHeader,
    requester: Requester,
    client: NearClient | null,
  ): Requester {
    // The section will be in the log ahead of the entry that sets the tracking flag, and so it is applied before the first grant.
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

  /** Holds the notification for the log entry just applied, until no near cache has an old value of the keys that it changed. */
  pass(commands: readonly (readonly Uint8Array[])[], notification: HeldAnswer): void {
    this.#held.hold([...this.#invalidateKeysOf(commands), ...this.#inherited], notification)
  }

  /**
   * Invalidates the keys of the commands just applied, and returns the invalidations that their answers wait for. This includes unchanged
   * keys, because a failed condition or the stored answer to a retry can reveal another command's change.
   */
  #invalidateKeysOf(commands: readonly (readonly Uint8Array[])[]): Invalidation[] {
    if (this.#keys.isEmpty) return []
    return commands.flatMap((keys) => {
      for (const key of keys) this.#keys.invalidate(key)
      return this.#awaitedFor(keys)
    })
  }

  /**
   * Returns the invalidations that an operation on these keys waits for. Keys of one slot are observed atomically, so their slot is blocked
   * too.
   */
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

  /** Wraps a read so that its answers pass the barrier. */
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

  /** Called synchronously after the read is evaluated, so no log entry is applied in between. */
  #evaluated(read: ReadRequest, answers: readonly Answer[], caller: NearCaller | null): void {
    // The term ended while the read waited for rows. It may show changes of a later leader, whose holders this node does not know.
    if (this.#hasEnded)
      return this.#deps.replica.state.isTracked ? read.refused('NOT_LEADER') : read.answers(answers)
    if (this.#trackingFlag.phase === 'clear' && caller === null) return read.answers(answers)
    const inherited = this.#inherited.length > 0 && answers.some(this.#isRecent) ? this.#inherited : []
    const awaited = this.#awaitedForRead(read)
    // A scan page must block its slots, but the block would not follow a moving slot to its next shard.
    if (read.scan !== undefined && awaited.length > 0 && this.#grantSuspensions > 0)
      return read.refused('not_ready')
    const invalidations = ofOtherClients([...awaited, ...inherited], caller?.client ?? null)
    if (invalidations.length > 0) return this.#holdRead(read, answers, invalidations)
    if (caller?.wantsTracking !== true) return read.answers(answers)
    read.answers(answers, undefined, this.#grant(read.keys, answers, caller.client))
    // Trim last, so that the invalidation of a key that was just granted is sent after its grant.
    this.#keys.trim(this.#tableBytesMax)
  }

  /** Whether a holder of an earlier leader may contradict this answer. A miss has no version, so every miss counts as recent. */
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
   * Grants the client the right to cache eligible answers. No extra confirmation is needed: the read was linearizable, so this node led
   * after the client sent it and has applied everything committed by then. The client measures the grant from sending the read.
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

  // Slot moves and leadership transfers.

  /**
   * Calls `propose` once no near cache holds a key of these slots, because their next shard could not invalidate it. Nothing is granted
   * until the proposal ends. The slots are still served meanwhile.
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
   * Invalidates everything and clears the tracking flag, so that the next leader need not wait; then calls `transfer`. If a holder does not
   * respond, the flag stays set and `transfer` is still called. It is not called if the term ends first.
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

  // The tracking flag.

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

  /** Ends idle holders, removes ended holders from the table, and clears the tracking flag when it is no longer needed. */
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
