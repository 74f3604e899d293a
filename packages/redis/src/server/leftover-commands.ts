// Decides which commands still run after their client's socket is gone (docs/internals/redis-port.md, "The end of a connection").
//
// A short script may send INCR and EXPIRE, and exit without reading the replies. Its commands run in their order, up to the first that may
// take an element, because nobody would receive that element. No later command runs either, because it may rely on the one that is missing.
import { ErrorReply } from '@quorate/protocol'
import type { ClientState, PortRequest } from '../context.ts'
import type { Job } from '../dispatch/job.ts'
import type { Pipeline } from '../dispatch/pipeline.ts'
import { prepareCommand } from '../programs/prepare.ts'

/** The moves and claims that are no pops, because a later command could still find their elements. */
const MOVES_AND_CLAIMS = new Set(['smove', 'xclaim', 'xautoclaim'])

export class LeftoverCommands {
  readonly #client: Pick<ClientState, 'queue'>
  /** The number of the first job that must not start. It never rises. */
  #firstDropped = Infinity

  constructor(pipeline: Pipeline, client: Pick<ClientState, 'queue'>) {
    this.#client = client
    pipeline.unchain()
    // Jobs on other keys may start before the pop that is in front of them.
    for (let job = pipeline.first; job !== null; job = job.next)
      if ((job.state === 'waiting' || job.state === 'ready') && !this.mayStart(job)) break
  }

  /** Returns whether a command that was still unparsed may enter the pipeline. */
  admits(job: Job): boolean {
    return this.#firstDropped === Infinity && !this.#mayTakeElement(job)
  }

  /** A job that has started before is judged again, because a leader may hand it back without running it. */
  mayStart(job: Job): boolean {
    if (job.number < this.#firstDropped && this.#mayTakeElement(job)) this.#firstDropped = job.number
    return job.number < this.#firstDropped
  }

  #mayTakeElement({ request, transaction, database }: Job): boolean {
    const isExec = request.definition?.inMulti === 'commits'
    const requests = isExec ? ((transaction ?? this.#client.queue)?.commands ?? []) : [request]
    return requests.some((one) => mayTakeElement(one, database))
  }
}

function mayTakeElement(request: PortRequest, database: number): boolean {
  const { name, definition, args } = request
  if (definition?.script === undefined)
    return definition?.isPop === true || definition?.mayBlock?.(args) === true || MOVES_AND_CLAIMS.has(name)
  const command = prepareCommand(request, database)
  return command instanceof ErrorReply || !command.isReadOnly
}
