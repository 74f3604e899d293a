// Sends the calls on collections that are due in one turn of the event loop, in a bundle for each shard, and gives each call its result
// (docs/internals/sessions.md, "Calls on collections").
import assert from 'node:assert/strict'
import {
  decodeLimitError,
  decodeProgramReply,
  type Program,
  type ProgramReply,
  type ProgramResult,
  QuorateError,
  type Reply,
} from '@quorate/protocol'
import { isError, LateRule } from '@quorate/runtime'
import { Bundles, type BundleSender, type ProgramEnd, type ProgramSequence } from '../bundles.ts'
import {
  type BundledCall,
  type BundledCallOwner,
  type CallSeries,
  CarrierCall,
} from '../calls/bundled-call.ts'
import type { Call } from '../calls/call.ts'
import type { KeyQueue } from '../calls/key-queue.ts'
import { wantedSessionOf } from '../calls/call-order.ts'
import { behindBusyKey, callAborted } from '../calls/failures.ts'
import type { CallResult, Failure } from '../calls/outcome.ts'
import type { Sharing } from '../calls/program-call.ts'
import { failureOfCollection, quotaFailureOf } from '../calls/program-failures.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { CallDispatcher } from './call-dispatcher.ts'
import { ProgramSender, type ProgramStarter } from './program-sender.ts'

export interface CallBundlerDeps {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly topology: Topology
}

interface CallSequence extends ProgramSequence {
  readonly calls: CallSeries['calls']
}

export class CallBundler implements BundledCallOwner {
  readonly #deps: CallBundlerDeps
  readonly #sender: ProgramSender
  readonly #bundles: Bundles
  /** Invariant: a flush is due while this is not empty. */
  #due: CallSeries[] = []
  /** Only a key whose writes have missed a deadline has one. It ends with the key's queue, and so with its backlog. */
  readonly #lateRules = new WeakMap<KeyQueue<Call>, LateRule<'drop'>>()

