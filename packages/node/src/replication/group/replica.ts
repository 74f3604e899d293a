// One replica of one group. Steps the Raft core with inputs, and executes the resulting effects in the order that effects.ts requires.
import { asError, Pacer } from '@quorate/runtime'
import { type Answer, decodeConfiguration, type GroupMessage } from '@quorate/protocol'
import {
  type Configuration,
  type Effects,
  InvariantViolation,
  noEffects,
  type Raft,
  type Envelope,
} from '@quorate/raft'
import type { ReplicatedState } from '@quorate/state-machine'
import { DamagedRowError, DamageError, type LogEntry, StoreFailedError } from '@quorate/storage'
import { fixed } from '../../base/settings.ts'
import { ApplyLoop } from './apply-loop.ts'
import { completeInput, type ReplicaInput } from './complete-input.ts'
import { EntrySource } from './entry-source.ts'
import type { InputRecorder, NodeReplica, ReplicaHost } from './host.ts'
import { LeaderClock } from './leader-clock.ts'
import { RaftMessageSender } from './message-sender.ts'
import { Proposals } from './proposals.ts'
import type { ReplicaBehaviour, ReplicaDeps } from './replica-deps.ts'
import { RecentEventCounter } from '../../base/recent-events.ts'

/**
 * Once this many bytes are queued, they are proposed without waiting. Otherwise one round trip per entry would limit the throughput of
 * large values on a busy thread.
 */
const PIPELINED_BYTES = 65_536

/** A `removed` replica is no longer a member and sends nothing, but its record and rows have yet to be deleted. */
export type ReplicaCondition = 'live' | 'stopped' | 'condemned' | 'removed'

interface UnsyncedWrite {
  /** The log's ticket for the last record of this write. */
  readonly ticket: number
  /** The sequence number that the Raft core assigned to this write. */
  readonly number: number
  /** The messages that may be sent only after the write is synced. */
  after: readonly Envelope[]
}

export class Replica<State extends ReplicatedState = ReplicatedState> implements NodeReplica {
  readonly group: number
  readonly incarnation: number
  readonly raft: Raft
  readonly proposals: Proposals = new Proposals()
  readonly #clock: LeaderClock
  readonly apply: ApplyLoop
  readonly flight: InputRecorder
  state: State
  /** The generation of rows in the store that holds this replica's state. */
  generation: number
  /** The last configuration applied, and its index; checkpoints store both. */
  appliedConfiguration: Configuration
  appliedConfigurationIndex: number
  condition: ReplicaCondition = 'live'
  reason: string | null = null
  /**
   * True while a snapshot is being installed. The log must not change during the install, so the replica neither accepts appends nor
   * campaigns.
   */
  installing = false
  snapshotsInstalled = 0
  /** How often this replica became leader because it found no leader, and because a leader asked it to. */
  readonly termsWon: { elections: number; transfers: number } = { elections: 0, transfers: 0 }
  /** The elections won because a leader was lost. The first election after a start replaces nobody, and does not count. */
  readonly recentElections: RecentEventCounter = new RecentEventCounter()
  /** First index that the log still holds. */
  firstIndex: number
  behaviour: ReplicaBehaviour | null = null
  /** Called for each peer that needs a snapshot. Set by the snapshot sender. */
  snapshotWanted: (peer: number) => void = () => {}
  /** Called when the replica starts waiting for a log sync. Set by the component that reports syncs. */
  waitsForDisk: () => void = () => {}
  readonly #host: ReplicaHost
  readonly #sender: RaftMessageSender
  readonly #entries: EntrySource
  /** Batches sections while earlier entries are in flight, because each entry has a fixed cost on every replica (docs/internals/node.md, "Pacing"). */
  readonly #pacer: Pacer
  readonly #inputs: ReplicaInput[] = []
  /** Ordered by ticket. */
  readonly #unsynced: UnsyncedWrite[] = []
  #stepping = false
  /** Invariant: true exactly while the node's group commit counts this group. */
  #isInFlight = false
  #closed = false
  #wasLeader = false
  #hasKnownLeader = false
  /** The last term that a leader asked this replica to campaign for. */
  #transferTerm = 0
  /** Handles a `timeoutNow` again that waits for entries to be applied. Null if none waits. */
  #retryTakeover: (() => void) | null = null

