// Starts user operations within the client's in-flight limits, and notifies observers when they end.
import assert from 'node:assert/strict'
import {
  type GroupId,
  type Outcome,
  type Program,
  type Reply,
  keyOfDraft,
  limits,
  slotOf,
} from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { keyBytes, borrowKeyBytes } from '../api/key.ts'
import { nameInPlace, withNamedRejection } from '../api/named-error.ts'
import { type Key, type OperationEvent, type OperationOptions, checkedTimeout } from '../api/options.ts'
import type { Call } from '../calls/call.ts'
import type { Drafts } from '../calls/drafts.ts'
import { aborted, clientClosed, clientOverloaded, errorOf } from '../calls/failures.ts'
import { type Age, type AppliedAnswer, type CallResult, type Failure, rawValue } from '../calls/outcome.ts'
import {
  isStaleRead,
  methodOf,
  singleKeyOf,
  type ReadBody,
  type OperationBody,
  type ProgramOperation,
  valueBytesOf,
} from '../calls/operation-body.ts'
import type { Generation, PendingWork } from '../calls/pending-work.ts'
import { ProgramCall, type Sharing } from '../calls/program-call.ts'
import { OUTSTANDING_BYTES_MAX, OUTSTANDING_OPERATIONS_MAX } from '../limits.ts'
import { copyOf, nearName } from '../near/near-cache.ts'
import { inCurrentContext } from '../observe/async-context.ts'
import { commandChannel } from '../observe/channels.ts'
import type { Events } from '../observe/events.ts'
import { failedEvent } from '../observe/failed-event.ts'
import { traced } from '../observe/tracing.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { KeyScanDeps } from '../scan/key-scan.ts'
import { PageCall, type ScanPageRequest } from '../scan/page-call.ts'
import { pageIn, type FetchedPage } from '../scan/scan.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { isLarge } from '../values/large-value.ts'
import { isBytes } from '../values/realm.ts'
import type { CallDispatcher } from './call-dispatcher.ts'
import type { LargeValues } from './large-values.ts'
import type { NearCacheReader, NearCacheHit } from './near-cache-reader.ts'
import { type AnswerMapper, type CallOwner, describeWrite, UserCall } from './user-call.ts'
import { UNORDERED, type UnorderedOption } from '../api/unordered.ts'
import type { KeyQueues, ReservedPlaces } from '../calls/key-queues.ts'
import { Observers } from './observers.ts'
import { UserPrograms } from './user-programs.ts'

export interface UserOperationsDeps {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly work: PendingWork
  readonly large: LargeValues
  readonly topology: Topology
  readonly events: Events
  readonly timeoutMs: number
  /** Null for a client without a near cache. */
  readonly memory: NearCacheReader | null
  readonly observer: ((event: OperationEvent) => void) | undefined
}

/** The operations of one `getMany`, `setMany` or `delMany`. */
export interface Batch {
  /** The monotonic time in ms from which the timeout of all operations is measured. */
  startedAt: number
  /** Whether the operations have a window of their own within their shards' write windows. */
  readonly isQueued: boolean
  /** True until the batch's first operation has started. */
  isNew: boolean
  /** A batch is pending work even between two of its operations. */
  readonly generation: Generation
  /** The places of the writes that could not start at once. */
  reservation: ReservedPlaces | null
}

/** The operations on a user's keys, which a database changes. */
export type KeyOperations = Pick<
  UserOperations,
  'run' | 'runCleanup' | 'runProgram' | 'fromNearCache' | 'page' | 'keyPage'
>

export class UserOperations implements CallOwner {
  readonly order: KeyQueues
  readonly #calls: CallDispatcher
  readonly #work: PendingWork
  readonly #large: LargeValues
  readonly #drafts: Drafts
  readonly #topology: Topology
  readonly #timeoutMs: number
  readonly #memory: NearCacheReader | null
  readonly #observers: Observers
  readonly #programs: UserPrograms
  /** Total size of the keys and values of all operations in flight. */
  #bytes = 0
  /** The number of operations in flight. */
  #count = 0
  #closed = false
  #batch: Batch | null = null
  /** The batches that started in this event loop turn. */
  #newBatches: Batch[] = []

  constructor(options: UserOperationsDeps) {
    this.order = options.calls.order.queues
    this.#calls = options.calls
    this.#work = options.work
    this.#large = options.large
    this.#drafts = options.calls.drafts
    this.#topology = options.topology
    this.#timeoutMs = options.timeoutMs
    this.#memory = options.memory
    this.#observers = new Observers(options.observer, options.events)
    this.#programs = new UserPrograms(options, this, this.#observers)
    options.calls.deadlines.onTurnEnd = (delayMs) => this.#endTurn(delayMs)
  }

