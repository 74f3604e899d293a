// Starts commands as native operations. Consecutive GETs become one read, and consecutive writes become one *series* that commits
// together (docs/internals/redis-port.md, "Calls").
//
// The port does not know how full a database is. A leader refuses native SETs that may not fit, and the port repeats them as programs,
// which are admitted by their real growth. In the databases 16 to 31, only a plain SET is native, because all connections share one call,
// which the leader admits without reading old values. `SET NX` is always a program, because only a program treats a placeholder as
// missing, and reports a full quota of locks at once.
import assert from 'node:assert/strict'
import { QuorateError, recountRead } from '@quorate/client'
import {
  CommandError,
  EMPTY_BUFFER,
  isPinnedDatabase,
  isUnderLockPrefix,
  storedKey,
} from '@quorate/redis-commands'
import {
  type CommandBody,
  compareBytes,
  ErrorReply,
  limits,
  OK,
  outcomeOfValue,
  type RawWrite,
  REFUSED,
  type Refused,
  type Result,
} from '@quorate/protocol'
import type { ReadValues } from '../batch/shared-reads.ts'
import type { Context } from '../context.ts'
import { allowsNativeSets } from '../keyspace/memory-use.ts'
import { exceedsRow, needsProgram, replyOfStored } from '../keyspace/values.ts'
import type { PortReply } from '../protocol/reply.ts'
import { COMPLETE, endCall, type JobOwner, type CallProgress } from './end-call.ts'
import type { CallJobs, Job } from './job.ts'

/** Sends the first job, and removes the others from `jobs` unless they share its call. Returns false if the job needs a program. */
export function startNative(jobs: CallJobs, context: Context, owner: JobOwner): boolean {
  const first = jobs[0]
  if (first.request.definition?.native === 'read') return startRead(jobs, context, owner)
  const write = writeOf(first, context)
  if (write === null || (isPinnedDatabase(first.database) && !allowsNativeSets(context))) return false
  const writes = seriesOf(jobs, write, context)
  if (writes === null) return false
  keepFirst(jobs, writes.length, owner)
  let bytes = 0
  for (const { request } of jobs) bytes += request.bytes
  context.batcher.write(writes, bytes, context.isAbandoned).then(
    (results) => endCall(jobs, answerWrites(jobs, results, context, owner), owner),
    (error: unknown) => endCall(jobs, progressAfter(error, jobs), owner),
  )
  return true
}

/** The series of a hash tag has several keys, and the token may lack the right to only one of them. */
function progressAfter(error: unknown, jobs: CallJobs): CallProgress {
  const isRefused =
    error instanceof QuorateError && error.code === 'NOT_ALLOWED' && error.outcome === 'not-done'
  return isRefused && jobs.length > 1 && typeof jobs[0].key === 'number'
    ? { stop: 'needsProgram', ran: 0 }
    : { stop: 'failed', error }
}

function keepFirst(jobs: CallJobs, count: number, { pipeline }: JobOwner): void {
  if (count < jobs.length) jobs.length = count
  for (let at = 1; at < count; at += 1) pipeline.join(jobs[at] as Job)
}

const keyOfJob = ({ database, request }: Job): Buffer => storedKey(database, request.keys[0] ?? EMPTY_BUFFER)

/** The GETs have all arrived before the read starts, so its result is linearizable for each. */
function startRead(jobs: CallJobs, context: Context, owner: JobOwner): boolean {
  const { batcher } = context
  const takesSlot = typeof jobs[0].key === 'number'
  const countMax = takesSlot ? Math.min(jobs.length, batcher.readKeysMax) : jobs.length
  const keys: Buffer[] = []
  let count = 0
  for (const job of jobs) {
    if (count === countMax || job.request.definition?.native !== 'read' || job.route !== 'any') break
    if (takesSlot || count === 0) keys.push(keyOfJob(job))
    if ((keys.at(-1)?.length ?? 0) > limits.shortKeyBytes) return false
    count += 1
  }
  // In a pinned database, one program serves the GETs and the commands behind them in one round.
  if (count === 0 || (takesSlot && count < countMax)) return false
  keepFirst(jobs, count, owner)
  batcher.read(keys as [Buffer, ...Buffer[]]).then(
    (values) => endCall(jobs, answerReads(jobs, values, context, owner), owner),
    (error: unknown) => endCall(jobs, { stop: 'failed', error }, owner),
  )
  return true
}

