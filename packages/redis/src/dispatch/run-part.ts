// Runs the program of some jobs, and gives those that have run their replies.
import assert from 'node:assert/strict'
import { ErrorReply, type PublishedMessage } from '@quorate/protocol'
import type { Context } from '../context.ts'
import type { PortProgramReply } from '../programs/decode-reply.ts'
import type { PortProgram } from '../programs/prepare.ts'
import { type PortProgramOutcome, publishAll, runProgram } from '../programs/run-program.ts'
import type { ProgramReplies } from '../programs/transcode.ts'
import type { CommandReply, PortReply } from '../protocol/reply.ts'
import { COMPLETE, endCall, type JobOwner, type CallProgress } from './end-call.ts'
import { type CallJobs, type Job, preparedOf } from './job.ts'

/** One transaction, or consecutive other commands. */
export interface Part {
  readonly jobs: CallJobs
  readonly program: PortProgram
}

/** `sent` is the reply of the leader, if the caller has already sent the program. */
export function runPart(
  { jobs, program }: Part,
  sent: Promise<PortProgramReply> | null,
  context: Context,
  owner: JobOwner,
): void {
  runProgram(context, program, sent).then(
    (outcome) => endCall(jobs, progressOf(jobs, outcome, context, owner), owner),
    (error: unknown) => endCall(jobs, { stop: 'failed', error }, owner),
  )
}

function progressOf(
  jobs: CallJobs,
  outcome: PortProgramOutcome,
  context: Context,
  owner: JobOwner,
): CallProgress {
  switch (outcome.type) {
    case 'ran':
      return answer(jobs, outcome, context, owner)
    case 'refused':
      return jobs.length === 1 ? { stop: 'failed', error: outcome.error } : { stop: 'refusedTogether' }
    case 'watchFailed':
      return assert.fail('a program watches keys')
  }
}

function answer(
  all: CallJobs,
  { replies, messages, versions }: ProgramReplies,
  context: Context,
  owner: JobOwner,
): CallProgress {
  const isTransaction = all[0].transaction !== null
  const jobs = replies.length < all.length ? all.slice(0, replies.length) : all
  for (const [at, job] of jobs.entries()) {
    const reply = isTransaction ? replyOf(job, replies) : (replies[at] ?? null)
    if (versions !== undefined) context.tracking.tracker?.wrote(job.number, versions)
    const own =
      isTransaction || messages.length === 0
        ? messages
        : messages.filter(({ commandIndex }) => commandIndex === at)
    if (own.length === 0) owner.finish(job, reply)
    else publishInTurn(job, reply, own, context, owner)
  }
  return jobs === all ? COMPLETE : { stop: 'notReached', ran: jobs.length }
}

/** Returns the job's reply, given the replies of those of its commands that were sent. */
export function replyOf(job: Job, sent: readonly CommandReply[]): PortReply {
  let at = 0
  const replies = preparedOf(job).map((one) => (one instanceof ErrorReply ? one : (sent[at++] ?? null)))
  return job.transaction === null ? (replies[0] ?? null) : replies
}

/** The messages must not overtake an earlier PUBLISH of the connection that still waits for its turn. */
function publishInTurn(
  job: Job,
  reply: PortReply,
  messages: readonly PublishedMessage[],
  context: Context,
  owner: JobOwner,
): void {
  const publish = (): void =>
    void publishAll(context, messages).then(() => {
      owner.finish(job, reply)
      return owner.proceed()
    })
  owner.pipeline.awaitTurn(job, publish)
}
