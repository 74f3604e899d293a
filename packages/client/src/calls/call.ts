// Calls (operations in flight) and the requests that carry their attempts. The two classes reference each other, so they are in one file.
import {
  type AbortCheck,
  type Answer,
  type CommandForm,
  commandForms,
  type DraftChunk,
  type GroupId,
  type Outcome,
  REQUEST_HEAD_BYTES_MAX,
  type RelaxedRead,
  type Result,
  SECTION_VERSION,
  type SessionGrant,
  type SessionId,
  keyOfDraft,
  keysOfTransactionDraft,
  limits,
  isTagStateKey,
} from '@quorate/protocol'
import { ATTEMPTS_PER_DEADLINE } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import type { Alarm, AlarmStep } from '../time/timer-wheel.ts'
import { type DraftOwner, NO_DRAFT } from './drafts.ts'
import type { Age, AppliedAnswer, Failure } from './outcome.ts'
import type { Session } from './session.ts'
import type { QueueEntry, WindowedWrite, WriteWindow } from './write-window.ts'
import type { PrecedingCommands } from '../api/command-sequence.ts'
import type { OperationBody, SnapshotRead } from './operation-body.ts'
import type { KeyPlace } from './key-queue.ts'

/** The maximum number of a transaction's keys that an error message lists. */
const KEYS_NAMED_MAX = 10

/** The near cache information that accompanies a read. */
export interface NearReadOptions {
  /** The string under which the near cache stores the key. */
  readonly name: string
  /**
   * The cached entry at the start of the call. The call holds on to it, because the near cache may evict it before the node responds
   * "unchanged".
   */
  readonly known: Extract<Result, { type: 'entry' }> | null
  readonly remembers: boolean
}

/** A call's search for the leader of `group`, which began at the monotonic time `since`. */
interface LeaderWait {
  readonly group: GroupId
  since: number
  failures: number
  hasMetFailedNode: boolean
}

/**
 * One operation in flight: its command, its deadline and the state of its attempts. Thousands are in flight at once, so all state is in one
 * object, and completion is handled by subclass methods instead of callbacks.
 */
export abstract class Call implements DraftOwner {
  readonly op: OperationBody['op'] | 'scan' | 'open' | 'program'
  /** Null unless the call is a command of the log. */
  readonly form: CommandForm | null
  /** The deadline in monotonic ms. It is extended if a blocked event loop delays the first attempt, and by `extendDeadline`. */
  deadlineAt: number
  /** The event loop turn in which the call started, as numbered by `Deadlines`. */
  turn = 0
  readonly timeoutMs: number
  /** Whether the call is a conditional write. */
  isConditional = false
  /** Whether the call is a command with `evict: false`. */
  pins = false
  /** The options of a lease or stale read; null for linearizable reads and for writes. */
  how: RelaxedRead | null = null
  /** Null for writes, and for reads that do not use a near cache. */
  near: NearReadOptions | null = null
  /** Whether the call is a read that needs only the header of the value. Invariant: `near` is then null. */
  isHeaderRead = false
  chunk: DraftChunk = NO_DRAFT.chunk
  offset = 0
  length = 0
  extraOffsets: readonly number[] = NO_DRAFT.extraOffsets
  /** Commands that are sent just before the call's own command, or null if there are none. */
  before: PrecedingCommands | null = null
  /** Null unless the call is a read of a transaction. */
  snapshot: SnapshotRead | null = null
  /** The number of changes of a `transact`; 0 for other calls. */
  changes = 0
  done = false
  /**
   * The call waits for an earlier call on its keys (`held`), in its shard's window, for the end of a backoff, for an answer, or for the
   * call that sends it (`bundled`).
   */
  phase: 'new' | 'held' | 'window' | 'backoff' | 'attempt' | 'bundled' = 'new'
  /** The session of the write, which is identified by `(session, sequence)`; null while no sequence number is assigned. */
  session: Session | null = null
  sequence = 0
  batch: WindowedWrite<Call>['batch'] = null
  /** Only `WriteWindow` changes these two. */
  window: WriteWindow<Call> | null = null
  queueEntry: QueueEntry<Call> | null = null
  /** Only `CallOrder` changes these two. Null for a call that needs no order; otherwise its place in the queue of one of its keys. */
  place: KeyPlace<Call> | null = null
  /** The `Command.predecessor` of the latest attempt; 0 = none. */
  predecessor = 0
  /** The request that carries the latest attempt. Only this attempt can trigger a retry, but older attempts may still deliver an answer. */
  request: Request | null = null
  /** When the latest attempt times out, the pause ends or the deadline passes, whichever is first. Monotonic time in whole ms. */
  wakeAt = 0
  /** The call's own alarm, used while the call is not part of a request. */
  pause: PauseAlarm | null = null
  /** Requests that carry earlier attempts which may still take effect; almost always null. */
  older: Request[] | null = null
  /**
   * The number of attempts that were sent and not refused, and so may still take effect. While this is above 0, the call keeps its sequence
   * number, and its outcome is `unknown` unless an answer arrives (docs/internals/sessions.md, "Outcomes").
   */
  openAttempts = 0
  /** The number of attempts sent. */
  attempts = 0
  /** Retries since the last backoff. */
  immediateRetries = 0
  /** The number of consecutive `OVERLOADED` refusals. */
  overloadCount = 0
  /** Whether the call serves several callers. It then ends at a refusal that may concern only one of them, and each tries alone. */
  isShared = false
  /**
   * Whether the call is sent in its own request, because a node might refuse it, or be unable to answer it, when batched with other calls.
   */
  isUnbatched = false
  sectionVersion: number = SECTION_VERSION
  /** Addresses of the nodes that refused this stale read or did not answer it in time. Allocated on first use. */
  triedAddresses: Set<string> | null = null
  lastFailure: Failure | null = null
  /** Null unless an attempt has found no leader. Only `ElectionDetector` changes it. */
  leaderWait: LeaderWait | null = null

