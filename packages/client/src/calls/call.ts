// Operations on their way, and the requests in which their attempts travel. The two name each other, so they share a file.
import {
  type CommandForm,
  commandForms,
  type DraftChunk,
  type GroupId,
  type Outcome,
  REQUEST_HEAD_BYTES_MAX,
  type RelaxedRead,
  type Result,
  type SessionGrant,
  type SessionId,
  keyOfDraft,
  keysOfTransactionDraft,
  limits,
  quotedKey,
} from '@quorate/protocol'
import { ATTEMPTS_PER_DEADLINE } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import type { Alarm, AlarmStep } from '../time/timer-wheel.ts'
import { type DraftOwner, NO_DRAFT } from './drafts.ts'
import type { Age, AppliedAnswer, Failure } from './outcome.ts'
import type { Session } from './session.ts'
import type { PrecedingCommands } from '../api/command-sequence.ts'
import type { OperationBody } from './operation-body.ts'

/** A message names at most this many keys of a transaction. */
const KEYS_NAMED_MAX = 10

/** What a read of a client with a near cache tells the node. */
export interface NearReadOptions {
  /** The name of the key in the near cache. */
  readonly name: string
  /** The entry that the cache had when the call began. The call keeps it, as the cache may drop it before the node says "unchanged". */
  readonly known: Extract<Result, { type: 'entry' }> | null
  readonly remembers: boolean
}

/**
 * One operation: what it wants, by when, and what is known of its attempts. Thousands are under way at once, so one object holds all of
 * this: a subclass, not a callback, gets the end.
 */
export abstract class Call implements DraftOwner {
  readonly op: OperationBody['op'] | 'scan' | 'open'
  /** Null unless the call is a write. */
  readonly form: CommandForm | null
  /** Monotonic ms. A long turn of the event loop moves the deadline, as long as no attempt has left. */
  deadlineAt: number
  /** In which turn of the event loop it began, as `Deadlines` counts them. */
  turn = 0
  readonly timeoutMs: number
  /** Whether it is a write with a condition, which may not hold. */
  isConditional = false
  /** Whether it is a `set` with `evict: false`. */
  pins = false
  /** How a read may be relaxed; null for a linearizable read, and for writes. */
  how: RelaxedRead | null = null
  /** Null for writes, and for reads that do not use a near cache. */
  near: NearReadOptions | null = null
  chunk: DraftChunk = NO_DRAFT.chunk
  offset = 0
  length = 0
  extraOffsets: readonly number[] = NO_DRAFT.extraOffsets
  /** Null unless other commands travel in front of the call's own. */
  before: PrecedingCommands | null = null
  done = false
  /** The call waits for a session, for the end of a backoff, or for the answer to its newest attempt. */
  phase: 'new' | 'session' | 'backoff' | 'attempt' = 'new'
  /** The session that gave the call its name, which is `(session, sequence)`; null while it has none. */
  session: Session | null = null
  sequence = 0
  /** The request with the newest attempt. Only the end of this attempt begins another one; older ones may still bring an answer. */
  request: Request | null = null
  /** When the newest attempt has waited long enough, or the deadline has come: monotonic, whole ms. */
  wakeAt = 0
  /** The call's alarm while it is in no request. */
  pause: PauseAlarm | null = null
  /** Requests with older attempts that are open; almost always null. */
  older: Request[] | null = null
  /**
   * How many attempts left this process and were not refused. Each may still take effect: while there is one, the call keeps its name,
   * and ends as `unknown` unless an answer comes (docs/internals/sessions.md, "Outcomes").
   */
  openAttempts = 0
  /** How many attempts left this process. */
  attempts = 0
  /** Retries since the last backoff. */
  immediateRetries = 0
  /** How often in a row a node had no room for it. */
  overloadCount = 0
  /** Whether the next `OVERLOADED` ends it, unless an older attempt is open (`ABORT_IF_REFUSED`). */
  endsIfOverloaded = false
  /** Whether it travels in a section of its own, as a node might refuse or could not answer it together with others. */
  isUnbatched = false
  /** Addresses of the nodes that refused a stale read or kept it waiting; null until there is one. */
  triedAddresses: Set<string> | null = null
  lastFailure: Failure | null = null

  /**
   * `now` is the moment from which the deadline counts, monotonic ms. The arguments are plain, since an object of options would be
   * allocated for each call.
   */
  constructor(op: Call['op'], now: number, timeoutMs: number) {
    this.op = op
    this.form = op === 'get' || op === 'scan' || op === 'open' ? null : commandForms[op]
    this.deadlineAt = now + timeoutMs
    this.timeoutMs = timeoutMs
  }

  /** How many commands the call is on the wire. Each has a sequence and an answer of its own; the last answer is the call's. */
  get commands(): number {
    return 1 + this.extraOffsets.length
  }

  /** True for a command that nodes of an older version cannot read. */
  get needsLevel(): boolean {
    return this.form !== null && this.form.level !== 0
  }

  get kind(): 'write' | 'read' | 'open' {
    if (this.op === 'open') return 'open'
    return this.op === 'get' || this.op === 'scan' ? 'read' : 'write'
  }

  /** How long one attempt waits before the next one begins beside it, ms. */
  get attemptMs(): number {
    return this.timeoutMs / ATTEMPTS_PER_DEADLINE
  }

  /**
   * Whether an end of this request still concerns the call. Not if the call is over, or goes on under another name: then its shard never
   * executes the former one.
   */
  awaits(request: Request): boolean {
    return this.request === request || (this.older !== null && this.older.includes(request))
  }

