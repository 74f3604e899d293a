// The sending side of node-to-node heartbeats. Sends each peer the groups that this node leads (the led set) with their commit indexes, and
// tracks which groups the answers confirm (docs/internals/node.md, "Heartbeats").
//
// The led set is sent in full when it changes, and by number otherwise. A heartbeat can overtake an append, so each index is limited to
// what the peer is known to hold, and marked capped if more is committed. A replica that receives an index beyond its log has lost
// acknowledged entries and is quarantined.
import {
  type DirId,
  type GroupId,
  type LedGroup,
  limits,
  type HeartbeatAnswer,
  type PairHeartbeat,
} from '@quorate/protocol'
import type { DeferredInput } from './quiescible-replica.ts'

/** The information that one peer needs about a group that this node leads. */
export interface LedGroupUpdate extends LedGroup {
  readonly peer: DirId
  /** Capped at the receiver's matchIndex, so it never exceeds the log that the receiver is known to hold. */
  readonly commitIndex: number
  /** True if the real commit index may be higher than `commitIndex`, or if the leader does not know it yet. */
  readonly capped: boolean
}

/** Heartbeat state for one group that this node leads and one peer that follows it. */
export interface LedRecord {
  readonly led: LedGroup
  readonly pair: ReceiverState
  /** Sequence number of the first heartbeat that includes this record. Answers to earlier heartbeats do not apply to it. */
  readonly since: number
  commitIndex: number
  capped: boolean
  /** Incremented when `commitIndex` or `capped` changes. Both are resent until the receiver acknowledges the newest version. */
  version: number
  /** True while the peer's newest answer confirms the group. Further answers then do not step the leader immediately. */
  isConfirmed: boolean
  /** Sequence number and send time of the newest heartbeat whose confirmation was passed to the leader's Raft core. */
  steppedSequence: number
  steppedSentAt: number
}

interface SentHeartbeat {
  readonly round: number
  readonly sentAt: number
  readonly setNumber: number
  readonly commits: readonly { readonly record: LedRecord; readonly version: number }[]
  /** Extra time allowed for the answer to the next heartbeat. */
  readonly idleGraceMs: number
}

interface HeartbeatAck {
  readonly sequence: number
  readonly round: number
  readonly sentAt: number
  /** Monotonic time in ms at which the answer arrived. */
  readonly at: number
  readonly idleGraceMs: number
}

interface ReceiverState {
  sequence: number
  setNumber: number
  /** Keyed by the receiving replica's incarnation, which is never reused. */
  readonly records: Map<number, LedRecord>
  readonly byGroup: Map<GroupId, LedRecord[]>
  setChanged: boolean
  /** Version of the set of led groups that the receiver has acknowledged. */
  confirmedSet: number
  /** Records whose commit index the receiver has not acknowledged yet. */
  readonly unacknowledged: Set<LedRecord>
  /** Records that the peer's newest answer does not confirm. */
  readonly unquiesced: Set<LedRecord>
  readonly sent: Map<number, SentHeartbeat>
  /**
   * Send times by sequence number. The peer's own heartbeats echo the last sequence number it received, and that send time bounds the age
   * of stale reads.
   */
  readonly sentAt: Map<number, number>
  answered: HeartbeatAck
}

/**
 * The extra time between an idle node's heartbeats. It is added to the arrival times of these heartbeats and their answers, so that
 * timeouts keep the same margin as under load.
 */
export const IDLE_GRACE_MS: number = limits.idleHeartbeatMs - limits.heartbeatMs

/** Maximum number of unanswered heartbeats tracked per peer. An answer to an older heartbeat confirms nothing. */
const SENT_MAX = 256

export interface HeartbeatSenderDeps {
  /** Monotonic time in ms. */
  readonly now: () => number
  /** The sequence number before the first heartbeat to each peer. Default: 0. */
  readonly counterStart?: number
  /** Steps the group's replica with its deferred confirmations. Called when they are needed now or would otherwise be lost. */
  readonly catchUp: (group: GroupId) => void
  /** Resumes ticking the group's replica, so that its own timers run again. */
  readonly startTicking: (group: GroupId) => void
}

/**
 * Builds all heartbeats of this node. Sequence numbers are per peer and per boot of this node, and are never reused.
 *
 * While a peer keeps confirming a group, its answers are deferred instead of stepping the group's leader. Each peer's newest answer is
 * replayed with its arrival time before the leader's next step (`missed`).
 *
 * Only two confirmations trigger a step themselves:
 * - the peer's first confirmation
 * - its last, when it stops confirming the group or falls silent
 */
