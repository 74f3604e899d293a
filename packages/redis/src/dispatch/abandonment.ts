// What the dispatcher asks about commands on which their client may have given up. `../server/abandoned-commands.ts` answers.
import type { AbortCheck, ErrorReply, RawClient } from '@quorate/protocol'
import type { Job } from './job.ts'

export type WaitingClient = Pick<RawClient, 'shardOf'> & Partial<Pick<RawClient, 'electionWaits'>>

export interface Abandonment {
  /** The check for the writes that start now. Each stall replaces it, and the earlier checks then abort their writes. */
  readonly isAbandoned: AbortCheck
  readonly isUnread: () => boolean
  /** Called when a job has got the client of its token, or with null when that has failed. */
  connectEnded(cache: WaitingClient | null, waitedMs: number): void
  isFromBeforeStall(job: Job): boolean
  /** Returns the reply of a job that must not start. The job must have no open attempt. */
  refusalOf(job: Job): ErrorReply | null
}
