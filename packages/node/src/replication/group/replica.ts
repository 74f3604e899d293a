// One replica of one group: steps the Raft core with inputs, and carries out its effects in the order that effects.ts demands.
import { asError } from '@quorate/runtime'
import { type Answer, decodeConfiguration, type GroupMessage } from '@quorate/protocol'
import { type Configuration, type Effects, InvariantViolation, noEffects, type Raft } from '@quorate/raft'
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
import { UnsyncedWrites } from './unsynced-writes.ts'

/**
 * Queued bytes that are proposed without waiting for the log entry before them: a round trip for each must not bound the rate of large
 * values.
 */
const PIPELINED_BYTES = 65_536

/** `removed`: the replica is no longer a member and says nothing; its record and its rows are still to be deleted. */
export type ReplicaCondition = 'live' | 'stopped' | 'condemned' | 'removed'

export class Replica<State extends ReplicatedState = ReplicatedState> implements NodeReplica {
  readonly group: number
  readonly incarnation: number
  readonly raft: Raft
  readonly proposals: Proposals = new Proposals()
  readonly #clock: LeaderClock
  readonly apply: ApplyLoop
  readonly flight: InputRecorder
  state: State
  /** The generation of rows in the store that is this replica's state. */
  generation: number
  /** The last configuration applied, and its index; checkpoints store both. */
  appliedConfiguration: Configuration
  appliedConfigurationIndex: number
  condition: ReplicaCondition = 'live'
  reason: string | null = null
  /**
   * A snapshot is about to become the state. Until then nothing may change the log below it, so this replica neither follows appends nor
   * campaigns.
   */
  installing = false
  snapshotsInstalled = 0
  /** First index that the log still holds. */
  firstIndex: number
  behaviour: ReplicaBehaviour | null = null
  /** Called for each peer that needs a snapshot. Set by the snapshot sender. */
  snapshotWanted: (peer: number) => void = () => {}
  /** Called when the replica begins to wait for a sync. Set by the part that reports syncs. */
  waitsForDisk: () => void = () => {}
  readonly #host: ReplicaHost
  readonly #sender: RaftMessageSender
  readonly #entries: EntrySource
  readonly #inputs: ReplicaInput[] = []
  readonly #unsynced = new UnsyncedWrites()
  #stepping = false
  #closed = false
  #wasLeader = false

  constructor(host: ReplicaHost, deps: ReplicaDeps<State>) {
    this.#host = host
    this.#sender = new RaftMessageSender(host, this)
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

  /** False once the replica no longer serves, even if its core still believes that it leads. */
  get isLeader(): boolean {
    return this.condition === 'live' && !this.#closed && this.raft.role === 'leader'
  }

  /**
   * True if much is committed and not yet applied, as after a restart. Such a leader could serve nothing until it had applied all of it, so
   * another voter, perhaps without a backlog, should lead meanwhile.
   */
  get isBehind(): boolean {
    return this.condition === 'live' && this.apply.backlog > fixed.applyEntriesPerTurn
  }

  /** Bytes of changed entries that wait in memory for a checkpoint; 0 if not live, as then no checkpoint is made. */
  get #overlayBytes(): number {
    return this.condition === 'live' ? this.state.overlayBytes : 0
  }

  /** Returns L: the log clock as this leader reads it now. */
  leaderTime(): number {
    return this.#clock.read()
  }

