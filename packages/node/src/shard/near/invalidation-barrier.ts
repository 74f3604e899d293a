// The invalidation barrier of a shard's leader, for one term. It enforces rule 28: an answer is sent only when no near cache holds a value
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
import { ANY_SLOT, NearTrackingTable } from './tracking-table.ts'

/**
 * Memory for the tracking tables of all shards together (128 MiB), since one node may lead them all. It is divided evenly, with at least 1
 * MiB per shard.
 */
const TABLES_BYTES = 134_217_728
const TABLE_BYTES_MIN = 1_048_576
/** Limit on the read answers held at one barrier (32 MiB). Beyond it, reads that would have to wait are refused as OVERLOADED. */
const HELD_READ_BYTES = 33_554_432
/**
 * The idle timeout for near caches. A holder ends if it is not renewed for this long. The tracking flag is cleared when no holders remain
 * and no read has requested tracking for this long.
 */
const IDLE_MS = 10_000
const CLEANUP_MS = 1_000
/**
 * How long a leadership transfer waits for invalidations. This is half of the 400 ms that a stopping node has for the transfer, which
 * leaves the rest for the election.
 */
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
  /** True if the client wants to cache the read's answers, and all nodes support near caches. */
  readonly wantsTracking: boolean
}

export class InvalidationBarrier {
  readonly term: number
  readonly #deps: BarrierDeps
  readonly #electedAt: number
  readonly #trackingFlag: TrackingFlag
  readonly #keys = new NearTrackingTable()
  readonly #timer: InvalidationTimer
  readonly #held: HeldAnswers
  /** The holders of this term. Finished holders remain in the set until the next cleanup. */
  readonly #holders = new Set<Holder>()
  /**
   * A placeholder invalidation that stays open until the keys cached under earlier leaders have expired. The list is empty after that, or
   * if the tracking flag was not set.
   */
  #inherited: readonly Invalidation[] = []
  /** Number of leadership transfers and slot moves in progress. No keys are granted while it is above zero. */
  #grantSuspensions = 0
  #heldReadBytes = 0
  /** Monotonic time in ms at which a read last requested tracking. */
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

