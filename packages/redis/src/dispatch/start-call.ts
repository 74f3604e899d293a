// Chooses the jobs of a call, and whether they leave as native operations or as programs. A connection has no other call in flight for
// their key or slot meanwhile, because a retry could overtake it (docs/internals/redis-port.md, "Calls").
//
// If native writes and reads of a key take turns, they leave as one bundle, with a program for each write. A GET is also a program if its
// key is long or its value large.
import type { Context } from '../context.ts'
import type { JobOwner } from './end-call.ts'
import { type CallJobs, CALL_BYTES_MAX, isNativeWrite, type Job } from './job.ts'
import { isReadJob, readContextOf } from './read-jobs.ts'
import { startNative } from './start-native.ts'
import { startPrograms } from './start-programs.ts'

/** Native writes hold up no other write of their shard, so they become programs only if that replaces this many calls by one. */
const ALTERNATIONS_MIN = 3

/** With `onlyReads`, no write joins the call of the first job. */
export function startCall(first: Job, context: Context, owner: JobOwner, onlyReads: boolean): void {
  const jobs = candidatesOf(first)
  if (onlyReads) upTo(jobs, ({ writes }) => writes)
  if (jobs.length >= ALTERNATIONS_MIN && alternates(jobs, context))
    startPrograms(upTo(jobs, isNativeCount), context, owner)
  else if (!startNative(jobs, context, owner)) {
    // The keys of a hash tag wait for each other, so a call for each of their writes would make a long pipeline slow.
    if (typeof first.key === 'string') upTo(jobs, isNativeWrite)
    startPrograms(jobs, jobs.every(isReadJob) ? readContextOf(context) : context, owner)
  }
}

/** Returns the job and those that may share its call. The pipeline bounds their number. */
function candidatesOf(first: Job): CallJobs {
  const jobs: CallJobs = [first]
  if (first.route === 'alone') return jobs
  let { bytes } = first
  for (let job = first.follower; job !== null; job = job.follower) {
    bytes += job.bytes
    if (bytes > CALL_BYTES_MAX) break
    jobs.push(job)
  }
  return jobs
}

/** Returns true if native writes and other commands take turns on a key, so that each change of kind would take another call. */
function alternates(jobs: CallJobs, { tracking }: Context): boolean {
  const [{ key }] = jobs
  if (typeof key !== 'string') return false
  // A bundle reports no versions, so a connection with client tracking would hear of its own writes again.
  if (tracking.tracker !== null) return false
  let calls = 0
  let wasNative: boolean | undefined
  for (const job of jobs) {
    if (isNativeCount(job)) break
    if (isNativeWrite(job) !== wasNative) calls += 1
    wasNative = isNativeWrite(job)
  }
  return calls >= ALTERNATIONS_MIN
}

/** A watcher sees only a program's last change of a key, so it would miss the earlier increments. */
const isNativeCount = (job: Job): boolean => isNativeWrite(job) && job.request.definition?.counts === true

/** Returns the jobs before the first later one that begins a call of its own. */
function upTo(jobs: CallJobs, beginsCall: (job: Job) => boolean): CallJobs {
  for (let at = 1; at < jobs.length; at += 1) if (beginsCall(jobs[at] as Job)) jobs.length = at
  return jobs
}
