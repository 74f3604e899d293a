// Decides which commands of a connection must not run any more, because their client may have given up on them and written newer values
// through another connection (docs/correctness.md, rule 53), and which reads have lost their reader (rule 54).
//
// After a long stall, each waiting write without an open attempt fails, in order. That includes unread and half-read input, and connections that
// are not yet accepted. A transaction that has not started fails whole. Reads, subscribers, and blocked or idle connections go on, and open
// pops get their replies. No stall extends the deadline of a write, and a planned close excuses neither a stall nor a deadline.
//
// Until the old input has ended, the port reads on and holds back its replies. Fresh writes can therefore fail, and a read that was in
// flight may time out. The port answers sooner if a push or a large reply is due, or if half of the memory for clients is in use.
//
// After a short stall, the same holds only for a client that has closed its socket meanwhile. The close arrives behind the client's writes,
// so no command starts until the old input has ended.
//
// After an election, a bundle skips abandoned programs. A call with the SETs or additions of several clients cannot skip one, so the
// commands of the remaining clients start again, with a new deadline. If an attempt is open, the call goes on (../batch/shared-abort.ts).
import type { Socket } from 'node:net'
import { type AbortCheck, ErrorReply, slotOf } from '@quorate/protocol'
import type { ClientState, PortRequest } from '../context.ts'
import type { Abandonment, WaitingClient } from '../dispatch/abandonment.ts'
import { validateRequest } from '../dispatch/execute-command.ts'
import type { Job } from '../dispatch/job.ts'
import type { Pipeline } from '../dispatch/pipeline.ts'
import { isReadJob } from '../dispatch/read-jobs.ts'
import { mayWrite } from '../dispatch/refusal-guard.ts'
import { prepareCommand } from '../programs/prepare.ts'
import { unwantedRead } from '../protocol/failure-of.ts'
import type { StallDetector } from '../state/stall-detector.ts'
import type { ConnectionCloser } from './connection-closer.ts'
import { afterPoll, InputMark, type InputMarkDeps } from './input-mark.ts'
import { PlannedClose, type PlannedCloseDeps } from './planned-close.ts'
import { ReaderCheck, type ReaderCheckDeps } from './reader-check.ts'
import type { ReplyWriter } from './reply-writer.ts'

const afterStall = new ErrorReply(
  'ERR ABORTED: this node stalled for over 5 seconds while the command waited; nothing was done',
)
const afterLeavingInStall = new ErrorReply(
  'ERR ABORTED: the client closed its connection while this node stalled; nothing was done',
)
const afterLeaving = new ErrorReply(
  'ERR ABORTED: the client closed its connection while its commands waited for a leader; nothing was done',
)

/** The wait for the end of the old input is counted in turns, and so would pass the clients' timeouts on a node whose turns are long. */
const CLOSE_WAIT_MS_MAX = 500
/** A token's client that takes this long to connect has waited for the cluster, for example for the plan after a restart. */
const CONNECT_MS_MAX = 500

export interface AbandonedCommandsDeps
  extends InputMarkDeps, PlannedCloseDeps, Pick<ReaderCheckDeps, 'exemptSockets'> {
  readonly socket: Socket
  readonly replies: ReplyWriter
  readonly closer: Pick<ConnectionCloser, 'hasEnded'>
  readonly pipeline: Pipeline
  readonly stalls: StallDetector
}

export interface AbandonedCommandsOwner {
  readonly client: Pick<ClientState, 'queue'>
  readonly hasLeft: boolean
}

export class AbandonedCommands implements Abandonment {
  isAbandoned: AbortCheck
  readonly isUnread: () => boolean
  readonly #deps: AbandonedCommandsDeps
  readonly #owner: AbandonedCommandsOwner
  readonly #close: PlannedClose
  /** The end of the input that has waited through the latest long stall, or null if there was none. */
  #stall: InputMark | null = null
  /** The same for the latest election for which a command has waited. */
  #election: InputMark | null = null
  #cache: WaitingClient | null = null
  /** The value of `electionWaits.count` up to which `#election` is current. */
  #seenWaits = 0
  /** Never cleared. No further command on keys starts, because it could rely on a dropped write, or overtake an open one (rule 33). */
  #hasGivenUp = false
  /** True from a short stall until the port has seen whether the client has closed its socket meanwhile. */
  #awaitsClose = false
  /** Never cleared. All commands of such a client are from before the stall. */
  #hasLeftInStall = false
  /** An error may follow the end of the input, and says nothing about when the client left. */
  #hasSeenClose = false

  constructor(deps: AbandonedCommandsDeps, owner: AbandonedCommandsOwner) {
    this.#deps = deps
    this.#owner = owner
    this.isAbandoned = this.#newCheck()
    this.isUnread = new ReaderCheck(deps).isUnread
    this.#close = new PlannedClose(deps)
    // The other listeners start commands, which ask how the client has left.
    deps.socket.prependListener('end', this.#left).prependListener('error', this.#left)
  }

  readonly #left = (): void => {
    this.#deps.stalls.check()
    this.#hasLeftInStall ||= this.#awaitsClose && !this.#hasSeenClose
    this.#hasSeenClose = true
    this.#close.left()
  }

  get holdsReplies(): boolean {
    return this.#deps.replies.isHeld
  }