  /** `others` starts the programs that no call waits for. */
  constructor(deps: CallBundlerDeps, others: ProgramStarter) {
    this.#deps = deps
    this.#sender = new ProgramSender(
      {
        program: (program) => (program.calls === undefined ? others.program(program) : this.#carry(program)),
      },
      deps.runtime,
    )
    const runProgram = (program: Program & Sharing, given: readonly ProgramSequence[]): Promise<unknown> => {
      const calls = (given as readonly CallSequence[]).flatMap((one) => one.calls)
      // An earlier bundle has not run these calls.
      for (const call of calls) call.carrier = null
      return this.#sender.run({ ...program, calls: program.isShared === true ? calls : calls.slice(0, 1) })
    }
    this.#bundles = new Bundles({ runProgram } as BundleSender, deps.runtime.timers, (unreached) => {
      for (const { resolve } of unreached) resolve([])
    })
  }

  close(): void {
    this.#sender.close()
  }

  enqueue(call: BundledCall): void {
    if (this.#isLate(call)) return this.#deps.calls.fail(call, behindBusyKey)
    call.series = call.seriesToJoin()
    if (call.series === null) {
      call.series = { calls: [call], bytes: 0 }
      if (this.#due.push(call.series) === 1) this.#deps.runtime.timers.endOfTurn(this.#flush)
    } else call.series.calls.push(call)
    call.series.bytes += call.bytes
  }

  /** The writes of a busy key wait in its queue, and not in the write window, which drops other late writes. */
  #isLate({ queue, timeoutMs, deadlineAt }: BundledCall): boolean {
    const rule = queue === null ? undefined : this.#lateRules.get(queue)
    return rule?.judge(timeoutMs - (deadlineAt - this.#deps.calls.now), timeoutMs) === 'drop'
  }

  missed(queue: KeyQueue<Call>, timeoutMs: number): void {
    this.#lateRules.getOrInsertComputed(queue, () => new LateRule('drop')).missed(timeoutMs)
  }

  abort(carrier: CarrierCall): void {
    this.#deps.calls.fail(carrier, callAborted)
  }

  /** Sending some reads earlier would let client and leader work at the same time, but a burst of reads would then need two read rounds. */
  readonly #flush = (): void => {
    const { calls: dispatcher, topology } = this.#deps
    const { now } = dispatcher
    const batches = new Map<unknown, CallSequence[]>()
    for (const series of this.#due.splice(0)) {
      for (const call of series.calls) call.series = null
      const [first] = series.calls
      // The others may have relied on a call that has ended to wait for an abandoned write, so they are ordered again.
      if (series.calls.some(({ done }) => done)) {
        this.#ended(series.calls, [])
        continue
      }
      // A bundle is sent in one session, and its attempts end at the earliest deadline.
      const batch =
        first.isLarge || wantedSessionOf(first) !== null
          ? first
          : `${first.groupIn(topology)} ${first.kind} ${Math.clz32(first.deadlineAt - now)}`
      batches.getOrInsert(batch, []).push(this.#sequenceOf(series))
    }
    for (const batch of batches.values()) void this.#bundles.send(batch)
    // This turn is already ending, so the links would send the bundles only in the next one.
    dispatcher.links.flushEarly()
  }

  #sequenceOf({ calls }: CallSeries): CallSequence {
    const isAborted = (): boolean => calls.some((call) => call.isUnwanted)
    const programs = calls.map(({ operation: { keys, body, isReadOnly }, isLarge }): Program => ({
      key: keys[0],
      body,
      isReadOnly,
      isLarge,
      isAborted,
    })) as [Program, ...Program[]]
    return { type: 'programs', programs, calls, resolve: (ends) => this.#ended(calls, ends) }
  }

  /** The calls already count towards the client's limits, so their carrier does not. */
  #carry(program: Program & Sharing): Promise<CallResult> {
    const calls = (program.calls as readonly BundledCall[]).filter(({ done }) => !done)
    const [first] = calls
    if (first === undefined) return Promise.resolve({ failure: callAborted, outcome: 'not-done' })
    return new Promise((resolve) => {
      const dispatcher = this.#deps.calls
      const carrier = new CarrierCall(program, calls, dispatcher.now, resolve)
      // With this place, the carrier goes into the session in which it can keep an abandoned write of the key from being executed.
      if (wantedSessionOf(first) !== null) carrier.place = first.place
      // `start` would begin another turn, and a stall before the sending would then extend no deadline of this one.
      carrier.turn = first.turn
      dispatcher.admitted(carrier)
    })
  }

  /** Ends the first calls of a series, and starts the others again, in their order. */
  #ended(calls: readonly BundledCall[], ends: readonly ProgramEnd[]): void {
    const again: BundledCall[] = []
    let full: Failure | null = null
    for (const [at, call] of calls.entries()) {
      const end = ends[at]
      // A bundle stops a series at the first write without room. Trying each further addition would take a commit of its own.
      if (end !== undefined) full = lackOfRoomIn(end, call)
      else if (call.operation.isAddition !== true) full = null
      if (call.done) continue
      if (full !== null) this.#refuse(call, full)
      else if (!this.#end(call, end)) again.push(call)
    }
    for (const call of again) {
      call.carrier = null
      call.phase = 'backoff'
    }
    for (const call of again) this.#deps.calls.admitted(call)
  }

  /** Returns false if the call has had no effect, and must be sent again. */
  #end(call: BundledCall, end: ProgramEnd | undefined): boolean {
    if (end === undefined) return false
    if (isError(end)) return this.#fail(call, end)
    const reply = replyIn(end)
    if (reply?.type === 'ran') this.#finish(call, end, reply.replies)
    else if (reply?.type === 'failed') this.#finish(call, end, [reply.error])
    else if (reply?.type !== 'tooLarge') this.#deps.calls.fail(call, unexpectedReply)
    else if (call.isLarge) this.#refuse(call, failureOfCollection(reply.error))
    else call.isLarge = true
    return call.done
  }

  #finish(call: BundledCall, result: ProgramResult, replies: readonly Reply[]): void {
    const carried = call.carrier?.result
    assert(carried != null && 'answer' in carried, 'a call has a reply, but its carrier has no answer')
    const { position } = carried.answer
    call.replies = replies
    this.#deps.calls.finish(call, { type: 'applied', position, result }, carried.group, position.t !== 0)
  }

  /** The carrier has ended, and this program has changed nothing. */
  #refuse(call: BundledCall, failure: Failure): void {
    call.carrier = null
    this.#deps.calls.fail(call, failure)
  }

  #fail(call: BundledCall, error: Error): boolean {
    const { code, outcome } =
      error instanceof QuorateError ? error : { ...unexpectedReply, outcome: 'unknown' }
    // The program was skipped for another call of its series, or the call's own deadline is about to end it.
    if (outcome === 'not-done' && (code === 'ABORTED' || code === 'TIMEOUT')) return false
    // In an outage, a carrier gives up as early as its least patient call.
    if (outcome === 'not-done' && call.timeoutMs > call.sent.timeoutMs) return false
    const carried = call.carrier?.result
    const own = { code, message: error.message, cause: error.cause }
    this.#deps.calls.fail(call, carried != null && 'failure' in carried ? carried.failure : own)
    return true
  }
}

const unexpectedReply = { code: 'BAD_FRAME', message: 'cannot decode the reply for a collection' } as const

function lackOfRoomIn(end: ProgramEnd, { operation }: BundledCall): Failure | null {
  if (!isError(end)) return quotaFailureOf(end.status, operation.keys[0])
  const isDiskFull = end instanceof QuorateError && end.code === 'DISK_FULL' && end.outcome === 'not-done'
  return isDiskFull ? { code: end.code, message: end.message } : null
}

/** Returns null for a reply that no correct node sends. */
function replyIn({ status, reply }: ProgramResult): ProgramReply | null {
  if (status === 'tooLarge') return { type: 'tooLarge', error: decodeLimitError(reply) }
  try {
    return decodeProgramReply(reply)
  } catch {
    return null
  }
}
