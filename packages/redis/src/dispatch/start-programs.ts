// Starts the waiting commands and transactions of one key or slot as programs that run in their order. A connection has no other call in
// flight for them meanwhile, because a retry could overtake it (docs/internals/redis-port.md, "Order").
import assert from 'node:assert/strict'
import { ErrorReply, type PublishedMessage } from '@quorate/commands'
import type { Context } from '../context.ts'
import { runAllAtLeader } from '../programs/leader.ts'
import { type PortProgram, prepareCommand, type PreparedCommand, programOf } from '../programs/prepare.ts'
import { isWorthProbing } from '../programs/probe.ts'
import { mayConcernOneCommand, publishAll, runProgram } from '../programs/run-program.ts'
import type { PortProgramReply, ProgramReplies } from '../programs/transcode.ts'
import { failureOfSome } from '../protocol/failure-of.ts'
import type { CommandReply, PortReply } from '../protocol/reply.ts'
import { Additions } from './additions.ts'
import type { Job } from './job.ts'

/** The limits of one connection's call. A series must fit into one section, and takes as many places in its session's window of 1,024. */
export const CALL_COMMANDS_MAX = 128
export const CALL_BYTES_MAX = 262_144

export interface JobOwner {
  finish(job: Job, reply: PortReply): void
  /** Resolves when all commands before the job have been answered and the client has read the replies. */
  earlierAnswered(job: Job): Promise<void>
  /** Returns the reply for an error, and logs an unexpected one. */
  errorReply(error: unknown): ErrorReply
  /** Called after jobs have finished asynchronously, so that the connection can continue. */
  proceed(): void
}

/** One transaction, or consecutive other commands. */
interface Part {
  readonly jobs: [Job, ...Job[]]
  readonly program: PortProgram
}

/** Returns the job's command as a part of a program, or its reply if it fails before that. */
export const commandOf = (job: Job): PreparedCommand | ErrorReply =>
  (job.command ??= prepareCommand(job.request, job.database))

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
  if (parts.length === 1) {
    const { key } = part.program
    if (key === null || part.jobs.length > 1 || !isSmallAddition(first))
      return complete(part, null, context, owner)
    return additions.add(context.batcher, key.toString('latin1'), { part, context, owner })
  }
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

interface Addition {
  readonly part: Part
  readonly context: Context
  readonly owner: JobOwner
}

/** A full group of such commands is no larger than one connection's call. */
const isSmallAddition = ({ request }: Job): boolean =>
  request.definition?.onlyAdds === true && request.bytes <= CALL_BYTES_MAX / CALL_COMMANDS_MAX

const additions = new Additions<Addition>((group) => {
  while (group.length > CALL_COMMANDS_MAX) addTogether(group.splice(-CALL_COMMANDS_MAX))
  addTogether(group)
})

const addAlone = ({ part, context, owner }: Addition): void => complete(part, null, context, owner)

/** Each command that the leader has not run is sent again alone, so that a command which the leader refuses delays no other twice. */
function addTogether(group: Addition[]): void {
  const first = group[0] ?? assert.fail('a group is empty')
  if (group.length === 1) return addAlone(first)
  // The program must not wait for one client's earlier replies, which may wait for another client of the group.
  const program = programOf(
    group.flatMap(({ part }) => part.program.commands),
    first.context,
  )
  runProgram(first.context, program).then(
    (result) => {
      const { replies } = result ?? assert.fail('a program watches keys')
      for (const later of group.splice(replies.length)) addAlone(later)
      for (const [at, { part, owner }] of group.entries()) {
        owner.finish(part.jobs[0], replies[at] ?? null)
        owner.proceed()
      }
      return undefined
    },
    (error: unknown) => {
      if (mayConcernOneCommand(error)) for (const later of group.splice(1)) addAlone(later)
      for (const { part, owner } of group) failJobs(part.jobs, error, owner)
    },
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

/** Returns the commands of a transaction. One that fails without a program, as with NOSCRIPT, does not stop the others. */
export function preparedOf(job: Job): readonly (PreparedCommand | ErrorReply)[] {
  job.commands ??= (job.transaction?.commands ?? []).map((request) => prepareCommand(request, job.database))
  return job.commands
}

/** Returns the reply of a job that has nothing to send. */
function failureOf(job: Job): PortReply {
  const reply = job.transaction === null ? commandOf(job) : execReplyOf(job, [])
  return reply instanceof ErrorReply || Array.isArray(reply) ? reply : assert.fail('a command was not sent')
}

function execReplyOf(job: Job, replies: readonly CommandReply[]): CommandReply[] {
  let at = 0
  return preparedOf(job).map((one) => (one instanceof ErrorReply ? one : (replies[at++] ?? null)))
}

/** The pipeline starts the first of these jobs again, once its predecessor has finished. */
function postpone(jobs: readonly Job[]): void {
  for (const job of jobs) job.isStarted = false
}

function complete(
  { jobs, program }: Part,
  sent: Promise<PortProgramReply> | null,
  context: Context,
  owner: JobOwner,
): void {
  runProgram(context, program, sent).then(
    (result) => answer(jobs, result ?? assert.fail('a program watches keys'), context, owner),
    (error: unknown) => {
      if (mayConcernOneCommand(error)) postpone(jobs.splice(1))
      failJobs(jobs, error, owner)
    },
  )
}

function answer(
  jobs: Part['jobs'],
  { replies, messages }: ProgramReplies,
  context: Context,
  owner: JobOwner,
): void {
  const isTransaction = jobs[0].transaction !== null
  if (replies.length < jobs.length) postpone(jobs.splice(replies.length))
  for (const [at, job] of jobs.entries()) {
    const reply = isTransaction ? execReplyOf(job, replies) : (replies[at] ?? null)
    const own =
      isTransaction || messages.length === 0
        ? messages
        : messages.filter(({ commandIndex }) => commandIndex === at)
    if (own.length === 0) owner.finish(job, reply)
    else publishInTurn(job, reply, own, context, owner)
  }
  owner.proceed()
}

/** The messages must not overtake an earlier PUBLISH of the connection that still waits for its turn. */
function publishInTurn(
  job: Job,
  reply: PortReply,
  messages: readonly PublishedMessage[],
  context: Context,
  owner: JobOwner,
): void {
  job.onTurn = (): void =>
    void publishAll(context, messages).then(() => {
      owner.finish(job, reply)
      return owner.proceed()
    })
}

/** Answers all jobs of a call with its error. */
export function failJobs(jobs: readonly Job[], error: unknown, owner: JobOwner): void {
  const reply = owner.errorReply(error)
  // A command that may be split gets the same message for one slot as for several.
  const ofSome = failureOfSome([reply], 1)
  for (const job of jobs) owner.finish(job, job.request.definition?.split === undefined ? reply : ofSome)
  owner.proceed()
}