  constructor(host: ReplicaHost, deps: ReplicaDeps<State>) {
    this.#host = host
    this.#sender = new RaftMessageSender(host, this)
    this.#pacer = new Pacer(host, () => host.turn.at('propose', this.proposeQueued))
    this.group = deps.group
    this.incarnation = deps.incarnation
    this.raft = deps.raft
    this.state = deps.state
    this.generation = deps.generation
    this.appliedConfiguration = deps.configuration
    this.appliedConfigurationIndex = deps.configurationIndex
    this.firstIndex = deps.firstIndex
    this.#clock = new LeaderClock({
      group: deps.group,
      host,
      configuration: () => this.raft.configuration,
    })
    this.#entries = new EntrySource({
      group: deps.group,
      clock: this.#clock,
      proposals: this.proposals,
      lastStamp: deps.lastStamp,
      now: () => host.now(),
    })
    this.flight = host.flight.ring(deps.raft)
    this.apply = new ApplyLoop(host, {
      group: deps.group,
      state: () => this.state,
      generation: () => this.generation,
      latest: () => this.#entries.latest,
      isAwaited: (index) => this.proposals.isAwaited(index),
      wantsChanges: () => this.behaviour?.wantsChanges === true,
      applied: (entry, answers) => this.#applied(entry, answers),
      caughtUp: () => this.#caughtUp(),
      failed: (error) => this.failed(error),
    })
  }

  get largeAppendMs(): number {
    return this.#sender.largeAppendMs
  }

  /** False once the replica no longer serves, even if its core still believes that it leads. */
  get isLeader(): boolean {
    return this.condition === 'live' && !this.#closed && this.raft.role === 'leader'
  }

  /**
   * True if the apply backlog is large, for example after a restart. As leader, this replica could serve nothing until it had caught up, so
   * another voter should lead in the meantime.
   */
  get isBehind(): boolean {
    return this.condition === 'live' && this.apply.backlog > fixed.applyEntriesPerTurn
  }

  /** Bytes of dirty entries waiting in memory for a checkpoint. 0 if the replica is not live, because it is then never checkpointed. */
  get #overlayBytes(): number {
    return this.condition === 'live' ? this.state.overlayBytes : 0
  }

  /** Returns this leader's current reading of the log clock (L). */
  leaderTime(): number {
    return this.#clock.read()
  }

  /** Returns how far L is ahead of the wall clock (docs/internals/time.md, "Absolute times"). Only a leader knows; others return 0. */
  clockLeadMs(): number {
    return this.isLeader ? this.#clock.leadMs() : 0
  }

  /** Steps the Raft core with an input. Any follow-up inputs that the step triggers are handled before this returns. */
  step(input: ReplicaInput): void {
    if (this.condition === 'condemned' || this.#closed) return
    // Report the applied index now, because the Raft core needs it before compacting its log. Otherwise the index is only reported after
    // configuration entries, not after every entry.
    if (input.type === 'compacted') this.#inputs.push({ type: 'applied', index: this.state.appliedIndex })
    this.#inputs.push(input)
    this.#stepAll()
  }

  /**
   * Transfers leadership to a voter, after any preparation that the group needs. The Raft core instructs the voter to campaign once the
   * voter has the whole log.
   */
  transferTo(voter: number): void {
    const transfer = (): void => this.step({ type: 'transferLeadership', to: voter })
    if (this.behaviour?.prepareTransfer === undefined) transfer()
    else this.behaviour.prepareTransfer(transfer)
  }

  /** Steps the Raft core with any deferred heartbeats and heartbeat answers. Every regular step also does this first. */
  catchUp(): void {
    if (!this.#isMuted()) this.#stepAll()
  }

  #stepAll(): void {
    if (this.#stepping) return
    this.#stepping = true
    try {
      this.#stepDeferred()
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift())
        this.#stepOne(next, this.#host.now())
    } finally {
      this.#stepping = false
    }
  }

  #stepDeferred(): void {
    for (const { input, at } of this.#host.quiet.missed(this.group))
      if (!this.#isMuted()) this.#stepOne(input, at)
  }

  /** Handles a message from a peer. The caller has already checked that it is addressed to this incarnation. */
  receive(message: GroupMessage): void {
    if (this.condition === 'condemned') return
    if (this.installing && !allowedWhileInstalling.has(message.message.type)) return
    const { followerSpace } = this.#host
    // To Raft this is a lost message. The leader keeps probing, so the replica catches up by itself.
    if (
      message.message.type === 'appendRequest' &&
      followerSpace.declinesEntries(this.group, message.message)
    )
      return
    if (message.message.type === 'timeoutNow') {
      if (!this.#mayTakeOver()) return
      const lacksConfiguration = this.raft.configurationIndex > this.appliedConfigurationIndex
      if (this.isBehind || (lacksConfiguration && this.apply.backlog > 0))
        return this.#postponeTakeover(message)
      this.#transferTerm = message.message.term + 1
    }
    this.#entries.incoming = message
    try {
      this.step({ type: 'message', from: message.from, message: message.message })
    } finally {
      this.#entries.incoming = null
    }
  }

  #mayTakeOver(): boolean {
    // A replica may not campaign before it has applied every configuration that it knows to be committed, so it first applies them.
    this.catchUp()
    this.apply.flush()
    const catchesUpSoon = !this.isBehind || this.apply.backlog <= 2 * fixed.applyEntriesPerTurn
    return this.condition !== 'stopped' && catchesUpSoon && this.#host.eligibility.mayLead
  }

  /** A leader asks only once, so its request is kept. Applying beyond the turn's budget instead would delay heartbeats (rule 20). */
  #postponeTakeover(message: GroupMessage): void {
    const { lastIndex } = this.raft
    this.#retryTakeover = () => {
      this.#retryTakeover = null
      // A leader appends nothing during a transfer, so a longer log shows that it has given up.
      if (this.raft.lastIndex === lastIndex) this.receive(message)
    }
  }

  /** Records that the log is synced up to `ticket`. Returns true if later writes are still waiting for a sync. */
  synced(ticket: number): boolean {
    const waiting = this.#unsynced.findIndex((one) => one.ticket > ticket)
    const done = this.#unsynced.splice(0, waiting === -1 ? this.#unsynced.length : waiting)
    const number = done.at(-1)?.number
    // Report the sync to the Raft core first, and only then send the messages that were waiting for it.
    if (number !== undefined) this.step({ type: 'persisted', number })
    // The step above may have quarantined the replica, which must then send nothing before its quarantine record is on disk.
    for (const { after } of done) if (!this.#isMuted()) this.#sender.send(after)
    return this.#unsynced.length > 0
  }

  /** True if the replica is quarantined or closed. Messages that were waiting for a sync must then not be sent. */
  #isMuted(): boolean {
    return this.condition === 'condemned' || this.#closed
  }

  /** Proposes queued sections as log entries, as far as their pacing allows. */
  readonly proposeQueued = (): void => {
    if (this.behaviour?.holdsProposals !== true) this.#propose('whenDue')
    else this.behaviour.proposalsHeld?.()
  }

  /** Proposes all queued sections that the Raft core has capacity for, even if proposals are held or an entry is in flight. */
  proposeAll(): void {
    this.#propose('now')
  }

  #propose(when: 'now' | 'whenDue'): void {
    while (this.proposals.queued) {
      if (when === 'whenDue' && this.isLeader && !this.#isDue()) return
      if (this.isLeader) this.#host.groupCommit.entryDue()
      // If the batch does not fit, keep it queued, because the Raft core would drop all of it.
      if (this.isLeader && !this.raft.hasCapacityFor(this.proposals.nextBytes)) return
      const batch = this.proposals.takeBatch()
      this.#entries.propose(batch)
      if (this.isLeader) {
        this.#pacer.sent(this.raft.lastIndex - this.raft.commitIndex)
        this.#setInFlight(true)
      }
      this.step({ type: 'propose', bytes: batch.reduce((sum, section) => sum + section.bytes.length, 0) })
      // Sections remain only if the replica was quarantined during the step, so that the core neither appended nor dropped them.
      for (const section of this.#entries.takeProposed() ?? []) section.requester.refused('REPLICA_STOPPED')
    }
  }

  /** Returns true if the next entry should be proposed now. It is asked again whenever an entry commits. */
  #isDue(): boolean {
    const { proposals } = this
    // Clients are blocked on a slot move, so its sections never wait.
    return proposals.queuedBytes >= PIPELINED_BYTES || proposals.hasUnbatchable || this.pacingAllows()
  }

  /** Returns true if a further entry may be sent now. Otherwise `proposeQueued` is called when time alone has changed that. */
  pacingAllows(): boolean {
    const { raft, apply } = this
    const inFlight = raft.lastIndex - raft.commitIndex
    // The thread is idle while apply reads rows, but it reads them for one entry at a time, so more entries would only queue up.
    if (inFlight > 0 && apply.isHeldUpByStore) return false
    if (!this.#pacer.allows(inFlight)) return false
    if (!this.#host.groupCommit.delays(this.#isInFlight)) return true
    this.#host.turn.at('propose', this.proposeQueued)
    return false
  }

  /** Called when all entries are committed, or the replica no longer leads. */
  #drained(): void {
    this.#pacer.drained()
    this.#setInFlight(false)
  }

  #setInFlight(isInFlight: boolean): void {
    if (isInFlight === this.#isInFlight) return
    this.#isInFlight = isInFlight
    this.#host.groupCommit.inFlightChanged(isInFlight)
  }

  /** Stops the replica after applying an entry threw, and records what led to that. */
  stopApplying(error: Error): void {
    if (this.condition === 'live') this.#host.flight.recordStateMachineFailure(this, error.message)
    this.stop(error.message)
  }

  /**
   * Stops the replica until the node restarts. The replica keeps its log and its vote, but no longer applies entries or serves requests. If
   * it is the leader, it stays leader only until a successor has caught up (docs/internals/architecture.md, "State and recovery").
   */
  stop(reason: string): void {
    if (this.condition !== 'live') return
    this.condition = 'stopped'
    this.reason = reason
    this.apply.stop()
    this.#host.event({ code: 'replica_stopped', group: this.group, reason })
    this.#host.eligibility.resign(this)
    this.#end()
  }

  /**
   * Handles an error from apply, a read or a snapshot. Damaged data quarantines the replica, a failed store halts the node, and any other
   * error stops the replica.
   */
  failed(error: Error): void {
    if (this.#closed) return
    if (error instanceof DamagedRowError || error instanceof DamageError) this.quarantine(error.message)
    else if (error instanceof StoreFailedError) this.#host.halt(error)
    else this.stopApplying(error)
  }

  /**
   * Quarantines the replica because its data is damaged, has diverged, or lacks acknowledged entries. The quarantine record is queued in
   * the log before the replica can send anything else.
   */
  quarantine(reason: string): void {
    if (this.condition === 'condemned' || this.#closed) return
    this.condition = 'condemned'
    this.reason = reason
    this.apply.stop()
    this.#inputs.length = 0
    this.#unsynced.length = 0
    this.#host.journal.append({ kind: 'condemned', group: this.group, incarnation: this.incarnation, reason })
    this.#host.event({ code: 'replica_condemned', group: this.group, reason })
    this.#end()
    this.#host.leadershipChanged(this.group)
  }

  /** Adopts a snapshot as the new state, so the log now starts after the snapshot. The caller then notifies the Raft core. */
  installed(
    state: State,
    generation: number,
    at: { readonly configuration: Configuration; readonly configurationIndex: number },
  ): void {
    this.state = state
    this.generation = generation
    this.appliedConfiguration = at.configuration
    this.appliedConfigurationIndex = at.configurationIndex
    this.snapshotsInstalled += 1
    this.#entries.appliedUpTo(state.appliedIndex)
    this.#host.memory.setDirtyBytes(this.group, this.#overlayBytes)
  }

  /** Releases the dirty entries that a checkpoint has made durable. */
  released(): void {
    this.state.release()
    this.#host.memory.setDirtyBytes(this.group, this.#overlayBytes)
  }

  /**
   * Shuts down a replica that was permanently removed from its group (rule 10). It immediately stops sending and refuses all pending
   * requests. The removal record is written later.
   */
  leave(): void {
    if (this.#closed) return
    this.condition = 'removed'
    this.close()
    this.#end()
  }

  /** Closes the replica: nothing is stepped, applied or sent any more. */
  close(): void {
    this.#closed = true
    this.#drained()
    this.#inputs.length = 0
    this.#unsynced.length = 0
    this.apply.stop()
    this.#host.leadershipChanged(this.group)
  }

  #end(): void {
    this.#drained()
    this.proposals.refuseQueued('REPLICA_STOPPED')
    this.proposals.leadershipLost()
    this.behaviour?.ended()
    this.#host.memory.setDirtyBytes(this.group, this.#overlayBytes)
  }

  #stepOne(input: ReplicaInput, now: number): void {
    const complete = completeInput(input, now, this.#host.draw())
    let effects: Effects
    this.flight.record(complete)
    try {
      effects = this.raft.step(complete)
    } catch (error) {
      this.#host.flight.recordRaftFailure(this, error)
      if (error instanceof InvariantViolation && quarantineCodes.has(error.code))
        return this.quarantine(error.message)
      // After a broken invariant the core's state is undefined: it must not be stepped again.
      this.close()
      return this.#host.halt(asError(error))
    }
    this.#host.quiet.stepped(this)
    if (input.type === 'compacted' || input.type === 'snapshotInstalled') this.firstIndex = input.index + 1
    if (effects !== noEffects) this.#executeEffects(effects)
  }

  #executeEffects(effects: Effects): void {
    if (effects.status !== null) this.#statusChanged()
    const written = this.#entries.entriesOf(effects)
    if (effects.dropped !== null) this.#dropped(effects.dropped)
    this.#persist(effects, written)
    this.#sender.send(effects.send, written)
    for (const peer of effects.snapshotWanted) this.snapshotWanted(peer)
    for (const tag of effects.readsDropped) this.behaviour?.readsDropped(tag)
    for (const read of effects.reads) this.behaviour?.readsConfirmed(read.tag, read.index)
    if (effects.commitIndex === null || this.condition !== 'live') return
    if (effects.commitIndex === this.raft.lastIndex) this.#drained()
    if (isSmallAppend(written) && !this.isLeader) this.apply.advanceLazily(effects.commitIndex)
    else this.apply.advance(effects.commitIndex)
    if (this.proposals.queued) this.#host.turn.at('propose', this.proposeQueued)
  }

  /**
   * Queues entries in the log before any append carries them, so that an append always contains the same bytes as the log. Votes and
   * acknowledgements wait for the sync.
   */
  #persist(effects: Effects, entries: readonly LogEntry[]): void {
    const { persist, sendAfterPersist } = effects
    const { group, incarnation } = this
    if (persist !== null) {
      const { hardState } = persist
      let ticket = 0
      if (hardState !== null)
        ticket = this.#host.journal.append({ group, incarnation, kind: 'hardState', hardState })
      if (entries.length > 0)
        ticket = this.#host.journal.append({ group, incarnation, kind: 'entries', entries })
      if (ticket === 0) throw new Error('a persist effect has neither a hard state nor entries')
      this.#unsynced.push({ ticket, number: persist.number, after: sendAfterPersist })
      this.waitsForDisk()
      return
    }
    if (sendAfterPersist.length === 0) return
    const newest = this.#unsynced.at(-1)
    if (newest === undefined) this.#sender.send(sendAfterPersist)
    else newest.after = [...newest.after, ...sendAfterPersist]
  }

  #dropped(reason: NonNullable<Effects['dropped']>): void {
    const batch = this.#entries.takeProposed()
    if (batch === null) return
    if (this.raft.commitIndex === this.raft.lastIndex) this.#drained()
    const code =
      reason === 'uncommittedFull' ? 'write_queue' : reason === 'transferring' ? 'not_ready' : 'NOT_LEADER'
    for (const section of batch) section.requester.refused(code)
  }

  #statusChanged(): void {
    if (this.isLeader && !this.#wasLeader) this.#beginClock()
    if (this.isLeader && !this.#wasLeader) this.#countTerm()
    this.#hasKnownLeader ||= this.raft.leader !== null
    if (!this.isLeader && this.#wasLeader) this.proposals.leadershipLost()
    if (!this.isLeader) this.#drained()
    if (this.isLeader !== this.#wasLeader) this.#emitLeadershipEvent()
    this.#wasLeader = this.isLeader
    this.behaviour?.roleChanged()
    this.#host.leadershipChanged(this.group)
  }

  #countTerm(): void {
    const isTransfer = this.raft.currentTerm === this.#transferTerm
    this.termsWon[isTransfer ? 'transfers' : 'elections'] += 1
    if (!isTransfer && this.#hasKnownLeader) this.recentElections.record(this.#host.now())
  }

  #emitLeadershipEvent(): void {
    const { group } = this
    const { currentTerm: term } = this.raft
    this.#host.event(this.isLeader ? { code: 'leads', group, term } : { code: 'leads_no_more', group, term })
  }

  /**
   * Resumes the log clock from the last entry's stamp, or from the state's clock if a snapshot was installed and no log entry follows it
   * yet.
   */
  #beginClock(): void {
    const { lastStamp, stampedAt } = this.#entries
    const { clock } = this.state
    if (clock > lastStamp) this.#clock.begin(clock, null)
    else this.#clock.begin(lastStamp, stampedAt)
  }

  #applied(entry: LogEntry, answers: readonly (readonly Answer[])[]): void {
    if (entry.type === 'configuration') {
      this.appliedConfiguration = decodeConfiguration(entry.payload)
      this.appliedConfigurationIndex = entry.index
      this.#host.leadershipChanged(this.group)
      this.step({ type: 'applied', index: entry.index })
    }
    this.#host.memory.setDirtyBytes(this.group, this.#overlayBytes)
    this.#entries.appliedUpTo(entry.index)
    this.proposals.applied(entry.index, entry.term, answers)
    this.behaviour?.applied(entry)
  }

  #caughtUp(): void {
    // If apply advanced outside a step, resume ticking, because checks that run on a tick may be waiting for that progress.
    if (!this.#stepping) this.#host.quiet.stepped(this)
    this.behaviour?.appliedUpTo(this.state.appliedIndex)
    if (this.#retryTakeover !== null) this.#host.turn.at('admit', this.#retryTakeover)
  }
}

/**
 * A follower applies small entries in batches, at the latest on the node's next tick, because a process that wakes up for each of them runs
 * with cold CPU caches. Large entries are applied at once, while they are still in the log's cache.
 */
const isSmallAppend = (written: readonly LogEntry[]): boolean =>
  written.length === 1 && (written[0]?.payload.length ?? 0) <= SMALL_ENTRY_BYTES
const SMALL_ENTRY_BYTES = 4_096

/** Invariant violations that affect only this replica's own log. Any other violation is a bug and halts the node. */
const quarantineCodes = new Set(['LOST_ACKNOWLEDGED', 'COMMITTED_CONFLICT'])

/** These messages change at most the term and the vote. Any other message could make this replica leader or write log entries. */
const allowedWhileInstalling = new Set(['voteRequest', 'termNotice'])
