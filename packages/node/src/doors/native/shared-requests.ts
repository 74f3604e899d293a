// Lets the requests of one connection begin when its share allows it (docs/internals/node.md, "Shares").
import {
  type Answer,
  answerBytesMax,
  claimedCommands,
  type ClientReply,
  type ClientRequest,
  limits,
  passingCopy,
} from '@quorate/protocol'
import { requestCost } from '../../shares/cost.ts'
import type { Ticket } from '../../shares/scheduler.ts'
import type { Share } from '../../shares/share.ts'
import type { Service } from '../service.ts'
import { ownCopyOf } from './read-request.ts'

/** The memory of a waiting request beside its bytes. It keeps the number of waiting requests within half of the node's budget. */
const WAITING_BYTES = 1_024
/** Each key of a read is an object of its own. */
const WAITING_KEY_BYTES = 128
/** The weight of the newest answer in the expected size of the next ones. */
const ANSWER_WEIGHT = 1 / 4

/** A request that the connection has taken from its budget. */
export interface Arrival {
  readonly request: ClientRequest
  readonly bytes: number
  /** Monotonic ms. */
  readonly arrivedAt: number
}

/** For each arrival, exactly one of these is called, once. */
export interface RequestHandler {
  /** `ticket` is null for a request that is not counted. */
  begin(arrival: Arrival, ticket: Ticket | null): void
  overloaded(arrival: Arrival): void
}

export class SharedRequests {
  readonly share: Share
  readonly #service: Pick<Service, 'shard'>
  readonly #handler: RequestHandler
  /** The bytes that the answer for one key is expected to have. A read of large values is short, and costs much. */
  #answerBytes = 0

  constructor(share: Share, service: Pick<Service, 'shard'>, handler: RequestHandler) {
    this.share = share
    this.#service = service
    this.#handler = handler
  }

  arrive(arrival: Arrival): void {
    const { request, bytes, arrivedAt } = arrival
    if (this.share.asksAlone(arrivedAt)) return this.#handler.begin(arrival, null)
    const cost = this.#costOf(arrival)
    const ticket = this.share.tryBegin(cost, arrivedAt)
    if (ticket !== null || this.#isMisdirected(request)) return this.#handler.begin(arrival, ticket)
    // The bytes of the frame belong to the connection again at the end of this turn.
    const own =
      request.type === 'write' ? { ...request, section: passingCopy(request.section) } : ownCopyOf(request)
    const kept = { request: own, bytes, arrivedAt }
    const begin = (given: Ticket): void => this.#handler.begin(kept, given)
    const refuse = (): void => this.#handler.overloaded(kept)
    const keys = own.type === 'read' ? own.section.keys.length : 0
    this.share.wait(
      { cost, bytes: bytes + WAITING_BYTES + keys * WAITING_KEY_BYTES, begin, refuse },
      arrivedAt,
    )
  }

  /** Called with the reply to a request that has a ticket. */
  replied(ticket: Ticket, kind: RequestTiming, reply: ClientReply): void {
    this.share.end(ticket, reply.type === 'answers' ? kind : null)
    if (reply.type === 'answers' && kind !== 'write' && kind !== 'scan') this.#expect(reply.answers[0])
  }

  #expect(answer: Answer | undefined): void {
    if (answer !== undefined)
      this.#answerBytes += ANSWER_WEIGHT * (answerBytesMax(answer) - this.#answerBytes)
  }

  #costOf({ request, bytes }: Arrival): number {
    if (request.type === 'write') return requestCost(claimedCommands(request.section), bytes)
    if (request.type === 'scan') return requestCost(request.section.limit, bytes)
    const { length } = request.section.keys
    return requestCost(length, bytes + Math.min(limits.frameBytes, length * this.#answerBytes))
  }

  /** Returns true if the request needs a leader that is not here. Its refusal does not wait, so that the client finds the leader at once. */
  #isMisdirected(request: ClientRequest): boolean {
    const shard = this.#service.shard(groupOf(request))
    return shard === null || (shard.leaderTime === null && timingOf(request) !== 'stale')
  }
}

export const groupOf = (request: ClientRequest): number =>
  request.type === 'write' ? request.group : request.section.group

/** Requests of one timing take about equally long on an idle node. */
type RequestTiming = ClientRequest['type'] | 'lease' | 'stale'

export const timingOf = (request: ClientRequest): RequestTiming =>
  request.type === 'read' ? (request.how?.consistency ?? 'read') : request.type
