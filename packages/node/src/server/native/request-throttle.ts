// Starts one connection's requests when fair queuing allows it (docs/internals/node.md, "Fair queuing").
import {
  type Answer,
  answerBytesMax,
  COST_UNIT_US,
  declaredCommandCount,
  type ClientReply,
  type ClientRequest,
  limits,
  type OverloadReason,
  retained,
  requestCost,
} from '@quorate/protocol'
import { LateRule, type TurnBudget } from '@quorate/runtime'
import { judgeRead, type ReadWaiter } from '../../base/read-waiter.ts'
import type { RequestQueue } from '../../fairness/request-queue.ts'
import type { Flow } from '../../fairness/flow.ts'
import type { Service } from '../service.ts'
import { cloneRead } from './read-request.ts'

/** Memory overhead charged per queued request. This value keeps the number of queued requests within half of the node's request budget. */
const WAITING_BYTES = 1_024
/** Memory overhead charged per key of a queued read, because each key is a separate object. */
const WAITING_KEY_BYTES = 128
/**
 * Replies are only sent before the end of a turn if the reads still unanswered cost at least this much (about 100 small reads). Replying
 * early splits the client's next reads into two batches, and small batches do not justify a read round each.
 */
const EARLY_REPLY_COST_MIN = 192
/**
 * Replies are sent early once the answered cost reaches this fraction of the unanswered cost. It is below 1 because requests differ in
 * size.
 */
const EARLY_REPLY_RATIO = 0.8
/** Weight of the newest answer in the moving average of answer sizes. */
const ANSWER_WEIGHT = 1 / 4

/** A request that has been charged to the connection's budget. */
export interface ChargedRequest extends ReadWaiter {
  readonly request: ClientRequest
  readonly bytes: number
}

/** The fair queuing capacity that a started request holds. */
export interface Ticket {
  readonly cost: number
  readonly period: number
}

/** For each arrival, exactly one of these is called, once. */
export interface RequestHandler {
  /** `ticket` is null for a request that bypasses fair queuing. */
  begin(arrival: ChargedRequest, ticket: Ticket | null): void
  overloaded(arrival: ChargedRequest, reason: OverloadReason): void
}

export class RequestThrottle {
  readonly flow: Flow
  readonly #queue: RequestQueue
  readonly #service: Pick<Service, 'shard'>
  readonly #budget: TurnBudget
  readonly #handler: RequestHandler
  /** The requests that were answered in this turn. */
  readonly #replied: Ticket[] = []
  /** Expected answer size per key, in bytes. It is part of a read's cost, because a small request can fetch large values. */
  #answerBytes = 0
  /** Total cost of the reads in flight, and of the reads answered in this turn. */
  #unansweredCost = 0
  #answeredCost = 0
  /**
   * Whether replies may be sent before the end of this turn. False after replies were sent or a write was answered. Write answers are
   * unbounded in size, so sending them could exceed the send buffer limit and close the connection in the middle of a shard's work.
   */
  #maySendEarly = true
  /** The queue keeps the order of its connection (rule 31), so a late read can make way for others only by being refused. */
  readonly #lateRule = new LateRule('drop')

  constructor(
    queue: RequestQueue,
    service: Pick<Service, 'shard'>,
    budget: TurnBudget,
    handler: RequestHandler,
  ) {
    this.flow = queue.flow
    this.#queue = queue
    this.#service = service
    this.#budget = budget
    this.#handler = handler
  }

  /**
   * True once about half of a large batch of reads is answered. Sending those replies now lets the client process them while this node
   * answers the rest. With all replies in one frame, client and leader would work in turns. The price is twice as many requests and read
   * rounds. The client cannot split its frames instead, because it could separate keys that must be read at one moment. Writes are
   * excluded, because each half would need its own log entries and syncs.
   */
  get shouldSendEarly(): boolean {
    return (
      this.#maySendEarly &&
      this.#unansweredCost >= EARLY_REPLY_COST_MIN &&
      this.#answeredCost >= EARLY_REPLY_RATIO * this.#unansweredCost
    )
  }

