// Carries out the commands that are one operation of the cluster, such as GET, SET and INCR. Those that wait for the same key leave
// together: reads as one read, and writes as one series, which shares a commit (docs/internals/redis-port.md, "Order").
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import type { CommandBody, RawClient, Result } from '@quorate/protocol'
import { validateRequest, redirection } from './execute-command.ts'
import { overflow } from '../commands/counters.ts'
import { CommandError } from '../commands/arguments.ts'
import { type Context, type Direct, keyOf } from '../context.ts'
import { failureOf, failureOfSome } from './failure-of.ts'
import type { Job } from './pipeline.ts'
import { OK, type Reply } from '../protocol/reply.ts'
import { replyOfStored } from '../keyspace/values.ts'

/** A series has to fit one section, and takes its place in a session's window of 1,024 commands at once. */
const SERIES_COMMANDS_MAX = 128
const SERIES_BYTES_MAX = 262_144

export interface DirectOwner {
  finish(job: Job, reply: Reply): void
  /** Carries a job out with the `run` of its command. */
  run(job: Job, context: Context): void
  /** Returns the reply for an error that no command should throw. */
  errorReply(error: unknown): Reply
  /** Called after jobs have finished in a later turn than they started. */
  proceed(): void
}

/** Starts a job with one key, and the jobs behind it that may leave with it. Returns false if the job needs the `run` of its command. */
export function startDirect(job: Job, context: Context, cache: RawClient, owner: DirectOwner): boolean {
  if (context.client.replies !== 'on' || context.subscriber.isInSubscriberMode) return false
  const direct = directOf(job, context)
  const [name] = job.request.keys
  if (direct === null || name === undefined) return false
  // The jobs behind it have the same slot, so none of them is redirected unless this one is.
  const moved = redirection(job.request, context)
  if (moved !== null) owner.finish(job, moved)
  else if (direct === 'read') read(job, keyOf(context, name), context, cache, owner)
  else {
    const { jobs, commands } = seriesOf(job, direct, context)
    cache.writeInOrder(keyOf(context, name), commands).then(
      (results) => written(jobs, results, context, owner),
      (error: unknown) => failed(jobs, error, context, owner),
    )
  }
  return true
}

function directOf({ request, mayBeDirect }: Job, { now }: Context): Direct | null {
  const direct = request.definition?.direct
  if (direct === undefined || !mayBeDirect || validateRequest(request) !== null) return null
  try {
    return direct(request.args, now)
  } catch (error) {
    if (error instanceof CommandError) return null
    throw error
  }
}

/** All these reads have arrived before the one read begins, so its answer is linearizable for each. */
function read(first: Job, key: Buffer, context: Context, cache: RawClient, owner: DirectOwner): void {
  const jobs = [first]
  for (let job = first.nextOfKey; job !== null && directOf(job, context) === 'read'; job = job.nextOfKey) {
    job.isStarted = true
    jobs.push(job)
  }
  cache.getRaw(key).then(
    (value) => {
      let reply: Reply
      try {
        reply = value === null ? null : replyOfStored(value)
      } catch (error) {
        return failed(jobs, error, context, owner)
      }
      for (const job of jobs) owner.finish(job, reply)
      return owner.proceed()
    },
    (error: unknown) => failed(jobs, error, context, owner),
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
 * An INCR that finds a string has to start over, as the string may be digits. Nothing behind it may have taken effect by then, and further
 * INCRs find the same string. Deletions stay apart from other writes, because a full disk refuses only the others.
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
    for (const later of jobs.slice(at + 1)) {
      later.isStarted = false
      later.mayBeDirect = false
    }
    owner.run(job, context)
    break
  }
  owner.proceed()
}

function replyOf(result: Result | undefined): Reply {
  if (result?.type === 'written') return OK
  if (result?.type === 'counted') return result.integer
  if (result?.type === 'deleted') return Number(result.existed)
  if (result?.type === 'touched') return Number(result.version > 0)
  assert.equal(result?.type, 'overflow', 'unexpected result type for a direct write')
  return overflow
}

function failed(jobs: readonly Job[], error: unknown, { client }: Context, owner: DirectOwner): void {
  if (error instanceof QuorateError) {
    if (error.outcome === 'unknown') client.hasIndeterminateWrite = true
    const failure = failureOf(error)
    // DEL words its error alike for one key and for several.
    for (const job of jobs)
      owner.finish(job, job.request.definition?.split === undefined ? failure : failureOfSome([failure], 1))
  } else {
    const reply = owner.errorReply(error)
    for (const job of jobs) owner.finish(job, reply)
  }
  owner.proceed()
}
