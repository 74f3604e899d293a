// Counts the requests and the work of one connection, for operators (docs/internals/node.md, "Clients' work").
import {
  type Answer,
  type ClientReply,
  COST_UNIT_US,
  requestCost,
  SENT_BYTES_PER_US,
  type WorkMeter,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import { WorkStopwatch } from '../../base/stopwatch.ts'
import type { ClientMeters } from '../../fairness/client-meters.ts'
import type { Flow } from '../../fairness/flow.ts'
import type { ClientReport } from '../../status.ts'

export interface ClientActivityDeps {
  readonly service: { now(): number }
  readonly fairQueuing: { readonly meters: Pick<ClientMeters, 'open'> }
}

export class ClientActivity {
  readonly #connection: Connection
  readonly #flow: Flow
  readonly #clock: ClientActivityDeps['service']
  readonly #meter: WorkMeter
  readonly #connectedAt: number
  #done = 0
  #operations = 0

  constructor(connection: Connection, flow: Flow, { service, fairQueuing }: ClientActivityDeps) {
    this.#connection = connection
    this.#flow = flow
    this.#clock = service
    this.#connectedAt = service.now()
    this.#meter = fairQueuing.meters.open(() => ({
      protocol: 'quorate',
      address: connection.remote,
      token: flow.token,
      name: null,
      link: this.link,
    }))
  }

  get link(): string | null {
    return this.#flow.link
  }

  set link(node: string | null) {
    this.#flow.link = node
  }

  report(underWay: number): ClientReport {
    return {
      address: this.#connection.remote,
      token: this.#flow.token,
      connectedMsAgo: Math.round(this.#clock.now() - this.#connectedAt),
      underWay,
      done: this.#done,
      heldMs: Math.round(this.#flow.heldMs),
      operations: this.#operations,
      workMsPerSecond: this.#meter.workMsPerSecond,
      unreadBytes: this.#connection.bufferedBytes,
      name: null,
      link: this.link,
    }
  }

  received(frameBytes: number): void {
    this.#meter.charge(COST_UNIT_US * requestCost(0, frameBytes))
  }

  sent(frameBytes: number): void {
    this.#meter.charge(frameBytes / SENT_BYTES_PER_US)
  }

  replied(reply: ClientReply): void {
    this.#done += 1
    this.count(reply.type === 'answers' ? reply.answers.length : 0)
  }

  count(operations: number): void {
    this.#operations += operations
    this.#meter.charge(COST_UNIT_US * requestCost(operations, 0))
  }

  newStopwatch(): WorkStopwatch {
    return new WorkStopwatch(this.#clock, this.#meter)
  }

  /** Adds the measured work to the answer of a program or a key scan. Only a node's link can decode it. */
  withWork(answer: Answer, timed: readonly { readonly stopwatch?: WorkStopwatch | undefined }[]): Answer {
    if (this.link === null || answer.type !== 'applied') return answer
    const { position, result } = answer
    if (result.type !== 'program' && result.type !== 'keys') return answer
    const workUs = timed.map(({ stopwatch }) => Math.round(stopwatch?.us ?? 0))
    return { type: 'applied', position, result: { ...result, workUs } }
  }

  close(): void {
    this.#meter.close()
  }
}