export class HeartbeatSender {
  readonly #pairs = new Map<DirId, ReceiverState>()
  readonly #records = new Map<GroupId, LedRecord[]>()
  readonly #deps: HeartbeatSenderDeps

  constructor(deps: HeartbeatSenderDeps) {
    this.#deps = deps
  }

  /** Called after reconnecting to the peer. The peer may have lost its state, so everything is resent. Sequence numbers are not reset. */
  reconnected(peer: DirId): void {
    const pair = this.#pair(peer)
    pair.confirmedSet = 0
    for (const record of pair.records.values()) pair.unacknowledged.add(bumpVersion(record))
  }

  /**
   * Drops the state of removed nodes, which every tick would visit. They never return, so no sequence number is reused. A node that still
   * follows a group stays until a later call, because its confirmations must time out.
   */
  forgetRemoved(removed: readonly DirId[]): void {
    for (const peer of removed) if (this.#pairs.get(peer)?.records.size === 0) this.#pairs.delete(peer)
  }

  /** Sets the information that heartbeats carry to each peer about the group. Pass an empty list if this node does not lead the group. */
  lead(group: GroupId, led: readonly LedGroupUpdate[]): void {
    const before = this.#records.get(group) ?? []
    if (before.length === 0 && led.length === 0) return
    const records = led.map((one) => this.#record(one, before))
    for (const old of before) if (!records.includes(old)) this.#remove(old)
    if (records.length === 0) this.#records.delete(group)
    else this.#records.set(group, records)
  }

  /** Builds the next heartbeat for `peer`, and records it as sent. */
  make(
    peer: DirId,
    round: number,
    fields: Omit<PairHeartbeat, 'type' | 'setNumber' | 'sequence' | 'ledSet' | 'commits'>,
  ): PairHeartbeat {
    const pair = this.#pair(peer)
    const now = this.#deps.now()
    if (pair.setChanged) {
      pair.setChanged = false
      pair.setNumber += 1
      for (const record of pair.records.values()) pair.unacknowledged.add(bumpVersion(record))
    }
    pair.sequence += 1
    const records = [...pair.unacknowledged]
    const commits = records.map((record) => ({ record, version: record.version }))
    pair.sentAt.set(pair.sequence, now)
    forget(pair.sent, pair.sequence - SENT_MAX)
    forget(pair.sentAt, pair.sequence - SENT_MAX)
    // Copied field by field, because a spread would cost more than the rest of this method, which runs twenty times a second per peer.
    const { answers, answersBoot, syncedLog, wallMs, confirmedAge, allowsDelayedAck, confirms, idle } = fields
    const hasUpdates = pair.confirmedSet !== pair.setNumber || records.length > 0 || pair.unquiesced.size > 0
    const staysIdle = idle && !hasUpdates
    const idleGraceMs = staysIdle ? IDLE_GRACE_MS : 0
    pair.sent.set(pair.sequence, { round, sentAt: now, setNumber: pair.setNumber, commits, idleGraceMs })
    return {
      type: 'heartbeat',
      answers,
      answersBoot,
      syncedLog,
      wallMs,
      confirmedAge,
      allowsDelayedAck: allowsDelayedAck && !hasUpdates,
      confirms,
      idle: staysIdle,
      setNumber: pair.setNumber,
      sequence: pair.sequence,
      ledSet: pair.confirmedSet === pair.setNumber ? null : setOf(pair),
      commits: records.map(({ led, commitIndex, capped }) => ({ group: led.group, commitIndex, capped })),
    }
  }

  /** Returns the number of the current led set if the peer has acknowledged it and confirms all its groups, otherwise null. */
  confirmedSetOf(peer: DirId): number | null {
    const pair = this.#pairs.get(peer)
    if (pair === undefined || pair.setChanged || pair.unquiesced.size > 0) return null
    return pair.confirmedSet === pair.setNumber ? pair.setNumber : null
  }

  /** Returns the group's records in the peer's current led set. */
  recordsOf(peer: DirId, group: GroupId): readonly LedRecord[] {
    return this.#pairs.get(peer)?.byGroup.get(group) ?? []
  }

  /** Returns the `setNumber` that the given heartbeat carried, or null if the heartbeat is no longer tracked. */
  setNumberOf(peer: DirId, sequence: number): number | null {
    return this.#pairs.get(peer)?.sent.get(sequence)?.setNumber ?? null
  }

  /** Handles a heartbeat answer. Returns false if the answer is unknown, is a duplicate, or refers to a different set of led groups. */
  answered(peer: DirId, answer: HeartbeatAnswer): boolean {
    const pair = this.#pairs.get(peer)
    const sent = pair?.sent.get(answer.sequence)
    if (pair === undefined || sent === undefined) return false
    forget(pair.sent, answer.sequence)
    if (sent.setNumber !== answer.setNumber) {
      // The peer does not know this set of led groups. It may have lost the set after acknowledging it, in which case nothing else would
      // trigger a resend.
      if (sent.setNumber === pair.setNumber) this.reconnected(peer)
      return false
    }
    if (sent.setNumber === pair.setNumber) {
      pair.confirmedSet = pair.setNumber
      for (const { record, version } of sent.commits)
        if (record.version === version) pair.unacknowledged.delete(record)
    }
    const { sequence } = answer
    for (const group of answer.exceptions)
      for (const record of pair.byGroup.get(group) ?? [])
        if (record.since <= sequence) this.#unconfirm(record)
    const excepted = new Set(answer.exceptions)
    const { round, sentAt, idleGraceMs } = sent
    pair.answered = { sequence, round, sentAt, idleGraceMs, at: this.#deps.now() }
    for (const record of pair.unquiesced) {
      if (record.since > sequence || excepted.has(record.led.group)) continue
      pair.unquiesced.delete(record)
      record.isConfirmed = true
      this.#deps.catchUp(record.led.group)
    }
    return true
  }

  /** Returns each peer's newest confirmation that the group's leader has not processed yet, in arrival order. */
  missed(group: GroupId): readonly DeferredInput[] {
    const records = this.#records.get(group)
    if (records === undefined) return none
    let missed: DeferredInput[] | null = null
    for (const record of records) {
      const { round, sentAt, at, sequence, idleGraceMs } = record.pair.answered
      if (!record.isConfirmed || sequence <= record.steppedSequence) continue
      record.steppedSequence = sequence
      record.steppedSentAt = sentAt
      const { receiver: from, term } = record.led
      missed ??= []
      missed.push({
        input: { type: 'confirmed', from, term, round, sentAt },
        at: Math.min(this.#deps.now(), at + idleGraceMs),
      })
    }
    return missed === null ? none : missed.toSorted((left, right) => left.at - right.at)
  }

  /** True if all `peers` of the group have confirmed this leader within the CheckQuorum timeout. */
  isQuiesced(group: GroupId, peers: number): boolean {
    const records = this.#records.get(group)
    return records !== undefined && records.length >= peers && records.every((record) => record.isConfirmed)
  }

  /**
   * Called on every tick. When a peer falls silent, passes its last confirmation to the local leaders before they check whether they still
   * have a quorum.
   */
  checkTimeouts(): void {
    const now = this.#deps.now()
    for (const pair of this.#pairs.values()) {
      const { at, idleGraceMs } = pair.answered
      if (now - at < limits.checkQuorumMs + idleGraceMs || pair.unquiesced.size === pair.records.size)
        continue
      for (const record of pair.records.values()) this.#unconfirm(record)
    }
  }

  /** Returns the sequence number of the newest heartbeat to the peer. */
  lastSequence(peer: DirId): number {
    return this.#pairs.get(peer)?.sequence ?? this.#deps.counterStart ?? 0
  }

  /** Returns the sequence number of the newest heartbeat that the peer has answered; 0 if there is none. */
  answeredSequence(peer: DirId): number {
    return this.#pairs.get(peer)?.answered.sequence ?? 0
  }

  /** Returns when the heartbeat was sent, or null if it is no longer tracked. */
  sentAt(peer: DirId, sequence: number): number | null {
    const pair = this.#pairs.get(peer)
    if (pair === undefined) return null
    const sentAt = pair.sentAt.get(sequence)
    if (sentAt !== undefined) forget(pair.sentAt, sequence - 1)
    return sentAt ?? null
  }

  /** Returns the send time of the newest heartbeat that the peer has answered; -Infinity if there is none. */
  answeredSentAt(peer: DirId): number {
    return this.#pairs.get(peer)?.answered.sentAt ?? -Infinity
  }

  /** Returns the newest read round that the peer has answered; 0 if there is none. */
  answeredRound(peer: DirId): number {
    return this.#pairs.get(peer)?.answered.round ?? 0
  }

  /**
   * Returns the peer's last round-trip time in ms, or the age of its oldest unanswered heartbeat if that is greater. Returns Infinity
   * unless the peer has confirmed every group in which it follows this node.
   */
  latencyOf(peer: DirId): number {
    const pair = this.#pairs.get(peer)
    if (pair === undefined || pair.answered.sequence === 0 || pair.unquiesced.size > 0) return Infinity
    const [waiting] = pair.sent.values()
    const { at, sentAt } = pair.answered
    return Math.max(at - sentAt, waiting === undefined ? 0 : this.#deps.now() - waiting.sentAt)
  }

  /** True if more than half of `SENT_MAX` heartbeats to the peer are unanswered. */
  lags(peer: DirId): boolean {
    return (this.#pairs.get(peer)?.sent.size ?? 0) > SENT_MAX / 2
  }

  /** Groups that the newest answer of some peer does not confirm. */
  *unconfirmed(): Iterable<GroupId> {
    for (const { unquiesced } of this.#pairs.values()) for (const { led } of unquiesced) yield led.group
  }

  /** Returns the send time of the newest heartbeat that `receiver` has confirmed for the group; -Infinity if there is none. */
  confirmedSentAt(group: GroupId, receiver: number): number {
    const record = this.#records.get(group)?.find(({ led }) => led.receiver === receiver)
    if (record === undefined) return -Infinity
    return record.isConfirmed ? record.pair.answered.sentAt : record.steppedSentAt
  }

  /** Returns the arrival time of the newest answer from `receiver`, or -Infinity if that answer does not confirm the group. */
  confirmedAt(group: GroupId, receiver: number): number {
    const record = this.#records.get(group)?.find(({ led }) => led.receiver === receiver)
    return record?.isConfirmed === true ? record.pair.answered.at : -Infinity
  }

  #record(led: LedGroupUpdate, before: readonly LedRecord[]): LedRecord {
    const { peer, group, term, leader, receiver, commitIndex, capped } = led
    const pair = this.#pair(peer)
    const known = before.find(
      (old) =>
        old.pair === pair &&
        old.led.receiver === receiver &&
        old.led.term === term &&
        old.led.leader === leader,
    )
    if (known !== undefined) {
      if (known.commitIndex === commitIndex && known.capped === capped) return known
      known.commitIndex = commitIndex
      known.capped = capped
      pair.unacknowledged.add(bumpVersion(known))
      return known
    }
    const record: LedRecord = {
      led: { group, term, leader, receiver },
      pair,
      since: pair.sequence + 1,
      commitIndex,
      capped,
      version: 1,
      isConfirmed: false,
      steppedSequence: 0,
      steppedSentAt: -Infinity,
    }
    const replaced = pair.records.get(receiver)
    if (replaced !== undefined) this.#remove(replaced)
    pair.records.set(receiver, record)
    pair.byGroup.set(group, [...(pair.byGroup.get(group) ?? []), record])
    pair.unquiesced.add(record)
    pair.setChanged = true
    return record
  }

  #remove(record: LedRecord): void {
    const { pair, led } = record
    pair.unquiesced.delete(record)
    pair.unacknowledged.delete(record)
    const left = (pair.byGroup.get(led.group) ?? []).filter((one) => one !== record)
    if (left.length === 0) pair.byGroup.delete(led.group)
    else pair.byGroup.set(led.group, left)
    if (pair.records.get(led.receiver) !== record) return
    pair.records.delete(led.receiver)
    pair.setChanged = true
  }

  #unconfirm(record: LedRecord): void {
    if (!record.isConfirmed) return
    const { group } = record.led
    this.#deps.catchUp(group)
    record.isConfirmed = false
    record.pair.unquiesced.add(record)
    this.#deps.startTicking(group)
  }

  #pair(peer: DirId): ReceiverState {
    let pair = this.#pairs.get(peer)
    if (pair === undefined) {
      pair = newReceiverState(this.#deps.counterStart ?? 0)
      this.#pairs.set(peer, pair)
    }
    return pair
  }
}

const none: readonly DeferredInput[] = []

const newReceiverState = (sequence: number): ReceiverState => ({
  sequence,
  setNumber: 0,
  records: new Map(),
  byGroup: new Map(),
  setChanged: false,
  confirmedSet: -1,
  unacknowledged: new Set(),
  unquiesced: new Set(),
  sent: new Map(),
  sentAt: new Map(),
  answered: { sequence: 0, round: 0, sentAt: -Infinity, at: -Infinity, idleGraceMs: 0 },
})

/** Increments the record's version, so that an answer to an earlier version is ignored even if the values have changed back. */
function bumpVersion(record: LedRecord): LedRecord {
  record.version += 1
  return record
}

/** Returns the led groups to announce to this peer, sorted by group. */
function setOf(pair: ReceiverState): LedGroup[] {
  return [...pair.records.values()]
    .map(({ led }) => led)
    .toSorted((left, right) => left.group - right.group || left.receiver - right.receiver)
}

/** Deletes all sequence numbers up to `upTo`. Relies on the keys having been inserted in ascending order. */
function forget(bySequence: Map<number, unknown>, upTo: number): void {
  for (const sequence of bySequence.keys()) {
    if (sequence > upTo) return
    bySequence.delete(sequence)
  }
}
