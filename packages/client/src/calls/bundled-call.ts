// The calls on collections, and the calls that send them, alone or in a bundle (docs/internals/sessions.md, "Calls on collections"). The
// two classes reference each other, so they are in one file.
//
// A bundled call has the user's deadline, the places in the queues of its keys, and its room in the write window. Its carrier has the attempts and the sequence number.
import { bundleLimits, type GroupId, type Outcome, type Program, type Reply, slotOf } from '@quorate/protocol'
import { BUNDLE_BYTES_MAX } from '../bundles.ts'
import { PROGRAM_ROOM_BYTES } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import { Call } from './call.ts'
import type { KeyQueue } from './key-queue.ts'
import type { ProgramOperation } from './operation-body.ts'
import type { AppliedAnswer, CallResult, Failure } from './outcome.ts'
import { ProgramCall, type Sharing } from './program-call.ts'

export interface BundledCallOwner {
  /** The call need not wait for an earlier one any more, or may follow it in its series. */
  enqueue(call: BundledCall): void
  /** A write in this queue has timed out. */
  missed(queue: KeyQueue<Call>, timeoutMs: number): void
  /** All calls that the carrier sends have ended. */
  abort(carrier: CarrierCall): void
}

/** Writes of one key that run in their order in one bundle. A program cannot name a predecessor, so the next series waits for their end. */
export interface CallSeries {
  readonly calls: [BundledCall, ...BundledCall[]]
  bytes: number
}

export class BundledCall extends Call {
  readonly operation: ProgramOperation
  readonly slot: number
  /** The queue in which a write has its first place. Unlike `place`, it stays after the call's end. */
  queue: KeyQueue<Call> | null = null
  /** True once the program has exceeded the limits of an ordinary one. */
  isLarge = false
  /** Set from `enqueue` until the end of that turn. */
  series: CallSeries | null = null
  /** Null unless a carrier has an attempt with this call, or is about to make one. */
  carrier: CarrierCall | null = null
  /** Set before `applied`. After an error that has stopped the whole program, that error is the only one. */
  replies: readonly Reply[] = []
  readonly #owner: BundledCallOwner
  readonly #ended: (result: CallResult) => void

  constructor(
    operation: ProgramOperation,
    now: number,
    timeoutMs: number,
    owner: BundledCallOwner,
    ended: (result: CallResult) => void,
  ) {
    super('program', now, timeoutMs)
    this.operation = operation
    this.slot = slotOf(operation.keys[0])
    this.length = this.bytes + PROGRAM_ROOM_BYTES
    this.#owner = owner
    this.#ended = ended
  }

  override get sent(): Call {
    return this.carrier ?? this
  }

  override get kind(): 'read' | 'write' {
    return this.operation.isReadOnly ? 'read' : 'write'
  }

  override get keys(): readonly Uint8Array[] {
    return this.operation.keys
  }

  override get needsRoom(): boolean {
    return true
  }

  get bytes(): number {
    return this.operation.keys[0].length + this.operation.body.length
  }

  /** Whether further attempts must leave the call out. No write may apply later than its own deadline allows. */
  get isUnwanted(): boolean {
    return this.done || (this.sent.kind === 'write' && this.deadlineAt < this.sent.deadlineAt)
  }

  /** Returns the series that this write can join, which is that of the write directly before it, or null. */
  seriesToJoin(): CallSeries | null {
    const earlier = this.place?.sibling === null ? this.place.previous?.call : null
    if (!(earlier instanceof BundledCall) || this.kind === 'read' || earlier.kind === 'read') return null
    const { series } = earlier
    // Keys of different slots can share a queue.
    if (series === null || earlier.slot !== this.slot || earlier.isLarge || this.isLarge) return null
    return series.calls.length < bundleLimits.programs && series.bytes + this.bytes <= BUNDLE_BYTES_MAX
      ? series
      : null
  }

  enqueue(): void {
    this.#owner.enqueue(this)
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.slot)
  }

  applied(answer: AppliedAnswer, group: GroupId): void {
    this.#ended({ answer, group })
  }

  failed(failure: Failure, outcome: Outcome): void {
    const { carrier, queue } = this
    if (queue !== null && failure.code === 'TIMEOUT') this.#owner.missed(queue, this.timeoutMs)
    if (carrier !== null && (carrier.waiting -= 1) === 0) this.#owner.abort(carrier)
    this.#ended({ failure, outcome })
  }
}

export class CarrierCall extends ProgramCall {
  /** The calls that had not ended when the carrier began. Invariant: at least one. */
  readonly calls: readonly BundledCall[]
  /** The number of those that have not failed. */
  waiting: number
  /** Null until the carrier has ended. */
  result: CallResult | null = null

  constructor(
    program: Program & Sharing,
    calls: readonly BundledCall[],
    now: number,
    ended: (result: CallResult) => void,
  ) {
    const timeoutMs = calls.reduce((least, call) => Math.min(least, call.timeoutMs), Infinity)
    super(program, now, timeoutMs, (result) => ended((this.result = result)))
    this.calls = calls
    this.waiting = calls.length
    this.deadlineAt = this.#nextDeadline(now) ?? now
    for (const call of calls) {
      call.carrier = this
      // The write window adapts to the bytes that were answered.
      this.length += call.length
    }
  }

  override get isCarrier(): boolean {
    return true
  }

  /** A call can end while its bundle waits in a link, and it must then not be sent. */
  override get framedBody(): Uint8Array {
    const { isAborted, laterBody } = this.program
    if (laterBody === undefined) return super.framedBody
    // This makes the bundle skip the unwanted calls.
    isAborted?.(this.openAttempts > 0)
    return laterBody()
  }

  /** A bundle that skips all its programs goes on, because only its answer tells the other calls of a skipped series their outcome. */
  override get isAborted(): boolean {
    return this.waiting === 0
  }

  override extendDeadline(now: number): boolean {
    const next = this.#nextDeadline(now)
    if (next !== null) this.deadlineAt = next
    return next !== null
  }

  /** An attempt must not apply after the deadline of any write in it. Reads are needed until the last one has given up. */
  #nextDeadline(now: number): number | null {
    const deadlines = this.calls.flatMap(({ done, deadlineAt }) =>
      done || deadlineAt <= now ? [] : deadlineAt,
    )
    if (deadlines.length === 0) return null
    return this.kind === 'read' ? Math.max(...deadlines) : Math.min(...deadlines)
  }
}
