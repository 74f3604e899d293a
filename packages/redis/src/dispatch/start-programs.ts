// Starts the waiting commands and transactions of one key or slot as programs that run in their order. A connection has no other call in
// flight for them meanwhile, because a retry could overtake it (docs/internals/redis-port.md, "Order").
import assert from 'node:assert/strict'
import { ErrorReply } from '@quorate/commands'
import type { Context } from '../context.ts'
import { runAllAtLeader } from '../programs/leader.ts'
import { type PortProgram, type PreparedCommand, programOf } from '../programs/prepare.ts'
import { isWorthProbing } from '../programs/probe.ts'
import type { PortReply } from '../protocol/reply.ts'
import { isAddition, startAddition } from './additions.ts'
import { complete, execReplyOf, failJobs, type JobOwner, type Part, postpone } from './finish-jobs.ts'
import { CALL_BYTES_MAX, CALL_COMMANDS_MAX, commandOf, type Job, preparedOf } from './job.ts'

export function startPrograms(first: Job, context: Context, owner: JobOwner): void {
  const parts = partsOf(first, context, owner)
  const [part] = parts
  if (part === undefined) return owner.finish(first, failureOf(first))
  const startedAt = performance.now()
  for (const { jobs } of parts)
    for (const job of jobs) {
      job.isStarted = true
      job.startedAt = startedAt
    }
  // NOLOOP needs the versions of the connection's changes, so its program is shared with no other connection.
  if (parts.length === 1 && context.tracking.tracker?.options.noLoop === true)
    return complete({ ...part, program: { ...part.program, reportsVersions: true } }, null, context, owner)
  if (parts.length === 1)
    return isAddition(part) ? startAddition(part, context, owner) : complete(part, null, context, owner)
  const programs = parts.map(({ program }) => program) as [PortProgram, ...PortProgram[]]
  runAllAtLeader(context, programs).then(
    (replies) => {
      for (const [at, one] of parts.entries()) {
        const sent = replies[at]
        if (sent === undefined) postpone(one.jobs)
        else complete(one, sent, context, owner)
      }
      return undefined
    },
    (error: unknown) =>
      failJobs(
        parts.flatMap(({ jobs }) => jobs),
        error,
        owner,
      ),
  )
}

/** Each transaction is a program of its own, so that it succeeds or fails alone, and watchers see its changes. */
function partsOf(first: Job, context: Context, owner: JobOwner): Part[] {
  const parts: Part[] = []
  let open: { readonly jobs: Job[]; readonly commands: PreparedCommand[] } | null = null
  let [bytes, count] = [0, 0]
  for (let job: Job | null = first; job !== null && count < CALL_COMMANDS_MAX; job = job.nextOfKey) {
    bytes += job.transaction?.bytes ?? job.request.bytes
    count += 1
    if (job !== first && (bytes > CALL_BYTES_MAX || job.waitsForOtherSlots || isNative(job))) break
    const command = job.transaction === null ? commandOf(job) : null
    if (command instanceof ErrorReply) break
    if (command !== null && open !== null) {
      open.jobs.push(job)
      open.commands.push(command)
      continue
    }
    const commands = command === null ? preparedOf(job).filter(isCommand) : [command]
    if (commands.length === 0) break
    const begins = job
    const program = programOf(commands, context, () => owner.earlierAnswered(begins), command === null)
    const part: Part = { jobs: [job], program }
    parts.push(part)
    open = command === null ? null : { jobs: part.jobs, commands }
  }
  const alone = parts.length > 1 ? parts.findIndex(leavesAlone) : -1
  return alone === -1 ? parts : parts.slice(0, Math.max(1, alone))
}

/** A transaction has no slot if all its commands with keys have already failed. */
const leavesAlone = ({ program }: Part): boolean => program.key === null || isWorthProbing(program)

/** A native write has a version and a keyspace notification of its own, which it would lose in a program. */
const isNative = ({ key, mayBeNative, request }: Job): boolean =>
  typeof key === 'string' && mayBeNative && typeof request.definition?.native === 'function'

const isCommand = (one: PreparedCommand | ErrorReply): one is PreparedCommand => !(one instanceof ErrorReply)

/** Returns the reply of a job that has nothing to send. */
function failureOf(job: Job): PortReply {
  const reply = job.transaction === null ? commandOf(job) : execReplyOf(job, [])
  return reply instanceof ErrorReply || Array.isArray(reply) ? reply : assert.fail('a command was not sent')
}
