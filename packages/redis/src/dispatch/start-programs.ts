// Sends the commands and transactions of one key or slot as programs that run in their order (docs/internals/redis-port.md, "Calls").
import assert from 'node:assert/strict'
import { ErrorReply } from '@quorate/protocol'
import { isPinnedDatabase } from '@quorate/redis-commands'
import type { Context } from '../context.ts'
import { runAllAtLeader } from '../programs/leader.ts'
import { type PortProgram, type PreparedCommand, programOf } from '../programs/prepare.ts'
import { routeOf, writesTooMuch } from '../programs/route.ts'
import { endCall, type JobOwner } from './end-call.ts'
import { type CallJobs, isNativeWrite, type Job, preparedOf } from './job.ts'
import { type Part, replyOf, runPart } from './run-part.ts'

/**
 * A leader ends a shared program after 5 ms of work, which about this many arguments of commands on collections take. Further commands
 * would be encoded, sent and decoded again with each program, until their turn comes.
 */
const SHARED_ARGUMENTS_MAX = 5_000

/** Sends the first job, and as many of the others as can share its call. */
export function startPrograms(candidates: CallJobs, context: Context, owner: JobOwner): void {
  const [first] = candidates
  const parts = partsOf(candidates, context, owner)
  const [part] = parts
  if (part === undefined) return owner.finish(first, replyOf(first, []))
  const jobs = parts.length === 1 ? part.jobs : parts.flatMap((one) => one.jobs)
  for (const job of jobs) if (job !== first) owner.pipeline.join(job)
  owner.startClock(jobs)
  // NOLOOP needs the versions of the connection's changes, so its program is shared with no other connection.
  if (parts.length === 1 && context.tracking.tracker?.options.noLoop === true)
    return runPart({ ...part, program: { ...part.program, reportsVersions: true } }, null, context, owner)
  if (parts.length === 1) return runPart(part, null, context, owner)
  const programs = parts.map(({ program }) => program) as [PortProgram, ...PortProgram[]]
  runAllAtLeader(context, programs).then(
    (replies) => {
      for (const [at, sent] of replies.entries())
        runPart(parts[at] ?? assert.fail('a reply has no program'), sent, context, owner)
      const rest = parts.slice(replies.length).flatMap((one) => one.jobs)
      return endCall(rest, { stop: 'notReached', ran: 0 }, owner)
    },
    (error: unknown) => endCall(jobs, { stop: 'failed', error }, owner),
  )
}

/**
 * A program shows only the last change of each key. Each transaction is therefore a program of its own, which also lets it succeed or fail
 * alone, and a native write shares its program with no other write.
 */
function partsOf(jobs: CallJobs, context: Context, owner: JobOwner): Part[] {
  const parts: Part[] = []
  let open: { readonly jobs: CallJobs; readonly commands: PreparedCommand[] } | null = null
  let sharedArguments = 0
  for (const job of jobs) {
    const commands = preparedOf(job).filter(isCommand)
    if (commands.length === 0) break
    const isTransaction = job.transaction !== null
    const mayShare = !isTransaction && !writesTooMuch(commands)
    if (open !== null && mayShare && !hidesNativeWrite(job, open.jobs)) {
      if (sharedArguments >= SHARED_ARGUMENTS_MAX) break
      sharedArguments += argumentsOf(commands[0])
      open.jobs.push(job)
      open.commands.push(...commands)
      continue
    }
    const program = programOf(commands, context, () => owner.earlierAnswered(job), isTransaction)
    const part: Part = { jobs: [job], program }
    parts.push(part)
    sharedArguments = argumentsOf(commands[0])
    open = mayShare ? { jobs: part.jobs, commands } : null
  }
  const alone = parts.length > 1 ? parts.findIndex(leavesAlone) : -1
  return alone === -1 ? parts : parts.slice(0, Math.max(1, alone))
}

const hidesNativeWrite = (job: Job, earlier: CallJobs): boolean =>
  job.writes &&
  !isPinnedDatabase(job.database) &&
  earlier.some(isNativeWrite(job) ? ({ writes }) => writes : isNativeWrite)

/** A script may do little with its arguments, so they do not count. */
const argumentsOf = (command: PreparedCommand | undefined): number =>
  command?.script === null ? command.argv.length : 0

const leavesAlone = ({ program }: Part): boolean => routeOf(program).place !== 'leader'

const isCommand = (one: PreparedCommand | ErrorReply): one is PreparedCommand => !(one instanceof ErrorReply)
