// The sending side of the heartbeats between two nodes: led sets, commit indexes, and what an answer confirms (docs/internals/node.md,
// "Heartbeats").
import {
  type DirId,
  type GroupId,
  type LedGroup,
  limits,
  type HeartbeatAnswer,
  type PairHeartbeat,
} from '@quorate/protocol'
import type { DeferredInput } from './quiescible-replica.ts'

/** A group led here, as one peer has to know it. */
export interface LedGroupUpdate extends LedGroup {
  readonly peer: DirId
  /** At most the receiver's matchIndex: never more than it is known to hold. */
  readonly commitIndex: number
  /** True if more may be committed than the receiver is told, or if the leader does not know yet how much is. */
  readonly capped: boolean
}

/** A group in the led set of one peer. */
export interface LedRecord {
  readonly led: LedGroup
  readonly pair: ReceiverState
  /** Sequence of the first heartbeat that names this record. Answers to earlier ones do not speak of it. */
  readonly since: number
  commitIndex: number
  capped: boolean
  /** Counts the changes of `commitIndex` and `capped`. The receiver is told until it has answered the newest version. */
  version: number
  /** True while the peer's newest answer confirms the group: then answers do not step its leader. */
  isConfirmed: boolean
  /** The newest heartbeat whose confirmation the leader was stepped with: its sequence, and the time it left. */
  steppedSequence: number
  steppedSentAt: number
}

interface SentHeartbeat {
  readonly round: number
  readonly sentAt: number
  readonly setNumber: number
  readonly commits: readonly { readonly record: LedRecord; readonly version: number }[]
  /** How much longer than usual the answer to the next one may take. */
  readonly idleGraceMs: number
}

interface HeartbeatAck {
  readonly sequence: number
  readonly round: number
  readonly sentAt: number
  /** Monotonic ms at which the answer came. */
  readonly at: number
  readonly idleGraceMs: number
}

interface ReceiverState {
  sequence: number
  setNumber: number
  /** By receiver, as an incarnation is never used twice. */
  readonly records: Map<number, LedRecord>
  readonly byGroup: Map<GroupId, LedRecord[]>
  setChanged: boolean
  /** The set number that the receiver is known to hold. */
  confirmedSet: number
  /** Records whose commit index the receiver is not known to have heard. */
  readonly unacknowledged: Set<LedRecord>
  /** Records that the peer's newest answer does not confirm. */
  readonly unquiesced: Set<LedRecord>
  readonly sent: Map<number, SentHeartbeat>
  /** Send times by sequence. The peer's own heartbeats name the sequence that they answer, which gives stale reads their age. */
  readonly sentAt: Map<number, number>
  answered: HeartbeatAck
}

/**
 * By so much a heartbeat of a node at rest, and the answer to it, count as later than they came, as if the network had held them back:
 * timers leave the next ones as much time as under load.
 */
export const IDLE_GRACE_MS: number = limits.idleHeartbeatMs - limits.heartbeatMs

/** Heartbeats kept for their answers. Older ones are forgotten, and an answer to them confirms nothing. */
const SENT_MAX = 256

export interface HeartbeatSenderDeps {
  /** Monotonic ms. */
  readonly now: () => number
  /** Steps the group's replica with the confirmations that it missed, because they would be lost or something waits for them. */
  readonly catchUp: (group: GroupId) => void
  /** Lets the group's replica look at its own timers again. */
  readonly startTicking: (group: GroupId) => void
}

/**
 * One per node. Sequences count per peer and per boot of this node, and are never used twice.
 *
 * A record is *vouched* for while the newest answer of its peer confirms it. Answers do not step the leader of such a group. Before any
 * other step the leader hears the newest answer of each peer, at the time it came (`missed`). Only news steps it at once: the first
 * confirmation, and the last one before an exception or a silence.
 */
export class HeartbeatSender {
  readonly #pairs = new Map<DirId, ReceiverState>()
  readonly #records = new Map<GroupId, LedRecord[]>()
  readonly #deps: HeartbeatSenderDeps

