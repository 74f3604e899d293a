// Sends the commands with which several connections add to one collection in the same turn of the event loop as one program. The leader
// then reads and logs the collection's head once, and stores one reply (docs/internals/redis-port.md, "Additions").
import type { Context } from '../context.ts'
import { type PreparedCommand, programOf } from '../programs/prepare.ts'
import { mayConcernOneCommand, runCommands } from '../programs/run-program.ts'
import { type DirectOwner, failJobs } from './direct.ts'
import type { Job } from './pipeline.ts'

/** A started job whose command `onlyAdds`. Its connection starts nothing else in the slot before the job has finished. */
export interface Addition {
  readonly job: Job
  readonly command: PreparedCommand
  readonly context: Context
  readonly owner: DirectOwner
}

/** The limits of any program that commands share. */
export const SHARED_COMMANDS_MAX = 128
export const SHARED_BYTES_MAX = 262_144

interface Group {
  readonly additions: [Addition, ...Addition[]]
  bytes: number
}

/** The groups of this turn by stored key. A program has the rights of its client's token, so each client has its own groups. */
let waiting = new Map<Context['cache'], Map<string, Group>>()

export function sendAtEndOfTurn(addition: Addition): void {
  const { job, command, context } = addition
  if (waiting.size === 0) setImmediate(endTurn)
  const groups = waiting.get(context.cache) ?? new Map<string, Group>()
  waiting.set(context.cache, groups)
  const name = command.keys[0]?.toString('latin1') ?? ''
  const group = groups.get(name)
  const { bytes } = job.request
  if (
    group !== undefined &&
    group.additions.length < SHARED_COMMANDS_MAX &&
    group.bytes + bytes <= SHARED_BYTES_MAX
  ) {
    group.additions.push(addition)
    group.bytes += bytes
    return
  }
  groups.set(name, { additions: [addition], bytes })
  if (group !== undefined) send(group.additions)
}

function endTurn(): void {
  const due = waiting
  waiting = new Map()
  for (const groups of due.values()) for (const { additions } of groups.values()) send(additions)
}

/** Each command that the leader has not run is sent again alone, so that a command which the leader refuses delays no other twice. */
function send(additions: Group['additions']): void {
  const [first, ...others] = additions
  // A shared program must not wait for one client's earlier commands, which may be in a program that waits for another client's.
  const earlierAnswered = others.length === 0 ? () => first.owner.earlierAnswered(first.job) : undefined
  const program = programOf([first.command, ...others.map(({ command }) => command)], earlierAnswered)
  runCommands(first.context, program).then(
    (replies) => {
      for (const addition of additions.splice(replies.length)) send([addition])
      for (const [at, { job, owner }] of additions.entries()) {
        owner.finish(job, replies[at] ?? null)
        owner.proceed()
      }
    },
    (error: unknown) => {
      if (mayConcernOneCommand(error)) for (const addition of additions.splice(1)) send([addition])
      for (const { job, context, owner } of additions) failJobs([job], error, context, owner)
    },
  )
}