  /**
   * `now` is the monotonic time in ms from which the timeout is measured. The arguments are positional to avoid allocating an options
   * object per call.
   */
  constructor(op: Call['op'], now: number, timeoutMs: number) {
    this.op = op
    this.form = op === 'get' || op === 'scan' || op === 'open' || op === 'program' ? null : commandForms[op]
    this.deadlineAt = now + timeoutMs
    this.timeoutMs = timeoutMs
  }

  /** The number of wire commands in the call. Each has its own sequence number and answer, and the last answer is the call's result. */
  get commands(): number {
    return 1 + this.extraOffsets.length
  }

  /** The call that has the attempts and the sequence number. */
  get sent(): Call {
    return this
  }

  get kind(): 'write' | 'read' | 'open' {
    if (this.op === 'open') return 'open'
    return this.op === 'get' || this.op === 'scan' ? 'read' : 'write'
  }

  /** How long to wait for an attempt before checking whether another could help, in ms. */
  get attemptMs(): number {
    return this.timeoutMs / ATTEMPTS_PER_DEADLINE
  }

  /**
   * Whether the call still needs this request's result. False after the call has finished. Also false after it has switched to a new
   * sequence number, because the shard will never execute the old number.
   */
  awaits(request: Request): boolean {
    return this.request === request || (this.older !== null && this.older.includes(request))
  }

  /** Stops waiting for the latest attempt. If `request` was sent, it may still take effect, and its answer still counts. */
  leaveAttempt(request: Request): void {
    this.request = null
    if (request.state === 'queued') request.forget(this)
    else (this.older ??= []).push(request)
  }

  /**
   * Takes up an earlier attempt that is unanswered on this connection, or on an earlier connection to the node that is not silent. Returns
   * null if there is none. TCP does not lose the first copy, so a second one could only add load (rule 56).
   */
  resumeAttempt(destination: Destination, group: GroupId, now: number): Request | null {
    const { older } = this
    if (older === null) return null
    const at = older.findIndex(
      (one) =>
        one.state === 'sent' &&
        one.group === group &&
        one.destination.address === destination.address &&
        (one.destination === destination || !one.destination.isSilent(now)),
    )
    return at === -1 ? null : (older.splice(at, 1)[0] ?? null)
  }

  /** Gives up all attempts, so that their answers no longer reach the call. */
  forgetAttempts(): void {
    this.request?.forget(this)
    if (this.older !== null) for (const request of this.older) request.forget(this)
    this.request = null
    this.older = null
  }