  /** Steps the core with an input. Inputs that this causes here are handled before it returns. */
  step(input: ReplicaInput): void {
    if (this.condition === 'condemned' || this.#closed) return
    // The core must know the applied index before it compacts its log. It is told here, and not with each log entry, as only a
    // configuration matters sooner.
    if (input.type === 'compacted') this.#inputs.push({ type: 'applied', index: this.state.appliedIndex })
    this.#inputs.push(input)
    this.#stepAll()
  }

  /** Hands the leadership to a voter, after what the group has to do first. The core tells the voter to campaign once it holds the whole log. */
  transferTo(voter: number): void {
    const transfer = (): void => this.step({ type: 'transferLeadership', to: voter })
    if (this.behaviour?.prepareTransfer === undefined) transfer()
    else this.behaviour.prepareTransfer(transfer)
  }

  /** Steps the core with heartbeats and answers that it has not heard yet, if any. Every other step begins with that, too. */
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

  /** Handles a message from a peer that was already checked against this incarnation. */
  receive(message: GroupMessage): void {
    if (this.condition === 'condemned') return
    if (this.installing && !allowedWhileInstalling.has(message.message.type)) return
    if (message.message.type === 'timeoutNow' && !this.#mayTakeOver()) return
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
    return this.condition !== 'stopped' && !this.isBehind && this.#host.eligibility.mayLead
  }

  /** Notes that the log is synced up to `ticket`. Returns true while something waits for a later one. */
  synced(ticket: number): boolean {
    this.#synced(ticket)
    return !this.#unsynced.isEmpty
  }

  #synced(ticket: number): void {
    const done = this.#unsynced.takeSynced(ticket)
    const number = done.at(-1)?.number
    if (number === undefined) return
    if (this.condition === 'condemned') return
    // The core hears of the sync first, so that the messages sent now are no older than what it says next.
    this.step({ type: 'persisted', number })
    // That step may have condemned the replica. Then the record of it must reach the disk before the replica says anything else.
    for (const { after } of done) if (!this.#isMuted()) this.#sender.send(after)
  }

  /** True if condemned or closed: then messages that waited for the disk must not leave. */
  #isMuted(): boolean {
    return this.condition === 'condemned' || this.#closed
  }

  /**
   * Proposes queued sections as log entries. While an entry is under way, sections collect for the next one, as each entry costs every
   * replica the same, whatever it carries. Only a large amount does not wait, nor do moves of slots, as clients wait for them.
   */
  readonly proposeQueued = (): void => {
    while (this.proposals.queued) {
      const { lastIndex, commitIndex } = this.raft
      const mayWait = this.proposals.queuedBytes < PIPELINED_BYTES && !this.proposals.hasUnbatchable
      if (lastIndex > commitIndex && mayWait && this.isLeader) return
      // What does not fit waits here. The core would drop all of the batch.
      if (this.isLeader && !this.raft.hasCapacityFor(this.proposals.nextBytes)) return
      const batch = this.proposals.takeBatch()
      this.#entries.propose(batch)
      this.step({ type: 'propose', bytes: batch.reduce((sum, section) => sum + section.bytes.length, 0) })
      // Neither appended nor dropped: the replica was condemned during the step.
      for (const section of this.#entries.takeProposed() ?? []) section.requester.refused('REPLICA_STOPPED')
    }
  }

  /**
   * Stops the replica after apply threw. It keeps its log and its vote, applies and serves nothing more, and leads only until a successor
   * has the log (docs/internals/storage.md).
   */
  stopApplying(error: Error): void {
    if (this.condition !== 'live') return
    this.condition = 'stopped'
    this.reason = error.message
    this.apply.stop()
    this.#host.flight.recordStateMachineFailure(this, error.message)
    this.#host.event({ code: 'replica_stopped', group: this.group, reason: error.message })
    this.#host.eligibility.resign(this)
    this.#end('REPLICA_STOPPED')
  }

  /**
   * Handles an error of apply, a read or a snapshot: damaged bytes condemn the replica, a failed store halts the node, anything else stops
   * the replica.
   */
  failed(error: Error): void {
    if (this.#closed) return
    if (error instanceof DamagedRowError || error instanceof DamageError) this.quarantine(error.message)
    else if (error instanceof StoreFailedError) this.#host.halt(error)
    else this.stopApplying(error)
  }

  /**
   * Condemns the replica: its data is damaged, has diverged, or lacks what it acknowledged. The record of that is queued in the log before
   * anything else that this replica could say.
   */
  quarantine(reason: string): void {
    if (this.condition === 'condemned' || this.#closed) return
    this.condition = 'condemned'
    this.reason = reason
    this.apply.stop()
    this.#inputs.length = 0
    this.#unsynced.clear()
    this.#host.journal.append({ kind: 'condemned', group: this.group, incarnation: this.incarnation, reason })
    this.#host.event({ code: 'replica_condemned', group: this.group, reason })
    this.#end('REPLICA_STOPPED')
    this.#host.leadershipChanged(this.group)
  }

  /** Takes a snapshot as the new state; the log begins behind it. The caller tells the core afterwards. */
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

  /** Releases the changed entries that a checkpoint has made durable. */
  released(): void {
    this.state.release()
    this.#host.memory.setDirtyBytes(this.group, this.#overlayBytes)
  }

  /**
   * Ends a replica that was removed from its group for good (rule 10). It is silent at once and refuses whatever waits; the record of the
   * removal follows.
   */
  leave(): void {
    if (this.#closed) return
    this.condition = 'removed'
    this.close()
    this.#end('REPLICA_STOPPED')
  }

  /** Closes the replica: nothing is stepped, applied or sent any more. */
  close(): void {
    this.#closed = true
    this.#inputs.length = 0
    this.#unsynced.clear()
    this.apply.stop()
    this.#host.leadershipChanged(this.group)
  }

  #end(code: 'REPLICA_STOPPED'): void {
    this.proposals.refuseQueued(code)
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
    this.apply.advance(effects.commitIndex)
    if (this.proposals.queued) this.#host.turn.at('propose', this.proposeQueued)
  }

  /**
   * Queues entries in the log before the appends that carry them leave: the bytes of an append are those that the log has. Votes and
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
      this.#unsynced.add({ ticket, number: persist.number, after: sendAfterPersist })
      this.waitsForDisk()
      return
    }
    if (sendAfterPersist.length > 0 && !this.#unsynced.delay(sendAfterPersist))
      this.#sender.send(sendAfterPersist)
  }

  #dropped(reason: NonNullable<Effects['dropped']>): void {
    const batch = this.#entries.takeProposed()
    if (batch === null) return
    const code =
      reason === 'uncommittedFull' ? 'write_queue' : reason === 'transferring' ? 'not_ready' : 'NOT_LEADER'
    for (const section of batch) section.requester.refused(code)
  }

  #statusChanged(): void {
    if (this.isLeader && !this.#wasLeader) this.#beginClock()
    if (!this.isLeader && this.#wasLeader) this.proposals.leadershipLost()
    if (this.isLeader !== this.#wasLeader) this.#emitLeadershipEvent()
    this.#wasLeader = this.isLeader
    this.behaviour?.roleChanged()
    this.#host.leadershipChanged(this.group)
  }

  #emitLeadershipEvent(): void {
    const { group } = this
    const { currentTerm: term } = this.raft
    this.#host.event(this.isLeader ? { code: 'leads', group, term } : { code: 'leads_no_more', group, term })
  }

  /** Lets L go on from the last stamp; from the state's clock if that came by a snapshot, and the log has nothing behind it yet. */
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
    // Apply went on outside a step. Checks that run at a tick may wait for it, so this replica needs ticks again.
    if (!this.#stepping) this.#host.quiet.stepped(this)
    this.behaviour?.appliedUpTo(this.state.appliedIndex)
  }
}

/** Broken invariants that concern only this replica's own log. Any other one is a bug, and the node halts. */
const quarantineCodes = new Set(['LOST_ACKNOWLEDGED', 'COMMITTED_CONFLICT'])

/** These messages change term and vote at most. Any other could make this replica a leader or write log entries. */
const allowedWhileInstalling = new Set(['voteRequest', 'termNotice'])