  arrive(arrival: ChargedRequest): void {
    const { request, bytes, arrivedAt } = arrival
    // Beyond the budget, refusals pass through fair queuing too, because a frame full of such requests could block the node.
    if (this.#isMisdirected(request) && this.#budget.tryOvertake(COST_UNIT_US))
      return this.#handler.begin(arrival, null)
    const cost = this.#costOf(arrival)
    if (this.flow.mayBegin(cost)) return this.#begin(arrival, cost)
    const keys = request.type === 'read' ? request.section.keys.length : 0
    const memory = bytes + WAITING_BYTES + keys * WAITING_KEY_BYTES
    if (!this.#queue.admits(memory)) return this.#handler.overloaded(arrival, 'fair_share')
    if (this.#queue.isEmpty) this.#lateRule.backlogEnded()
    const kept = { ...arrival, request: cloneRequest(request) }
    const begin = (): void => this.#beginQueued(kept, cost)
    const refuse = (): void => this.#handler.overloaded(kept, 'fair_share')
    this.#queue.add({ cost, bytes: memory, since: arrivedAt, begin, refuse })
  }

  /** Called with the reply to a request that has a ticket. */
  replied(ticket: Ticket, type: ClientRequest['type'], reply: ClientReply): void {
    this.#replied.push(ticket)
    if (type === 'write' || type === 'program') this.#maySendEarly = false
    if (type !== 'read') return
    this.#unansweredCost -= ticket.cost
    this.#answeredCost += ticket.cost
    if (reply.type === 'answers') this.#updateSizeEstimate(reply.answers[0])
  }

  repliesSent(): void {
    this.#maySendEarly = false
  }

  /**
   * Releases the capacity of answered requests at the end of the turn. If it were released immediately, a client could fill one turn with
   * any number of lease reads.
   */
  endReplied(): void {
    for (const { cost, period } of this.#replied) this.flow.end(cost, period)
    this.#replied.length = 0
    this.#answeredCost = 0
    this.#maySendEarly = true
  }

  /** Refuses all queued requests. */
  close(): void {
    this.#queue.close()
  }

  #beginQueued(arrival: ChargedRequest, cost: number): void {
    if (judgeRead(this.#lateRule, arrival) === 'start') this.#begin(arrival, cost)
    else this.#handler.overloaded(arrival, 'read_deadline')
  }

  #begin(arrival: ChargedRequest, cost: number): void {
    if (arrival.request.type === 'read') this.#unansweredCost += cost
    this.#handler.begin(arrival, { cost, period: this.flow.begin(cost) })
  }

  #updateSizeEstimate(answer: Answer | undefined): void {
    if (answer !== undefined)
      this.#answerBytes += ANSWER_WEIGHT * (answerBytesMax(answer) - this.#answerBytes)
  }

  #costOf({ request, bytes }: ChargedRequest): number {
    if (request.type === 'write') return requestCost(declaredCommandCount(request.section), bytes)
    if (request.type === 'scan') return requestCost(request.section.limit, bytes)
    if (request.type === 'program') return requestCost(1, bytes)
    const { length } = request.section.keys
    return requestCost(length, bytes + Math.min(limits.frameBytes, length * this.#answerBytes))
  }

  /**
   * Returns true if the request needs a leader that is not on this node. Its refusal skips the queue, so that the client finds the leader
   * quickly.
   */
  #isMisdirected(request: ClientRequest): boolean {
    const shard = this.#service.shard(groupOf(request))
    return shard === null || (!shard.isLeader && !isStaleRead(request))
  }
}

/** Returns a request that may outlive its frame. */
function cloneRequest(request: ClientRequest): ClientRequest {
  if (request.type === 'write') return { ...request, section: retained(request.section) }
  return request.type === 'program' ? request : cloneRead(request)
}

const isStaleRead = (request: ClientRequest): boolean =>
  request.type === 'read' && request.how?.consistency === 'stale'

export const groupOf = (request: ClientRequest): number =>
  request.type === 'write' ? request.group : request.section.group
