// The worker's side of the conversation with a leader. It is the same code in a thread and inline.
import assert from 'node:assert/strict'
import { ProgramRunner } from '@quorate/redis-commands'
import type { FromWorker, LargeOutcome, Querying, ToWorker } from './messages.ts'
import { JobRun } from './run-job.ts'

export class JobServer {
  readonly #runner = new ProgramRunner()
  #run: Querying<LargeOutcome> | null = null

  /** Runs the job until it needs an answer or has ended. */
  handle(message: ToWorker): FromWorker {
    assert((message.type === 'run') === (this.#run === null), 'the worker got a message out of turn')
    const run = message.type === 'run' ? new JobRun(message.job, this.#runner).run() : this.#run
    const step = message.type === 'run' ? run?.next() : run?.next(message)
    assert(step !== undefined, 'no job is running')
    this.#run = step.done === true ? null : run
    return step.value
  }
}
