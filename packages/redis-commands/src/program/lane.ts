// Runs neighbouring programs of a bundle in one draft, so that they read and encode each row once, and share one admission and one list of
// effects (docs/internals/programs.md, "Lanes"). Each program keeps its own reply, seed and limit of work.
import { scriptLimits } from '@quorate/lua'
import {
  decodeProgram,
  encodeProgramReply,
  type ProgramBody,
  type ProgramCommand,
  type ProgramReply,
} from '@quorate/protocol'
import type { ProgramHost, ProgramOutcome } from '../host.ts'
import { commandNameOf } from '../table.ts'
import { hasSameKey } from './additions.ts'
import { BODY_BYTES_PER_WORK } from '../work-limit.ts'
import { type ExecutionDeps, ProgramExecution, SHARED_BYTES_MAX } from './execution.ts'

/**
 * Which programs may share a lane. Effects show only the last change of each key, and admission sees only their sum. With `additions`, the
 * lane therefore holds only commands that add to one collection, whose changes watchers may see together.
 */
export type LaneSharing = 'all' | 'additions'

/** Returns the body of the program at this place in the lane, or null if the lane must end before it. */
export type BodyAt = (offset: number) => Uint8Array | null

export interface LaneResult {
  readonly reply: Uint8Array
  /** See `ProgramOutcome`. Only the last result of a lane can be incomplete. */
  readonly isComplete: boolean
  readonly work: number
}

export interface LaneOutcome extends Omit<ProgramOutcome, 'reply' | 'isComplete' | 'blocks'> {
  /** The results of the first programs, and of at least one. The others have had no effect. */
  readonly results: readonly LaneResult[]
}

/** These commands change one collection, and never delete it or change its deadline. */
const additions = new Set('hset hmset hsetnx hincrby lpush rpush sadd zadd zincrby xadd'.split(' '))

interface Member {
  readonly body: ProgramBody
  readonly bytes: number
}

export class ProgramLane {
  readonly #deps: ExecutionDeps
  readonly #host: ProgramHost
  readonly #bodyAt: BodyAt
  readonly #results: LaneResult[] = []
  #last: ProgramExecution | null = null
  #work = 0
  /** The size of the bodies that were decoded, and of the replies. */
  #bytes = 0
  #decodedCount = 0
  /** The program after those that have begun, if it was decoded. */
  #ahead: Member | null = null

  constructor(deps: ExecutionDeps, bodyAt: BodyAt, host: ProgramHost) {
    this.#deps = deps
    this.#host = host
    this.#bodyAt = bodyAt
  }

  get work(): number {
    return this.#work
  }

  *run(sharing: LaneSharing): Generator<void, LaneOutcome> {
    let execution: ProgramExecution
    let mayGoOn: boolean
    do {
      const members = this.#takeMembers()
      execution = new ProgramExecution(this.#deps, joined(members), this.#host, 'leader', this.#last)
      this.#last = execution
      const reply = yield* execution.runCommands()
      const isComplete = execution.isComplete(reply)
      this.#addResults(members, reply, isComplete, execution.work)
      mayGoOn = sharing === 'all' && isComplete && mayShare(members[0].body) && execution.mayShareDraft
    } while (mayGoOn && this.#hasRoom && mayShare(this.#peek()?.body))
    return { ...execution.changes(), results: this.#results, work: this.#work }
  }

  get #hasRoom(): boolean {
    return this.#work < scriptLimits.sliceWork && this.#bytes < SHARED_BYTES_MAX
  }

  #peek(): Member | null {
    if (this.#ahead !== null) return this.#ahead
    const encoded = this.#bodyAt(this.#decodedCount)
    if (encoded === null) return null
    this.#decodedCount += 1
    this.#bytes += encoded.length
    return (this.#ahead = { body: decodeProgram(encoded), bytes: encoded.length })
  }

  /** Takes the next program, and those behind it that add to the same collection. */
  #takeMembers(): [Member, ...Member[]] {
    const first = this.#peek()
    if (first === null) throw new Error('a lane has no program')
    const members: [Member, ...Member[]] = [first]
    this.#ahead = null
    const addition = additionOf(first.body)
    if (addition === null) return members
    for (let next = this.#peek(); next !== null && this.#hasRoom; next = this.#peek()) {
      if (!hasSameKey(addition, next.body.commands[0]) || additionOf(next.body) === null) break
      members.push(next)
      this.#ahead = null
    }
    return members
  }

  #addResults(members: readonly Member[], reply: ProgramReply, isComplete: boolean, work: number): void {
    if (members.length === 1 || reply.type !== 'ran')
      return this.#addResult(reply, isComplete, work + bytesOf(members, 1) / BODY_BYTES_PER_WORK)
    // The commands have run together, so their sizes stand for their shares of the work.
    const workPerByte = work / bytesOf(members, reply.replies.length) + 1 / BODY_BYTES_PER_WORK
    for (const [at, one] of reply.replies.entries())
      this.#addResult({ ...reply, replies: [one] }, true, workPerByte * (members[at]?.bytes ?? 0))
  }

  #addResult(reply: ProgramReply, isComplete: boolean, work: number): void {
    const encoded = encodeProgramReply(reply)
    this.#results.push({ reply: encoded, isComplete, work })
    this.#work += work
    this.#bytes += encoded.length
  }
}

/** A transaction's changes must stay apart for watchers, and its watched versions are those before the draft. */
const mayShare = (body: ProgramBody | undefined): boolean =>
  body !== undefined && body.isTransaction !== true && body.watched?.length === 0

function additionOf(body: ProgramBody): ProgramCommand | null {
  const [command] = body.commands
  if (command === undefined || body.commands.length > 1 || !mayShare(body)) return null
  return additions.has(commandNameOf(command.argv)) ? command : null
}

function joined(members: readonly [Member, ...Member[]]): ProgramBody {
  const { body } = members[0]
  return members.length === 1 ? body : { ...body, commands: members.flatMap((one) => one.body.commands) }
}

function bytesOf(members: readonly Member[], count: number): number {
  let bytes = 0
  for (let at = 0; at < count; at += 1) bytes += members[at]?.bytes ?? 0
  return bytes
}