  get awaitsClose(): boolean {
    return this.#awaitsClose
  }

  /** Call this before new input is added. */
  received(chunk: Buffer, now: number): void {
    this.#deps.stalls.check()
    this.noteElections()
    this.#close.received(chunk, now)
  }

  /** The replies wait for the end of the old input. A client that got them sooner would send new writes, which would count as old. */
  stalled(): void {
    this.#stall = new InputMark(this.#deps, false, this.#deps.replies.hold())
    this.isAbandoned = this.#newCheck()
  }

  /** Call this after a short stall. `pause` keeps commands from starting, until the function that it returns is called. */
  awaitClose(pause: () => () => void): void {
    // A node that stalls in every turn must still start commands, so a further stall does not extend the wait.
    if (this.#awaitsClose) return
    this.#awaitsClose = true
    const resume = pause()
    let hasEnded = false
    // Node reports a close one poll after the last input.
    const end = (): void => {
      if (hasEnded) return
      hasEnded = true
      afterPoll(this.#deps.timers, () => {
        this.#awaitsClose = false
        resume()
      })
    }
    void new InputMark(this.#deps, false, end)
    this.#deps.after(CLOSE_WAIT_MS_MAX, end)
  }

  connectEnded(cache: WaitingClient | null, waitedMs: number): void {
    if (waitedMs >= CONNECT_MS_MAX) this.#markElection()
    if (cache === null || cache === this.#cache) return
    this.#cache = cache
    this.#seenWaits = cache.electionWaits?.count ?? 0
  }

  jobAdded(): void {
    this.#stall?.jobAdded()
    this.#election?.jobAdded()
  }

  /** Call this before new input is added and before a job finishes, so that a wait counts for exactly the jobs that were there. */
  noteElections(): void {
    const cache = this.#cache
    const waits = cache?.electionWaits
    const seen = this.#seenWaits
    if (cache === null || waits === undefined || waits.count === seen) return
    this.#seenWaits = waits.count
    const hasWaited = (slot: number): boolean => waits.lastCountOf(cache.shardOf(slot)) > seen
    for (let job = this.#deps.pipeline.first; job !== null; job = job.next)
      if (job.state === 'running' && usesSlot(job, hasWaited)) return this.#markElection()
  }

  /** An election no longer counts once the commands that it has delayed are answered. */
  hasWaitedForElection(): boolean {
    this.noteElections()
    return this.#election !== null && this.#deps.pipeline.answered < this.#election.lastJob
  }

  isFromBeforeStall(job: Job): boolean {
    return this.#hasLeftInStall || (this.#stall !== null && job.number <= this.#stall.lastJob)
  }

  refusalOf(job: Job): ErrorReply | null {
    const { request, order, transaction, database } = job
    // A barrier may make several calls, and should fail before the first of them.
    if (order === 'barrier') this.#deps.stalls.check()
    const hasGivenUp = this.#givesUp()
    const isUnwanted = this.isUnread() && isReadJob(job)
    if (!hasGivenUp && !isUnwanted && !this.isFromBeforeStall(job)) return null
    const isQueued = order === 'barrier' && transaction === null && this.#owner.client.queue !== null
    if (order === 'atOnce' || isQueued || validateRequest(request) !== null) return null
    if (isUnwanted) return unwantedRead
    const requests = transaction?.commands ?? [request]
    if (hasGivenUp) return requests.some(usesKeysOrPublishes) ? afterLeaving : null
    if (!requests.some((one) => writes(one, database))) return null
    return this.#hasLeftInStall ? afterLeavingInStall : afterStall
  }

  #markElection(): void {
    if (this.#election?.isPlaced !== false) this.#election = new InputMark(this.#deps, true)
  }

  #givesUp(): boolean {
    return (this.#hasGivenUp ||= this.#owner.hasLeft && this.hasWaitedForElection() && !this.#isExcused())
  }

  /** QUIT does not excuse a close by the port, as after CLIENT KILL. */
  #isExcused(): boolean {
    return !this.#deps.closer.hasEnded && this.#close.isPlanned
  }

  #newCheck(): AbortCheck {
    const { stalls } = this.#deps
    const { count } = stalls
    return (hasOpenAttempt) => {
      stalls.check()
      if (this.#givesUp()) return true
      if (stalls.count === count && !this.#hasLeftInStall) return false
      // Only a further attempt can fetch the reply of an open pop, so the call goes on for a client that still waits.
      return !hasOpenAttempt || (this.#hasGivenUp = this.#owner.hasLeft)
    }
  }
}

/** A barrier may use any slot. */
function usesSlot({ key, order }: Job, isWanted: (slot: number) => boolean): boolean {
  if (key !== null) return isWanted(typeof key === 'number' ? key : slotOf(Buffer.from(key, 'latin1')))
  return order === 'barrier'
}

const usesKeysOrPublishes = ({ definition }: PortRequest): boolean =>
  definition?.fitsProgram === true ||
  definition?.databaseWide !== undefined ||
  definition?.pubsub === 'publish'

function writes(request: PortRequest, database: number): boolean {
  if (request.definition?.fitsProgram !== true) return mayWrite(request)
  const command = prepareCommand(request, database)
  return command instanceof ErrorReply ? mayWrite(request) : !command.isReadOnly
}