  /** Only the writes and programs of the Redis port have one. */
  get abortCheck(): AbortCheck | undefined {
    return undefined
  }

  /** Whether the write counts towards the bytes of its shard's `WriteWindow`. The Redis port has its own limits, which are fair to its clients. */
  get needsRoom(): boolean {
    return false
  }

  /** Whether the call sends calls on collections. See `CarrierCall`. */
  get isCarrier(): boolean {
    return false
  }

  /** Whether the write ends when its own quota of pinned entries is full, as a Redis command does, instead of waiting for a deletion. */
  get failsWhenFull(): boolean {
    return false
  }

  /** True if the caller no longer wants the call, which must then make no further attempt. */
  get isAborted(): boolean {
    return this.abortCheck?.(this.openAttempts > 0) === true
  }

  /** Called when the deadline has passed. Returns true if the call has moved its deadline and goes on. */
  extendDeadline(_now: number): boolean {
    return false
  }

  /** The keys of a call that has a draft. */
  get keys(): readonly Uint8Array[] {
    if (this.op === 'transact') return keysOfTransactionDraft(this)
    return this.snapshot?.keys ?? [keyOfDraft(this, this.op === 'get' ? 'read' : 'write')]
  }

  /** Describes the call's keys for an error message, with a leading space. Returns an empty string if the call has no key. */
  target(quote: (key: Uint8Array) => string): string {
    if (this.length === 0) return ''
    const stored = this.keys
    // The user never wrote such a key, so neither its prefix nor `error.key` would show the cause.
    if (stored.every(isTagStateKey)) return ' the state of tags; set tagScope to a prefix of the token'
    const keys = [...new Set(stored.map(quote))]
    if (this.op !== 'transact' && this.snapshot === null) return ` the key ${keys.join('')}`
    const more = keys.length > KEYS_NAMED_MAX ? ' and more' : ''
    return ` all of the keys ${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more}`
  }

  /** Returns the call's target group, or 0 while the shard map does not assign one. */
  abstract groupIn(topology: Topology): GroupId

  /** Receives the answers to all commands but the last, just before that command's answer. */
  precedingAnswered(answers: readonly Answer[]): void {
    if (this.before !== null) this.before.answers = answers
    if (this.snapshot !== null) this.snapshot.answers = answers
  }

  /** Completes the call with an answer. Exactly one of `applied` and `failed` is called, once, after `done` is set. */
  abstract applied(answer: AppliedAnswer, group: GroupId, age: Age): void
  /** Ends the call without an answer. */
  abstract failed(failure: Failure, outcome: Outcome): void
}

/** An entry in the timer wheel. It wakes either the calls of a request, or a single call that is not part of a request. */
export type CallAlarm = Request | PauseAlarm

/** The alarm of a call that is not part of a request, because it is backing off or waiting in a write window. */
export class PauseAlarm implements Alarm<CallAlarm> {
  readonly call: Call
  step: AlarmStep<CallAlarm> | null = null
  previous: CallAlarm | null = null
  next: CallAlarm | null = null

  constructor(call: Call) {
    this.call = call
  }
}

/** The node that a request is sent to. */
export interface Destination {
  readonly address: string
  /** When the node's last bytes arrived, in monotonic ms. */
  readonly lastContactAt: number
  /** Returns the proof of ownership (grant) that the node sent along with a newly opened session, or null. */
  takeGrant(session: SessionId): SessionGrant | null
  /** Ends a request for which no call waits any more. */
  abandon(request: Request): void
  /** Whether the node owes this client a frame, and even its keepalive is overdue. */
  isSilent(now: number): boolean
  /** Called when a call has waited for `attemptMs` in a request that was sent. Returns true if the call should try another node. */
  attemptTimedOut(call: Call, request: Request, now: number): boolean
}

/**
 * A batch of calls for one group, which is sent to one node as a single section and answered as a unit. A call and a request together
 * identify one attempt. The request also acts as the single alarm for all its calls, because there are thousands of calls but only dozens
 * of requests.
 */
