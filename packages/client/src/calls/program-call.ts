// The call that runs a program at its shard's leader. It travels alone, because the answers of one request must fit into one frame.
import { type GroupId, type Outcome, type Program, quotedKey, slotOf } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import { Call } from './call.ts'
import type { AppliedAnswer, CallResult, Failure } from './outcome.ts'

export class ProgramCall extends Call {
  readonly program: Program
  readonly #slot: number
  readonly #ended: (result: CallResult) => void

  constructor(program: Program, now: number, timeoutMs: number, ended: (result: CallResult) => void) {
    super('program', now, timeoutMs)
    this.program = program
    this.#slot = slotOf(program.key)
    this.#ended = ended
    this.isUnbatched = true
  }

  get bytes(): number {
    return this.program.key.length + this.program.body.length
  }

  override get kind(): 'read' | 'write' {
    return this.program.isReadOnly ? 'read' : 'write'
  }

  override target(): string {
    return ` the key ${quotedKey(this.program.key)}`
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.#slot)
  }

  applied(answer: AppliedAnswer, group: GroupId): void {
    this.#ended({ answer, group })
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.#ended({ failure, outcome })
  }
}