  /** Called after each log entry is applied, with the entries that it expired or evicted. */
  applied(removals: readonly Removal[]): void {
    this.#loadTrackingFlag()
    if (!this.#keys.isEmpty) for (const { key } of removals) this.#keys.invalidate(key)
  }

  isTracked(key: Uint8Array): boolean {
    return !this.#keys.isEmpty && this.#keys.isTracked(key)
  }

  /**
   * Ends the term and invalidates the cached keys. They would expire anyway without renewals, so the invalidations only inform clients
   * sooner.
   */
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

  /** Loads the tracking flag as soon as an entry of this term is applied, which happens before the term's first answer. */
  #loadTrackingFlag(): void {
    const { state } = this.#deps.replica
    if (this.#trackingFlag.phase !== 'unknown' || state.appliedTerm !== this.term) return
    this.#trackingFlag.initialize(state.isTracked)
    if (!state.isTracked) return
    // Earlier leaders confirmed their last grants and renewals before this node was elected, so those all expire within `nearWaitMs` after
    // the election.
    const inherited = new Invalidation(null, this.#electedAt + limits.nearWaitMs)
    this.#inherited = [inherited]
    inherited.whenEnded(() => (this.#inherited = []))
    this.#timer.watch(inherited)
    this.#scheduleCleanup()
  }

  // Writes.

  /** Wraps the requester of a write, so that the answers wait for the invalidation of every key that its commands touch. */
  write(
    bytes: Uint8Array,
    header: SectionHeader,
    requester: Requester,
    client: NearClient | null,
  ): Requester {
    // If the tracking flag is clear, this write precedes any log entry that sets the flag, so it is applied before the first grant.
    if (this.#trackingFlag.phase === 'clear' || (header.kind !== 'commands' && header.kind !== 'lock'))
      return requester
    return this.#writeTo(keysByCommand(bytes), requester, client)
  }

  /**
   * Like `write`, but for a program or bundle whose effects become the next log entry. `keys` lists what each program read or wrote, or is
   * null if none ran. It may then be a retry that gets a stored answer. That answer must not overtake the original, so it
   * waits for all invalidations. Near caches lose the whole slot of a database that is flushed.
   */
  program(
    keys: readonly (readonly Uint8Array[])[] | null,
    requester: Requester,
    flushedSlot?: number,
  ): Requester {
    if (this.#trackingFlag.phase === 'clear') return requester
    if (keys !== null) return this.#writeTo(keys, requester, null, flushedSlot)
    return {
      answers: (answers) =>
        this.passAll(
          () => requester.answers(answers),
          () => requester.open('LEADERSHIP_LOST'),
        ),
      refused: (code) => requester.refused(code),
      open: (code) => requester.open(code),
    }
  }

  /** Like `program`, but for a large one. Near caches lose the whole slot, because listing its keys would delay heartbeats. */
  changeOfSlot(slot: number, requester: Requester): Requester {
    return this.#blockingSlot(slot, requester, () => this.#keys.invalidateSlots([slot]))
  }

  /** Like `changeOfSlot`, but for a large program without effects. It may have seen any key of the slot, or its expiry, at one moment. */
  readOfSlot(slot: number, requester: Requester): Requester {
    return this.#blockingSlot(slot, requester, () =>
      this.#keys.awaitedForSlot(slot, this.#deps.replica.state.clock),
    )
  }

  #blockingSlot(slot: number, requester: Requester, awaited: () => readonly Invalidation[]): Requester {
    const waiting = this.program(null, requester)
    return {
      answers: (answers) => {
        this.#keys.blockSlot(slot, awaited())
        waiting.answers(answers)
      },
      refused: (code) => waiting.refused(code),
      open: (code) => waiting.open(code),
    }
  }

  #writeTo(
    commands: readonly (readonly Uint8Array[])[],
    requester: Requester,
    client: NearClient | null,
    flushedSlot?: number,
  ): Requester {
    const written = this.#keys.writeBegins(commands.flat())
    return {
      answers: (answers) => {
        this.#keys.writeEnded(written)
        this.#loadTrackingFlag()
        const awaited = [...this.#invalidateKeysOf(commands), ...this.#inherited]
        const all = flushedSlot === undefined ? awaited : [...awaited, ...this.#invalidateSlot(flushedSlot)]
        this.#held.hold(ofOtherClients(all, client), {
          release: () => requester.answers(answers),
          abandon: () => requester.open('LEADERSHIP_LOST'),
        })
      },
      refused: (code) => (this.#keys.writeEnded(written), requester.refused(code)),
      open: (code) => (this.#keys.writeEnded(written), requester.open(code)),
    }
  }

  /** Returns the invalidations that a change of all the slot's keys must wait for. Answers about any of its keys wait for them too. */
  #invalidateSlot(slot: number): readonly Invalidation[] {
    const invalidations = this.#keys.invalidateSlots([slot])
    this.#keys.blockSlot(slot, invalidations)
    return invalidations
  }

  /** Holds a notification about the log entry just applied, until no near cache has an old value of any key that the entry changed. */
  pass(commands: readonly (readonly Uint8Array[])[], notification: HeldAnswer): void {
    this.#held.hold([...this.#invalidateKeysOf(commands), ...this.#inherited], notification)
  }

  /**
   * Invalidates the keys of commands that were just applied, and returns the invalidations that their answers must wait for. Unchanged keys
   * are included, because a failed condition or a retry's stored answer can reveal another command's change.
   */
  #invalidateKeysOf(commands: readonly (readonly Uint8Array[])[]): Invalidation[] {
    if (this.#keys.isEmpty) return []
    return commands.flatMap((keys) => {
      for (const key of keys) this.#keys.invalidate(key)
      return this.#awaitedFor(keys)
    })
  }

  /**
   * Returns the invalidations that an operation on these keys must wait for. Several keys in one slot are observed atomically, so the whole
   * slot is then blocked until their invalidations complete.
   */
  #awaitedFor(keys: readonly Uint8Array[]): Invalidation[] {
    const { clock } = this.#deps.replica.state
    const listedSlots = new Set<number>()
    const awaited = keys.map((key) => this.#keys.awaitedFor(key, clock, listedSlots))
    if (keys.length > 1 && awaited.some(({ length }) => length > 0)) {
      const slots = keys.map((key) => slotOf(key))
      for (const [at, invalidations] of awaited.entries()) {
        const slot = slots[at] ?? ANY_SLOT
        if (invalidations.length > 0 && slots.indexOf(slot) !== slots.lastIndexOf(slot))
          this.#keys.blockSlot(slot, invalidations)
      }
    }
    return awaited.flat()
  }

  // Reads.

  /** Wraps a read so that its answers pass through the barrier. */
  read(read: ReadRequest, caller: NearCaller | null): ReadRequest {
    const { keys, scan, program, waiter, isInternal, refused } = read
    if (caller === null)
      return {
        keys,
        scan,
        program,
        waiter,
        isInternal,
        refused,
        answers: (answers) => this.#evaluated(read, answers, null),
      }
    const { client } = caller
    const { resetCount } = client
    // The client may lose its rights while the read waits for a read round or for rows. In that case it must get no grant.
    const current = (): NearCaller =>
      client.resetCount === resetCount ? caller : { client, wantsTracking: false }
    return {
      keys,
      scan,
      program,
      waiter,
      isInternal,
      refused,
      answers: (answers) => this.#evaluated(read, answers, current()),
    }
  }

  /** Called synchronously after the read is evaluated, so no log entry is applied in between. */
  #evaluated(read: ReadRequest, answers: readonly Answer[], caller: NearCaller | null): void {
    // If the term ended while the read waited for rows, the answers may include changes from a later leader, whose near caches this node
    // does not know.
    if (this.#hasEnded)
      return this.#deps.replica.state.isTracked ? read.refused('NOT_LEADER') : read.answers(answers)
    if (this.#trackingFlag.phase === 'clear' && caller === null) return read.answers(answers)
    const inherited = this.#inherited.length > 0 && answers.some(this.#isRecent) ? this.#inherited : []
    const awaited = this.#awaitedForRead(read)
    // The scan page would have to block its slots until the invalidations complete. A slot may be moving, and its new shard would not keep
    // it blocked, so refuse the scan.
    if (read.scan !== undefined && awaited.length > 0 && this.#grantSuspensions > 0)
      return read.refused('not_ready')
    const invalidations = ofOtherClients([...awaited, ...inherited], caller?.client ?? null)
    if (invalidations.length > 0) return this.#holdRead(read, answers, invalidations)
    if (caller?.wantsTracking !== true) return read.answers(answers)
    read.answers(answers, undefined, this.#grant(read.keys, answers, caller.client))
    // Trim only after answering, so that the invalidation of a just-granted key is sent after its grant.
    this.#keys.trim(this.#tableBytesMax)
  }

  /**
   * Whether a near cache filled by an earlier leader may contradict this answer. A miss has no version that would show its age, so every
   * miss is treated as recent.
   */
  readonly #isRecent = (answer: Answer): boolean => {
    if (answer.type === 'refused') return false
    const { host, recent } = this.#deps
    return answer.result.type !== 'entry' || answer.result.version > recent.settledVersion(host.now())
  }

  #awaitedForRead({ keys, scan, program }: ReadRequest): Invalidation[] {
    if (this.#keys.isEmpty) return []
    if (program !== undefined) return this.#awaitedFor(program.usedKeys)
    if (scan === undefined) return this.#awaitedFor(keys)
    const invalidations = this.#keys.awaitedForScan(scan, this.#deps.replica.state.clock)
    // A page observes many slots atomically. Block them all, so that a later write is not answered before the page. A count promises
    // no single moment, and every new Redis connection asks for one, so it must not hold up other clients.
    if (scan.returns !== 'counts') this.#keys.blockSlot(ANY_SLOT, invalidations)
    return invalidations
  }

  #holdRead(read: ReadRequest, answers: readonly Answer[], invalidations: readonly Invalidation[]): void {
    const bytes = answers.reduce((sum, answer) => sum + answerBytesMax(answer), 0)
    if (this.#heldReadBytes + bytes > HELD_READ_BYTES) return read.refused('near_invalidation')
    this.#heldReadBytes += bytes
    this.#held.hold(invalidations, {
      // A held read gets no grant, because its keys may have changed while it waited.
      release: () => {
        this.#heldReadBytes -= bytes
        read.answers(answers)
      },
      abandon: () => read.refused('NOT_LEADER'),
    })
  }

  /**
   * Grants the client permission to cache the eligible answers. No extra leadership check is needed: the read was linearizable, so this
   * node was leader after the client sent it, and has applied everything committed by then. The client measures validity from when it sent
   * the read.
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

  /** Calls `release` once no near cache contradicts any change applied so far. If the term ends first, calls `abandon` instead. */
  passAll(release: () => void, abandon: () => void = () => {}): void {
    if (this.#hasEnded) return abandon()
    const invalidations = this.#keys.isEmpty
      ? this.#inherited
      : [...this.#keys.awaitedForAll(), ...this.#inherited]
    this.#held.hold(invalidations, { release, abandon })
  }

  // Slot moves and leadership transfers.

  /**
   * Calls `propose` once no near cache holds a key of these slots, because their new shard could not invalidate such keys. Grants are
   * suspended until the proposal completes. The slots are still served while the invalidations are pending.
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
   * Invalidates all keys and clears the tracking flag, so that the next leader need not wait, and then calls `transfer`. If a holder does
   * not respond, the flag stays set and the transfer proceeds anyway. `transfer` is not called if the term ends first.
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
      // `transfer` proposes the entry. It need not be committed: the next leader gets the whole log before it campaigns, and commits it.
      if (isInvalidated && this.#trackingFlag.phase === 'set') this.#trackingFlag.change('clear')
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

  /** Ends idle holders, removes finished holders from the tracking table, and clears the tracking flag once it is no longer needed. */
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

/** Returns the keys of each command in a validated section. The keys are views into `bytes`. */
function keysByCommand(bytes: Uint8Array): (readonly Uint8Array[])[] {
  const { section } = decodeSection(bytes)
  if (section.kind === 'lock') return [[section.key]]
  if (section.kind !== 'commands') return []
  return section.commands.map((command) =>
    command.op === 'transact' ? command.changes.map(({ key }) => key) : [command.key],
  )
}