export class Request implements Alarm<CallAlarm> {
  step: AlarmStep<CallAlarm> | null = null
  previous: CallAlarm | null = null
  next: CallAlarm | null = null
  /** The earliest `wakeAt` of the request's calls, in monotonic ms. */
  alarmAt: number = Number.POSITIVE_INFINITY
  readonly destination: Destination
  readonly group: GroupId
  /** The session of all commands in the request; null for reads and for the command that opens a session. */
  readonly session: Session | null
  /**
   * True if the request must resolve earlier attempts: each call has an attempt that may still take effect, and its slot may have moved
   * away. The shard then makes a final decision: its answer `MOVED` guarantees that the sequence number is never executed.
   */
  readonly settles: boolean
  /** The options of lease or stale reads; null for linearizable reads. */
  readonly how: RelaxedRead | null
  /** The near cache mode sent to the node, which is the same for all calls; null if the calls use no near cache. */
  readonly near: 'versions' | 'remembers' | null
  /** The calls, in the same order as their answers. Emptied when the request ends. */
  calls: Call[] = []
  /** Total size of the calls' encoded commands or keys. */
  draftBytes = 0
  /** The total number of wire commands in the calls. The node sends one answer per command. */
  commands = 0
  /**
   * The request's lifecycle:
   * - `queued`: nothing has been sent.
   * - `sent`: the calls may take effect unless the node refuses them.
   * - `over`: the request was answered, refused, dropped before sending, or abandoned by all its calls.
   */
  state: 'queued' | 'sent' | 'over' = 'queued'
  /** Set when the request is sent, as are `sentAt` and `sentAtWall`. */
  id = 0
  /** Monotonic time in ms. */
  sentAt = 0
  /** The wall-clock time of sending; set only for reads that use a near cache. */
  sentAtWall = 0
  /** Epoch of the shard map that chose the destination. */
  mapEpoch = 0
  /** How many calls still wait for an answer. */
  #waiting = 0
  /** The changes of all transactions that have joined. A shard applies a request in one turn, so they have the limit of commands. */
  #changes = 0

  constructor(
    destination: Destination,
    group: GroupId,
    { session, how, near }: Pick<Call, 'session' | 'how' | 'near'>,
    settles: boolean,
  ) {
    this.destination = destination
    this.group = group
    this.settles = settles
    this.session = session
    this.how = how
    this.near = near === null ? null : near.remembers ? 'remembers' : 'versions'
  }

  /** Whether the call can be added. A request holds up to 1,000 commands and 1 MiB, or a single call of any size. */
  canFit(call: Call): boolean {
    return (
      this.state === 'queued' &&
      this.commands + call.commands <= limits.sectionCommands &&
      this.#changes + call.changes <= limits.sectionCommands &&
      this.draftBytes + call.length + REQUEST_HEAD_BYTES_MAX <= limits.entryBytes
    )
  }

  join(call: Call): void {
    this.calls.push(call)
    this.draftBytes += call.length
    this.commands += call.commands
    this.#changes += call.changes
  }

  /** Marks the request as sent: from now on its calls may take effect. */
  markSent(id: number, sentAt: number, mapEpoch: number): void {
    this.state = 'sent'
    this.id = id
    this.sentAt = sentAt
    this.mapEpoch = mapEpoch
    this.#waiting = this.calls.length
    for (const call of this.calls) {
      call.attempts += 1
      call.openAttempts += 1
    }
  }

  /**
   * Ends the request and returns its calls.
   *
   * The request drops its references so that the calls can be collected early. V8 may keep the request itself alive until the next full GC,
   * through obsolete hash tables of a `Map` that held it.
   */
  end(): readonly Call[] {
    const { calls } = this
    this.state = 'over'
    this.calls = []
    return calls
  }

  /** Removes a call that has finished, or that is rerouted before the request was sent. Ends the request once no call is waiting for it. */
  forget(call: Call): void {
    if (this.state === 'queued') {
      this.calls.splice(this.calls.indexOf(call), 1)
      this.draftBytes -= call.length
      this.commands -= call.commands
      if (this.calls.length === 0) this.destination.abandon(this)
    } else {
      this.#waiting -= 1
      if (this.state === 'sent' && this.#waiting === 0) this.destination.abandon(this)
    }
  }
}