  close(): void {
    this.#closed = true
    this.#programs.close()
  }

  #operationBegan(): Generation {
    this.#count += 1
    return this.#work.begin()
  }

  #operationEnded(generation: Generation | null): void {
    assert(generation !== null, 'an operation has ended before it began')
    this.#count -= 1
    this.#work.end(generation)
  }

  get isIdle(): boolean {
    return this.#count === 0
  }

  /** True if the operations or bytes in flight have reached half of the client's limit. */
  get isHalfFull(): boolean {
    return 2 * this.#count >= OUTSTANDING_OPERATIONS_MAX || 2 * this.#bytes >= OUTSTANDING_BYTES_MAX
  }

  /**
   * Opens a batch whose timeout starts now. Must be paired with `closeBatch`. With `isQueued`, operations are sent only as fast as their
   * shards answer.
   */
  openBatch(isQueued: boolean): Batch {
    const generation = this.#work.begin()
    return { startedAt: this.#calls.now, isQueued, isNew: true, generation, reservation: null }
  }

  closeBatch({ generation, reservation }: Batch): void {
    if (reservation !== null) this.order.release(reservation)
    this.#work.end(generation)
  }

  /** Runs `start`, and adds every operation that it starts synchronously to the batch. */
  inBatch(batch: Batch, start: () => void): void {
    const outer = this.#batch
    this.#batch = batch
    try {
      if (batch.reservation === null) start()
      else this.order.within(batch.reservation, start)
    } finally {
      this.#batch = outer
    }
  }

  /**
   * Runs one operation. By the deadline, it either resolves with the answer as converted by `map`, or rejects with a `QuorateError`.
   * @throws QuorateError `KEY_INVALID`, `ARGUMENT_INVALID`, `not-done`.
   */
  run<T>(
    key: Key,
    body: OperationBody,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
  ): Promise<T> {
    if (commandChannel.hasSubscribers) return this.#startTraced(key, body, options, map, false)
    return this.#start(key, body, options, map)
  }

  /**
   * Serves a read from the near cache, or returns null. The caller then falls back to `run`, which queries a node or reports why the call
   * is invalid.
   * @throws QuorateError `ARGUMENT_INVALID`, `VALUE_INVALID`, `not-done`.
   */
  fromNearCache<T>(
    key: Key,
    body: ReadBody,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
  ): Promise<T> | null {
    const { how, isNear, method = 'get' } = body
    const memory = this.#memory
    if (memory === null || how === null || !isNear || this.#closed || options.signal?.aborted === true)
      return null
    if (typeof key !== 'string' && !isBytes(key)) return null
    checkedTimeout(options.timeout, this.#timeoutMs)
    const found =
      how.consistency === 'lease'
        ? memory.lease(key)
        : how.maxAge === null
          ? null
          : memory.stale(nearName(key), how.maxAge)
    if (found === null) return null
    // The near cache reports all its reads as hits. Those without a method belong to `getOrSet` or to tags, which correct them themselves.
    if (body.method !== undefined && rawValue(found.answer) === null)
      this.#calls.links.corrections.recount('hit', found.answer.result.type === 'entry' ? 'nothing' : 'miss')
    if (!commandChannel.hasSubscribers)
      return memory.resolve(withNamedRejection(this.#serveHit(key, found, options, map), method, key))
    const mapInCall = inCurrentContext(map)
    const hit = traced(keyBytes(key), 'get', options, async (bytes, tracedOptions) =>
      memory.resolve(this.#serveHit(bytes, found, tracedOptions, mapInCall)),
    )
    return withNamedRejection(hit, method, key)
  }

  #serveHit<T>(
    key: Key,
    { answer, cached, age }: NearCacheHit,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
  ): T {
    if (this.#observers.has(options)) {
      const { position, result } = copyOf(answer)
      const { group } = cached
      const event = {
        op: 'get',
        key: keyBytes(key),
        outcome: 'ok',
        code: null,
        group,
        position,
        result,
        attempts: 0,
      } as const
      this.#observers.notify(options, age === undefined ? event : { ...event, age })
    }
    return map(answer, age, age === undefined ? cached : undefined, options)
  }

  /** Like `run`, but also allowed while the client is closing, so that the client can clean up after itself. */
  runCleanup<T>(
    key: Key,
    body: OperationBody,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
  ): Promise<T> {
    if (commandChannel.hasSubscribers) return this.#startTraced(key, body, options, map, true)
    return this.#start(key, body, options, map, true)
  }

  #startTraced<T>(
    key: Key,
    body: OperationBody,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
    isCleanup: boolean,
  ): Promise<T> {
    // The mapper runs in a socket's callback, and may start further operations of the same call to check tags.
    const mapInCall = inCurrentContext(map)
    return traced(keyBytes(key), body.op, options, (bytes, tracedOptions) =>
      this.#start(isBytes(key) ? bytes : key, body, tracedOptions, mapInCall, isCleanup),
    )
  }

  #start<T>(
    given: Key,
    body: OperationBody,
    options: OperationOptions<Duration>,
    map: AnswerMapper<T>,
    isCleanup: boolean = false,
  ): Promise<T> {
    const timeoutMs = checkedTimeout(options.timeout, this.#timeoutMs)
    const { signal } = options
    const isAborted = signal?.aborted === true
    // These bytes may be in a scratch buffer that the next key overwrites, so no user code may run until `#drafts.write` has copied them.
    const key = borrowKeyBytes(given)
    const bytes = key.byteLength + valueBytesOf(body)
    const refusal = isAborted ? aborted(signal) : this.#refusal(bytes, isCleanup)
    if (refusal !== null) {
      if (this.#observers.has(options))
        this.#observers.notify(
          options,
          failedEvent(body.op, new Uint8Array(key), refusal.code, 'not-done', 0),
        )
      return Promise.reject(
        nameInPlace(errorOf(refusal, 'not-done'), methodOf(body), singleKeyOf(body, given)),
      )
    }
    const batch = this.#batch
    const now = batch === null ? this.#calls.now : batch.startedAt
    const call = new UserCall(given, body, now, timeoutMs, this, options, map)
    if (body.op === 'get') this.#describeRead(call, given, body, now)
    else describeWrite(call, body)
    call.slot = slotOf(key)
    call.bytes = bytes
    const group = this.#topology.groupOf(call.slot)
    const isLargeSet = body.op === 'set' && isLarge(body.value)
    // A large value travels in a program, so its draft only keeps the key for observers.
    this.#drafts.write(call, group, key, isLargeSet ? { op: 'del', condition: body.condition } : body)
    call.generation = this.#operationBegan()
    this.#bytes += bytes
    if (isLargeSet) {
      this.#drafts.isolate(call)
      call.program = this.#large.prepareWrite(call, new Uint8Array(key), body)
      if (call.program === null) return call.promise as Promise<T>
    }
    const { [UNORDERED]: unordered } = options as UnorderedOption
    if (unordered !== true && !isStaleRead(call.how))
      this.#calls.order.enter(sentFor(call), key, body, unordered === 'lease')
    if (batch === null) this.#send(call, now)
    else this.#enter(call, batch)
    if (signal !== undefined && !sentFor(call).done)
      call.stopListening = onAbort(signal, () => this.#calls.fail(sentFor(call), aborted(signal)))
    // The cast is safe because the promise resolves with the return value of `map`.
    return call.promise as Promise<T>
  }

  #send(call: UserCall, now: number): void {
    if (call.program === null) this.#calls.start(call, now)
    else this.#large.start(call.program, call)
  }

  #describeRead(
    call: UserCall,
    key: Key,
    { how, isNear, keepsHead, isHeaderRead, snapshot }: ReadBody,
    now: number,
  ): void {
    call.how = how
    if (snapshot !== undefined) call.snapshot = snapshot
    call.fetchesLarge = keepsHead !== true
    if (isHeaderRead === true) call.isHeaderRead = true
    else if (isNear && this.#memory !== null)
      call.near = this.#memory.cache.readOptions(nearName(key), how?.consistency === 'lease', now)
  }

  #enter(call: UserCall, batch: Batch): void {
    if (batch.isNew) this.#newBatches.push(batch)
    batch.isNew = false
    if (batch.isQueued) sentFor(call).batch = { id: batch, bytes: call.bytes }
    this.#send(call, this.#calls.now)
  }

  /** After an event loop stall, gives a batch's unstarted operations as much more time as its started operations. */
  #endTurn(delayMs: number): void {
    if (this.#newBatches.length === 0) return
    const batches = this.#newBatches
    this.#newBatches = []
    for (const batch of batches) batch.startedAt += delayMs
  }

  applied(call: UserCall, answer: AppliedAnswer, group: GroupId, age: Age): void {
    this.#ended(call)
    if (this.#observers.has(call.options)) this.#observers.applied(call, answer, group, age)
    this.#drafts.release(call)
  }

  foundHead(call: UserCall, version: number, age: Age): void {
    this.#drafts.isolate(call)
    this.#large.read(call, { key: keyOfDraft(call, 'read'), version, age })
  }

  failed(call: UserCall, failure: Failure, outcome: Outcome): void {
    this.#ended(call)
    if (this.#observers.has(call.options)) this.#observers.failed(call, failure, outcome)
    this.#drafts.release(call)
  }

  #ended(call: UserCall): void {
    this.#operationEnded(call.generation)
    this.#bytes -= call.bytes
    if (call.place === null) return
    const { order } = this.#calls
    order.ended(call, false)
    order.startReleased()
  }

  /** Fetches one page of a scan, with the same deadline and error handling as `run`. */
  page(request: ScanPageRequest, options: OperationOptions<Duration>): Promise<FetchedPage> {
    if (!commandChannel.hasSubscribers) return this.#page(request, options)
    return traced(request.prefix, 'scan', options, (_prefix, tracedOptions) =>
      this.#page(request, tracedOptions),
    )
  }

  async #page(request: ScanPageRequest, options: OperationOptions<Duration>): Promise<FetchedPage> {
    const call = new PageCall(request, this.#calls.now, checkedTimeout(options.timeout, this.#timeoutMs))
    const end = await this.#endOf(call, options.signal)
    const { attempts } = call
    if ('failure' in end) {
      this.#observers.notify(
        options,
        failedEvent('scan', request.prefix, end.failure.code, end.outcome, attempts),
      )
      throw errorOf(end.failure, end.outcome)
    }
    const {
      answer: { position, result },
      group,
    } = end
    const section = call.sectionFor(group)
    const event = {
      op: 'scan',
      key: request.prefix,
      outcome: 'ok',
      code: null,
      group,
      position,
      result,
      slots: section.slots,
    } as const
    this.#observers.notify(options, { ...event, attempts })
    return { page: pageIn(result), section, t: position.t, version: position.version }
  }

  /** Fetches one page of keys or counts. Observers and traces do not see it, because their events describe entries. */
  async keyPage(
    request: ScanPageRequest,
    timeoutMs: number = this.#timeoutMs,
    signal?: AbortSignal,
  ): ReturnType<KeyScanDeps['fetch']> {
    const call = new PageCall(request, this.#calls.now, timeoutMs)
    const end = await this.#endOf(call, signal)
    if ('failure' in end) throw errorOf(end.failure, end.outcome)
    const { result, position } = end.answer
    assert(call.accepts(result), 'the link accepted another result for a scan')
    return { result, version: position.version, section: call.sectionFor(end.group) }
  }

  async #endOf(call: PageCall, signal: AbortSignal | undefined): Promise<CallResult> {
    const refusal = signal?.aborted === true ? aborted(signal) : this.#refusal(0, false)
    if (refusal !== null) return { failure: refusal, outcome: 'not-done' }
    const generation = this.#operationBegan()
    const stop =
      signal === undefined ? undefined : onAbort(signal, () => this.#calls.fail(call, aborted(signal)))
    this.#calls.start(call, this.#calls.now)
    const end = await call.end
    stop?.()
    this.#operationEnded(generation)
    return end
  }

  /** Like `run`, for a program. Resolves with its replies, which may be errors. */
  runProgram(operation: ProgramOperation, options: OperationOptions<Duration>): Promise<readonly Reply[]> {
    return this.#programs.run(operation, options)
  }

  /** Sends a program within the client's limits. Observers and traces do not see it, because it is no call of the application. */
  program(program: Program & Sharing): Promise<CallResult> {
    const timeoutMs = program.isLarge === true ? limits.operationTimeoutMsMax : this.#timeoutMs
    return this.runInternal<CallResult>(
      program.body.length,
      (now, ended) => new ProgramCall(program, now, timeoutMs, ended),
    )
  }

  /** Starts a call that holds `bytes` of memory, unless that exceeds the client's limits. */
  runInternal<Result>(
    bytes: number,
    create: (now: number, ended: (result: Result) => void, timeoutMs: number) => Call,
  ): Promise<Result | Extract<CallResult, { failure: Failure }>> {
    const refusal = this.#refusal(bytes, false)
    if (refusal !== null) return Promise.resolve({ failure: refusal, outcome: 'not-done' })
    const generation = this.#operationBegan()
    this.#bytes += bytes
    return new Promise((resolve) => {
      const { now } = this.#calls
      const ended = (result: Result): void => {
        this.#bytes -= bytes
        this.#operationEnded(generation)
        resolve(result)
      }
      this.#calls.start(create(now, ended, this.#timeoutMs), now)
    })
  }

  /** Returns why an operation of this size cannot begin now; null if it can. */
  #refusal(bytes: number, isCleanup: boolean): Failure | null {
    if (this.#closed && (!isCleanup || this.#calls.isClosed)) return clientClosed
    if (this.#count >= OUTSTANDING_OPERATIONS_MAX || this.#bytes + bytes > OUTSTANDING_BYTES_MAX)
      return clientOverloaded(this.#count, this.#bytes)
    return null
  }
}

/** Returns the call that the dispatcher handles for this operation. */
const sentFor = (call: UserCall): Call => call.program ?? call