function answerReads(jobs: CallJobs, values: ReadValues, context: Context, owner: JobOwner): CallProgress {
  let reply: PortReply = null
  for (let at = 0; at < jobs.length; at += 1) {
    // The GETs of one key share one value.
    const value = values[at]
    if (value !== undefined) {
      if (value === REFUSED || (value !== null && needsProgram(value))) {
        // The program reads these keys again, and is counted itself.
        for (const one of values.slice(at))
          if (one !== REFUSED) recountRead(context.cache, outcomeOfValue(one), 'nothing')
        return { stop: 'needsProgram', ran: at }
      }
      if (outcomeOfValue(value) === 'nothing') context.server.countReads?.(1, false)
      try {
        reply = value === null ? null : replyOfStored(value)
      } catch (error) {
        reply = owner.errorReply(error)
      }
    }
    owner.finish(jobs[at] ?? assert.fail('a value has no job'), reply)
  }
  if (jobs.length > values.length) {
    context.server.countReads?.(jobs.length - values.length, reply !== null)
    const counts = context.server.hotKeyCounts?.()
    if (counts != null)
      for (const key of jobs.slice(values.length).map(keyOfJob)) {
        counts.add(key)
        counts.accessed(key, reply === null ? 'miss' : 'hit')
      }
  }
  return COMPLETE
}

/** Returns null if the job needs a program. */
function writeOf(job: Job, { now, client: { settings } }: Context): RawWrite | null {
  const { request, database } = job
  const native = request.definition?.native
  if (typeof native !== 'function' || job.route !== 'any' || request.keys.length > 1 || exceedsRow(request))
    return null
  const isPinned = isPinnedDatabase(database)
  let command: CommandBody | null
  try {
    command = native(request.args, now, isPinned)
  } catch (error) {
    if (error instanceof CommandError) return null
    throw error
  }
  // In a pinned database, a shared call must not depend on the old values, and a full disk must not refuse a deletion with it.
  if (command === null || (isPinned && command.op !== 'set')) return null
  const key = keyOfJob(job)
  if (isPinned) return key.length > limits.shortKeyBytes ? null : { key, command }
  // A native write would leave a key under a lock prefix evictable.
  const storesValue = command.op === 'set' || command.op === 'incr'
  if (settings.lockPrefixes !== null && storesValue && isUnderLockPrefix(key, settings)) return null
  return { key, command }
}

/** Returns null if other commands wait behind writes that take their slot, because one program serves them all in one round. */
function seriesOf(jobs: CallJobs, first: RawWrite, context: Context): [RawWrite, ...RawWrite[]] | null {
  const writes: [RawWrite, ...RawWrite[]] = [first]
  for (let last = first; writes.length < jobs.length;) {
    const next = writeOf(jobs[writes.length] as Job, context)
    if (next === null || !mayFollow(last, next)) return typeof jobs[0].key === 'number' ? null : writes
    writes.push((last = next))
  }
  return writes
}

/**
 * Returns whether `next` may follow `last` in the same series.
 *
 * - Only an INCR of the same key may follow an INCR. An INCR that finds a string or overflows 2^53 fails and is repeated as a program. No
 *   later write may overtake that program, and further INCRs fail on the same string. After an overflow, see `overtaken`.
 * - Nothing follows a conditional write, which is repeated as a program too if it fails.
 * - Deletes share a series only with deletes, because they are still accepted when the disk is full.
 */
const mayFollow = ({ key, command: last }: RawWrite, { key: nextKey, command: next }: RawWrite): boolean =>
  !isConditional(last) &&
  (last.op === 'incr'
    ? next.op === 'incr' && compareBytes(key, nextKey) === 0
    : (last.op === 'del') === (next.op === 'del'))

const isConditional = (command: CommandBody): boolean =>
  command.op === 'set' && command.condition.type !== 'always'

/** A shard goes on after an overflow. If a smaller or opposite step has then succeeded, repeating the first would break their order (rule 33). */
const overtaken = new ErrorReply(
  'ERR the counter would cross 2^53, and a later command of this pipeline has already changed it; send this command again; nothing was done',
)

function answerWrites(
  jobs: CallJobs,
  results: readonly Result[] | Refused,
  context: Context,
  owner: JobOwner,
): CallProgress {
  // The refusal may concern another connection's write, and only programs are admitted one by one.
  if (results === REFUSED) return { stop: 'needsProgram', ran: 0 }
  const tracking = context.tracking.node.isInUse ? context.tracking : null
  for (const [at, job] of jobs.entries()) {
    const result = results[at]
    if (result?.type === 'overflow' && results.some((later, index) => index > at && later.type === 'counted'))
      owner.finish(job, overtaken)
    else if (result?.type === 'notANumber' || result?.type === 'overflow' || result?.type === 'lost')
      return { stop: 'needsProgram', ran: at }
    else {
      if (tracking !== null && (result?.type === 'written' || result?.type === 'counted'))
        tracking.wrote(job.number, keyOfJob(job), result.version)
      owner.finish(job, replyOf(job, result))
    }
  }
  return COMPLETE
}

function replyOf({ request }: Job, result: Result | undefined): PortReply {
  if (result?.type === 'written') return request.definition?.writtenReply ?? OK
  if (result?.type === 'counted') return result.integer
  if (result?.type === 'deleted') return Number(result.existed && !result.isPlaceholder)
  assert(result?.type === 'touched', 'unexpected result type for a native write')
  return Number(result.version > 0 && !result.isPlaceholder)
}
