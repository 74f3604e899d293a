// Sends the waiting commands of one key or slot as one program. A connection has no other call in flight for them meanwhile, because a
// retry could overtake it (docs/internals/redis-port.md, "Order").
import { ErrorReply } from '@quorate/commands'
import type { Context } from '../context.ts'
import { prepareCommand, type PreparedCommand, programOf } from '../programs/prepare.ts'
import { mayConcernOneCommand, runCommands } from '../programs/run-program.ts'
import { sendAtEndOfTurn, SHARED_BYTES_MAX, SHARED_COMMANDS_MAX } from './additions.ts'
import { type DirectOwner, failJobs } from './direct.ts'
import { redirection, validateRequest } from './execute-command.ts'
import { Job } from './pipeline.ts'

/** Returns false if the job must use its command's `run` handler instead, which reports why it cannot run. */
export function startShared(first: Job, context: Context, owner: DirectOwner): boolean {
  const command = commandOf(first, context)
  if (command === null) return false
  const moved = redirection(first.request, context)
  if (moved !== null) {
    owner.finish(first, moved)
    return true
  }
  first.startedAt = performance.now()
  const jobs = [first]
  const commands: [PreparedCommand, ...PreparedCommand[]] = [command]
  let { bytes } = first.request
  for (let job = first.nextOfKey; job !== null && jobs.length < SHARED_COMMANDS_MAX; job = job.nextOfKey) {
    bytes += job.request.bytes
    const next = bytes > SHARED_BYTES_MAX || job.waitsForOtherSlots ? null : commandOf(job, context)
    if (next === null) break
    job.isStarted = true
    job.startedAt = first.startedAt
    jobs.push(job)
    commands.push(next)
  }
  if (jobs.length === 1 && first.request.definition?.onlyAdds === true) {
    sendAtEndOfTurn({ job: first, command, context, owner })
    return true
  }
  const program = programOf(commands, () => owner.earlierAnswered(first))
  runCommands(context, program).then(
    (replies) => {
      // The pipeline starts the first job that has not run, once its predecessor has finished.
      for (const job of jobs.splice(replies.length)) job.isStarted = false
      for (const [at, job] of jobs.entries()) owner.finish(job, replies[at] ?? null)
      return owner.proceed()
    },
    (error: unknown) => {
      if (mayConcernOneCommand(error)) for (const job of jobs.splice(1)) job.isStarted = false
      failJobs(jobs, error, context, owner)
    },
  )
  return true
}

function commandOf({ request, isProgram }: Job, { client }: Context): PreparedCommand | null {
  if (!isProgram || validateRequest(request) !== null) return null
  const command = prepareCommand(request, client.database)
  return command instanceof ErrorReply ? null : command
}
