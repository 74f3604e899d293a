// Executes *direct* commands, which map to a single cluster operation, such as GET, SET and INCR. Commands queued for the same key are
// batched: reads become one read, and writes become one *series* that commits together (docs/internals/redis-port.md, "Order").
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import { CommandError, isUnderLockPrefix, OK, overflow, prefixOf } from '@quorate/commands'
import { type CommandBody, limits, type RawClient, type Result } from '@quorate/protocol'
import { type Context, type Direct, keyOf, type Request } from '../context.ts'
import { exceedsRow, isLargeString, replyOfStored } from '../keyspace/values.ts'
import type { PortReply } from '../protocol/reply.ts'
import { redirection, validateRequest } from './execute-command.ts'
import { failureOf, failureOfSome } from './failure-of.ts'
import type { Job } from './pipeline.ts'

/**
 * Limits on a series of batched writes. It must fit in one section, and all its commands occupy the session's window of 1,024 commands at
 * the same time.
 */
const SERIES_COMMANDS_MAX = 128
const SERIES_BYTES_MAX = 262_144

export interface DirectOwner {
  finish(job: Job, reply: PortReply): void
  /** Executes a job on the slow path, through its command's `run` handler. */
  run(job: Job, context: Context): void
  /** Resolves when all commands before the job have been answered and the client has read the replies. */
  earlierAnswered(job: Job): Promise<void>
  /** Returns the reply for an unexpected error. */
  errorReply(error: unknown): PortReply
  /** Called after jobs have finished asynchronously, so that the connection can continue. */
  proceed(): void
}

/**
 * Starts a single-key job, together with any later jobs on that key that can be batched with it. Returns false if the job must use its
 * command's `run` handler instead.
 */
export function startDirect(job: Job, context: Context, cache: RawClient, owner: DirectOwner): boolean {
  const direct = directOf(job, context)
  const [name] = job.request.keys
  if (direct === null || name === undefined) return false
  // The later jobs in the batch have the same slot, so only the first needs the redirect check.
  const moved = redirection(job.request, context)
  if (moved !== null) owner.finish(job, moved)
  else if (direct === 'read') read(job, keyOf(context, name), context, cache, owner)
  else {
    const { jobs, commands } = seriesOf(job, direct, context)
    cache.writeInOrder(keyOf(context, name), commands).then(
      (results) => written(jobs, results, context, owner),
      (error: unknown) => failJobs(jobs, error, context, owner),
    )
  }
  return true
}

/**
 * Returns true for a GET in a pinned database that has no command to share a program with. It takes its slot like any command there, so a
 * plain read keeps the order (decision 73). A key that is too long with its prefix gets its error from the program's path.
 */
export const isLoneGet = ({ request: { name, bytes }, nextOfKey }: Job, { client }: Context): boolean =>
  name === 'get' && nextOfKey === null && bytes + prefixOf(client.database).length <= limits.keyBytes

function directOf({ request, mayBeDirect }: Job, context: Context): Direct | null {
  const direct = request.definition?.direct
  if (direct === undefined || !mayBeDirect || validateRequest(request) !== null || exceedsRow(request))
    return null
  try {
    const command = direct(request.args, context.now)
    return writesLock(command, request, context) ? null : command
  } catch (error) {
    if (error instanceof CommandError) return null
    throw error
  }
}

/** A direct write would leave the entry evictable. */
function writesLock(command: Direct | null, { keys: [name] }: Request, context: Context): boolean {
  const { settings } = context.client
  if (settings.lockPrefixes === null || command === null || command === 'read' || name === undefined)
    return false
  return (command.op === 'set' || command.op === 'incr') && isUnderLockPrefix(keyOf(context, name), settings)
}

/** Serves consecutive GETs of a key with one read. They all arrived before the read starts, so its result is linearizable for each. */
function read(first: Job, key: Buffer, context: Context, cache: RawClient, owner: DirectOwner): void {
  const jobs = [first]
  for (let job = first.nextOfKey; job !== null && directOf(job, context) === 'read'; job = job.nextOfKey) {
    job.isStarted = true
    jobs.push(job)
  }
  cache.getRaw(key).then(
    (value) => {
      if (value !== null && isLargeString(value)) {
        runSlowly(jobs, context, owner)
        return owner.proceed()
      }
      let reply: PortReply
      try {
        reply = value === null ? null : replyOfStored(value)
      } catch (error) {
        return failJobs(jobs, error, context, owner)
      }
      for (const job of jobs) owner.finish(job, reply)
      return owner.proceed()
    },
    (error: unknown) => failJobs(jobs, error, context, owner),
  )
}

function seriesOf(
  first: Job,
  command: CommandBody,
  context: Context,
): { jobs: Job[]; commands: CommandBody[] } {
  const jobs = [first]
  const commands = [command]
  let last = command
  let bytes = first.request.bytes
  for (let job = first.nextOfKey; job !== null && jobs.length < SERIES_COMMANDS_MAX; job = job.nextOfKey) {
    bytes += job.request.bytes
    const next = bytes > SERIES_BYTES_MAX ? null : directOf(job, context)
    if (next === null || next === 'read' || !mayFollow(last, next)) break
    job.isStarted = true
    jobs.push(job)
    commands.push(next)
    last = next
  }
  return { jobs, commands }
}

/**
 * Returns whether `next` may follow `last` in the same batch.
 *
 * - Only an INCR may follow an INCR. An INCR that finds a string fails and is retried on the slow path, since the string may be numeric. No
 *   later write may overtake that retry, and further INCRs cannot, because they fail on the same string.
 * - Deletes are batched only with deletes, because they are still accepted when the disk is full.
 */
const mayFollow = (last: CommandBody, next: CommandBody): boolean =>
  last.op === 'incr' ? next.op === 'incr' : (last.op === 'del') === (next.op === 'del')

function written(
  jobs: readonly Job[],
  results: readonly Result[],
  context: Context,
  owner: DirectOwner,
): void {
  for (const [at, job] of jobs.entries()) {
    const result = results[at]
    if (result?.type !== 'notANumber') {
      owner.finish(job, replyOf(result))
      continue
    }
    runSlowly(jobs.slice(at), context, owner)
    break
  }
  owner.proceed()
}

/** Runs the first job through its command's `run` handler. The others wait for their turn, and then do the same. */
function runSlowly([first, ...others]: readonly Job[], context: Context, owner: DirectOwner): void {
  for (const later of others) {
    later.isStarted = false
    later.mayBeDirect = false
  }
  if (first !== undefined) owner.run(first, context)
}

function replyOf(result: Result | undefined): PortReply {
  if (result?.type === 'written') return OK
  if (result?.type === 'counted') return result.integer
  if (result?.type === 'deleted') return Number(result.existed && !result.isPlaceholder)
  if (result?.type === 'touched') return Number(result.version > 0 && !result.isPlaceholder)
  assert.equal(result?.type, 'overflow', 'unexpected result type for a direct write')
  return overflow
}

/** Answers all jobs of a call with its error. */
export function failJobs(
  jobs: readonly Job[],
  error: unknown,
  { client }: Context,
  owner: DirectOwner,
): void {
  if (error instanceof QuorateError) {
    if (error.outcome === 'unknown') client.hasIndeterminateWrite = true
    const failure = failureOf(error)
    // Build DEL's error through `failureOfSome`, so that the message is the same for one key as for several.
    for (const job of jobs)
      owner.finish(job, job.request.definition?.split === undefined ? failure : failureOfSome([failure], 1))
  } else {
    const reply = owner.errorReply(error)
    for (const job of jobs) owner.finish(job, reply)
  }
  owner.proceed()
}
