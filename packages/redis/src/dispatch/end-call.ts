// Decides what becomes of the jobs that a call has not run.
//
// Only this file returns jobs to the pipeline. They start again if the leader has not come to them, and start again as programs if a native
// operation could not serve one. If their shared program was refused, or aborted without effect, the first job of each connection starts
// again alone. If the call has failed, they get its error.
import type { ErrorReply } from '@quorate/protocol'
import { isAbortedWithoutEffect } from '../protocol/failure-of.ts'
import type { PortReply } from '../protocol/reply.ts'
import type { Job, SendMode } from './job.ts'
import type { Pipeline } from './pipeline.ts'

export interface JobOwner {
  readonly pipeline: Pick<Pipeline, 'join' | 'requeue' | 'awaitTurn'>
  /** Begins to time the jobs for the slow log. */
  startClock(jobs: readonly Job[]): void
  finish(job: Job, reply: PortReply): void
  /** Resolves when all commands before the job have been answered and the client has read the replies. */
  earlierAnswered(job: Job): Promise<void>
  /** Returns the reply for an error, and logs an unexpected one. */
  errorReply(error: unknown): ErrorReply
  /** Called after jobs have finished asynchronously, so that the connection can continue. */
  proceed(): void
}

/** How far a call has come. Its sender has given the first `ran` jobs their replies. */
export type CallProgress =
  | { readonly stop: 'complete' }
  /** The leader has not come to the other jobs. */
  | { readonly stop: 'notReached'; readonly ran: number }
  /** A native operation could not serve the next job, and the later ones have had no effect either. */
  | { readonly stop: 'needsProgram'; readonly ran: number }
  /** Nothing has run, and the cause may be any command of the call, even one of another connection. */
  | { readonly stop: 'refusedTogether' }
  /** The error is the reply of all jobs. They may have taken effect. */
  | { readonly stop: 'failed'; readonly error: unknown }

/** Shared, so that an ordinary call allocates nothing for its end. */
export const COMPLETE: CallProgress = { stop: 'complete' }

/** No sender sends a job again itself, so each further attempt keeps the order and the pauses of the pipeline. */
export function endCall(jobs: readonly Job[], progress: CallProgress, owner: JobOwner): void {
  switch (progress.stop) {
    case 'complete':
      break
    case 'notReached':
      requeue(jobs.slice(progress.ran), owner)
      break
    case 'needsProgram':
      requeue(jobs.slice(progress.ran), owner, 'program')
      break
    case 'refusedTogether':
      requeue(jobs.slice(0, 1), owner, 'alone')
      requeue(jobs.slice(1), owner)
      break
    case 'failed':
      // The dispatcher refuses the abandoned jobs when they start again. Reads, and the writes of other connections, go on.
      if (isAbortedWithoutEffect(progress.error)) return endCall(jobs, { stop: 'refusedTogether' }, owner)
      fail(jobs, progress.error, owner)
  }
  owner.proceed()
}

function requeue(jobs: readonly Job[], { pipeline }: JobOwner, route?: SendMode): void {
  for (const job of jobs) pipeline.requeue(job, route)
}

function fail(jobs: readonly Job[], error: unknown, owner: JobOwner): void {
  const reply = owner.errorReply(error)
  for (const job of jobs) owner.finish(job, reply)
}
