// Chooses the next program of a bundle that may run, and collects the results (docs/internals/programs.md, "Bundles").
//
// The leader logs the effects of each program as those of a program without a session, and then one program with the bundle's name and
// all replies.
//
// A program beyond the end of the batch, or beyond 256 KiB of replies, gets no result, and the port puts it into the next bundle. A
// program is not run if its slot is not served, it is not admitted or it does not fit, and the port sends it alone. Nor is it run if it
// follows a program of its connection that has not run completely; the port sends it after that program.
import { bundleLimits, bundleReplyOverhead, encodeBundleReply, type ProgramResult } from '@quorate/protocol'
import { isServed, type ShardState } from '@quorate/state-machine'
import type { ProgramOfBundle } from '../../base/requests.ts'

export class BundleProgress {
  /** An upper bound on the size of the bundle's reply, whichever of the remaining programs are left out. */
  replyBytes: number
  readonly #programs: readonly ProgramOfBundle[]
  readonly #state: Pick<ShardState, 'slotOwner'>
  readonly #results: (ProgramResult | null)[] = []
  #isPreviousComplete = true

  constructor(programs: readonly ProgramOfBundle[], state: Pick<ShardState, 'slotOwner'>) {
    this.#programs = programs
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

  hasRoomFor(reply: Uint8Array, bytesMax: number = bundleLimits.replyBytesMax): boolean {
    return this.replyBytes + reply.length <= bytesMax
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