  constructor(deps: HeartbeatSenderDeps) {
    this.#deps = deps
  }

  /** Called when the connection to the peer is new: the peer may have forgotten everything, so it is told again. Sequences go on. */
  reconnected(peer: DirId): void {
    const pair = this.#pair(peer)
    pair.confirmedSet = 0
    for (const record of pair.records.values()) pair.unacknowledged.add(bumpVersion(record))
  }

  /** Sets what all peers have to know of the group from now on; an empty list if it is not led here. */
  lead(group: GroupId, led: readonly LedGroupUpdate[]): void {
    const before = this.#records.get(group) ?? []
    if (before.length === 0 && led.length === 0) return
    const records = led.map((one) => this.#record(one, before))
    for (const old of before) if (!records.includes(old)) this.#remove(old)
    if (records.length === 0) this.#records.delete(group)
    else this.#records.set(group, records)
  }

  /** Returns the heartbeat that leaves now for `peer`. */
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
    // Written out field by field: a spread would cost more than everything else here, twenty times a second for each peer.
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

  /** Returns the number of the set that the heartbeat of that sequence spoke of; null if it is forgotten. */
  setNumberOf(peer: DirId, sequence: number): number | null {
    return this.#pairs.get(peer)?.sent.get(sequence)?.setNumber ?? null
  }

  /** Handles an answer. Returns false if it proves nothing: unknown, repeated, or about another set. */
  answered(peer: DirId, answer: HeartbeatAnswer): boolean {
    const pair = this.#pairs.get(peer)
    const sent = pair?.sent.get(answer.sequence)
    if (pair === undefined || sent === undefined) return false
    forget(pair.sent, answer.sequence)
    if (sent.setNumber !== answer.setNumber) {
      // The peer does not know the set, and may have forgotten it after it had confirmed it. Nothing else would make this node send it
      // again.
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

  /** Returns the newest confirmations with which the group's leader was not stepped yet, in the order in which they came. */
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

  /** True if all `peers` of the group confirm it, and each was heard within the time that CheckQuorum allows. */
  isQuiesced(group: GroupId, peers: number): boolean {
    const records = this.#records.get(group)
    return records !== undefined && records.length >= peers && records.every((record) => record.isConfirmed)
  }

  /**
   * Called at every tick. When a peer has fallen silent, its last confirmation reaches the leaders before they judge whether they still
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

  /** Returns when the heartbeat left; null if that is forgotten. */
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
   * Returns the ms that the newest answer of the peer took, or that the next one has taken already; Infinity if it did not confirm all that
   * is led here.
   */
  latencyOf(peer: DirId): number {
    const pair = this.#pairs.get(peer)
    if (pair === undefined || pair.answered.sequence === 0 || pair.unquiesced.size > 0) return Infinity
    const [waiting] = pair.sent.values()
    const { at, sentAt } = pair.answered
    return Math.max(at - sentAt, waiting === undefined ? 0 : this.#deps.now() - waiting.sentAt)
  }

  /** True if answers are due for more than half of the heartbeats that are kept. */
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

  /** Returns when the newest answer that confirms the group came from `receiver`; -Infinity while its answers do not. */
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
      pair = newReceiverState()
      this.#pairs.set(peer, pair)
    }
    return pair
  }
}

const none: readonly DeferredInput[] = []

const newReceiverState = (): ReceiverState => ({
  sequence: 0,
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

/** Gives the record a new version, so that an answer about an earlier one does not count, even if the values are the same again. */
function bumpVersion(record: LedRecord): LedRecord {
  record.version += 1
  return record
}

/** Returns the led set, ascending by group. */
function setOf(pair: ReceiverState): LedGroup[] {
  return [...pair.records.values()]
    .map(({ led }) => led)
    .toSorted((left, right) => left.group - right.group || left.receiver - right.receiver)
}

/** Deletes all sequences up to `upTo`. They were inserted in ascending order. */
function forget(bySequence: Map<number, unknown>, upTo: number): void {
  for (const sequence of bySequence.keys()) {
    if (sequence > upTo) return
    bySequence.delete(sequence)
  }
}
