// Chooses the next program of a bundle that may run, and collects the results (docs/internals/programs.md, "Bundles").
//
// The leader logs the effects of each program or lane as those of a program without a session, and then one program with the bundle's name and
// all replies.
//
// A program beyond the end of the batch, or beyond 256 KiB of replies, gets no result, and the port puts it into the next bundle. A
// program is not run if its slot is not served, it is not admitted or it does not fit, and the port sends it alone. Nor is it run if it
// follows a program of its connection that has not run completely; the port sends it after that program.
import { bundleLimits, bundleReplyOverhead, encodeBundleReply, type ProgramResult } from '@quorate/protocol'
import type { LaneOutcome } from '@quorate/redis-commands'
import { isServed, type ShardState } from '@quorate/state-machine'
import type { ProgramOfBundle } from '../../base/requests.ts'
import type { WorkStopwatch } from '../../base/stopwatch.ts'

export class BundleProgress {
  /** An upper bound on the size of the bundle's reply, whichever of the remaining programs are left out. */
  replyBytes: number
  readonly #programs: readonly ProgramOfBundle[]
  readonly #state: Pick<ShardState, 'slotOwner'>
  readonly #results: (ProgramResult | null)[] = []
  #isPreviousComplete = true

  /** Only the first `count` programs may run. */
  constructor(
    programs: readonly ProgramOfBundle[],
    state: Pick<ShardState, 'slotOwner'>,
    count: number = programs.length,
  ) {
    this.#programs = count < programs.length ? programs.slice(0, count) : programs
    this.#state = state
    this.replyBytes = bundleReplyOverhead(programs.length)
  }

  /** Returns the program whose result the caller must `add` next, or null at the end of the bundle. */
  next(): ProgramOfBundle | null {
    while (this.replyBytes < bundleLimits.replyBytes) {
      const program = this.#programs[this.#results.length]
      if (program === undefined) break
      const isInOrder = this.#isPreviousComplete || !program.followsPrevious
      if (isInOrder && !program.isSkipped && isServed(this.#state.slotOwner(program.slot).state))
        return program
      this.add(null, false)
    }
    return null
  }

  /** The number of programs that have a result, or were left out. */
  get count(): number {
    return this.#results.length
  }

  /** Returns the program `offset` places behind the next one, if both may be in one lane. So may the programs between them. */
  inLane(offset: number): ProgramOfBundle | null {
    const program = this.#programs[this.count + offset]
    return program !== undefined && !program.isSkipped && program.slot === this.#programs[this.count]?.slot
      ? program
      : null
  }

  /** Divides the time that the first program's stopwatch has measured for a lane by the estimated work, before the results are added. */
  divideTime(first: WorkStopwatch, us: number, { results, work }: LaneOutcome): void {
    for (const [at, result] of results.entries())
      first.moveTo(this.#programs[this.count + at]?.stopwatch ?? first, (us * result.work) / work)
  }

  hasRoomFor(replyBytes: number, bytesMax: number = bundleLimits.replyBytesMax): boolean {
    return this.replyBytes + replyBytes <= bytesMax
  }

  /** `result` is null for a program that has no effect and has to be sent again. */
  add(result: ProgramResult | null, isComplete: boolean): void {
    this.#results.push(result)
    this.#isPreviousComplete = isComplete
    this.replyBytes += result?.reply.length ?? 0
  }

  encode(): Uint8Array {
    return encodeBundleReply(this.#results)
  }
}