  /** Names the keys of the call for a message, with a space in front; empty if it has none. */
  target(): string {
    if (this.length === 0) return ''
    if (this.op !== 'transact')
      return ` the key ${quotedKey(keyOfDraft(this, this.op === 'get' ? 'read' : 'write'))}`
    const keys = keysOfTransactionDraft(this)
    const more = keys.length > KEYS_NAMED_MAX ? ` and ${keys.length - KEYS_NAMED_MAX} more` : ''
    return ` all of the keys ${keys.slice(0, KEYS_NAMED_MAX).map(quotedKey).join(', ')}${more}`
  }

  /** Returns the group that the call is for; 0 while the map assigns none. */
  abstract groupIn(topology: Topology): GroupId

  /** Ends the call with an answer. Either this or `failed` is called, once, with `done` set. */
  abstract applied(answer: AppliedAnswer, group: GroupId, age: Age): void
  /** Ends the call without an answer. */
  abstract failed(failure: Failure, outcome: Outcome): void
}

/** The wheel wakes all calls of a request together, or a single call that is in none. */
export type CallAlarm = Request | PauseAlarm

/** The alarm of a call that is in no request, since it waits before a retry or for a session. */
export class PauseAlarm implements Alarm<CallAlarm> {
  readonly call: Call
  step: AlarmStep<CallAlarm> | null = null
  previous: CallAlarm | null = null
  next: CallAlarm | null = null

  constructor(call: Call) {
    this.call = call
  }
}

/** The node to which a request travels. */
export interface Destination {
  readonly address: string
  /** Whether the node knows that slots move: it takes marked commands, and tells where slots went that it refuses. */
  readonly supportsMoves: boolean
  /** Returns the grant that the node sent with a session which it has just opened, or null. */
  takeGrant(session: SessionId): SessionGrant | null
  /** Ends a request of which nothing more is wanted, and returns the calls that were in it. */
  end(request: Request): readonly Call[]
  /** Is told that an attempt which left at `sentAt` has waited long enough, monotonic ms. */
  suspect(sentAt: number): void
}

/**
 * Calls of one group that travel to one node in one section and are answered together. It is one attempt of each of them: call and request
 * together identify an attempt. It is also the one alarm for all its calls, as there are thousands of calls and dozens of requests.
 */
export class Request implements Alarm<CallAlarm> {
  step: AlarmStep<CallAlarm> | null = null
  previous: CallAlarm | null = null
  next: CallAlarm | null = null
  /** When the first of the calls has waited long enough, monotonic ms. */
  alarmAt: number = Number.POSITIVE_INFINITY
  readonly destination: Destination
  readonly group: GroupId
  /** The session of all its commands; null for reads and for the command that opens a session. */
  readonly session: Session | null
  /** An attempt of each call is open, and its slot may have left the shard: the shard is to settle the call's name, one way or the other. */
  readonly settles: boolean
  /** The commands are marked, as the node knows marks: `MOVED` as an answer says that nothing under their names is ever executed. */
  isMarked = false
  /** How its reads may be relaxed; null for linearizable reads, and always if the node knows no others. */
  how: RelaxedRead | null
  /** What the node is told of the near cache, which is the same for all calls; null if nothing, and always if the node knows no near caches. */
  near: 'versions' | 'remembers' | null
  /** The calls, in the order of the answers; empty when the request is over. */
  calls: Call[] = []
  /** Size of the calls' drafts. */
  draftBytes = 0
  /** How many commands the calls are on the wire: the node gives as many answers. */
  commands = 0
  /**
   * `queued`: not a byte has left. `sent`: the calls may take effect, until a refusal says otherwise. `over`: it was answered, refused or
   * never sent, or nobody waits for it any more.
   */
  state: 'queued' | 'sent' | 'over' = 'queued'
  /** Set when the request leaves, as are the next two. */
  id = 0
  /** Monotonic ms. */
  sentAt = 0
  /** The same moment by the wall clock; set only for reads that use a near cache. */
  sentAtWall = 0
  /** Epoch of the shard map that chose the destination. */
  mapEpoch = 0
  /** How many calls still wait for an answer. */
  #waiting = 0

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

  /** Whether the call fits too. A request holds 1,000 commands and 1 MiB, or a single call of any size. */
  canFit(call: Call): boolean {
    return (
      this.state === 'queued' &&
      this.commands + call.commands <= limits.sectionCommands &&
      this.draftBytes + call.length + REQUEST_HEAD_BYTES_MAX <= limits.entryBytes
    )
  }

  join(call: Call): void {
    this.calls.push(call)
    this.draftBytes += call.length
    this.commands += call.commands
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
   * Marks the request as over, and returns its calls. The request keeps none of them: the maps that held it leave a chain of old tables
   * behind, and one that V8 has moved to its old space would keep alive all that its requests refer to until the next full collection.
   */
  end(): readonly Call[] {
    const { calls } = this
    this.state = 'over'
    this.calls = []
    return calls
  }

  /** Lets go of a call that is over, or that goes on elsewhere before anything left. Ends the request if no call waits for it any more. */
  forget(call: Call): void {
    if (this.state === 'queued') {
      this.calls.splice(this.calls.indexOf(call), 1)
      this.draftBytes -= call.length
      this.commands -= call.commands
      if (this.calls.length === 0) this.destination.end(this)
    } else {
      this.#waiting -= 1
      if (this.state === 'sent' && this.#waiting === 0) this.destination.end(this)
    }
  }
}
