// Fair queuing for all clients of a node, on both the native and the Redis port (docs/internals/node.md, "Fair queuing").
import type { CommandFlow } from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import type { ShareMeasures } from '../measures.ts'
import type { HeldClient } from '../status.ts'
import { ClientMeters } from './client-meters.ts'
import { ThrottledClients } from './throttled-clients.ts'
import { type QueuedRequests, RequestQueue } from './request-queue.ts'
import { Scheduler } from './scheduler.ts'
import { type PortQueue, Flow } from './flow.ts'

/** Length of a scheduler period. An unanswered request stops being treated as in flight after one to two periods. */
export const PERIOD_MS = 250

export interface FairQueuingDeps extends Pick<NodeContext, 'now' | 'event'> {
  readonly turn: Pick<NodeContext['turn'], 'at'>
}

export class FairQueuing {
  readonly meters: ClientMeters
  readonly #throttled: ThrottledClients
  /** Each port has its own scheduler, because a Redis command in flight also needs capacity on the native port. */
  readonly #native: PortQueue
  readonly #redis: PortQueue
  readonly #backlog: QueuedRequests = { queues: new Set(), requests: 0, bytes: 0 }
  #periodEndsAt = -Infinity

  constructor(deps: FairQueuingDeps) {
    const throttled = new ThrottledClients(deps)
    const portFor = (protocol: PortQueue['protocol']): PortQueue => {
      const scheduler = new Scheduler()
      const serve = (): void => scheduler.serve()
      const serveSoon = (): void => deps.turn.at('admit', serve)
      return {
        protocol,
        scheduler,
        throttled,
        waiting: new Set(),
        now: deps.now,
        serveSoon,
        isStopped: false,
      }
    }
    this.meters = new ClientMeters(deps.now())
    this.#throttled = throttled
    this.#native = portFor('quorate')
    this.#redis = portFor('redis')
  }

  get throttled(): HeldClient[] {
    return this.#throttled.clients
  }

  get metrics(): ShareMeasures {
    // The Redis port stops reading from a throttled connection, so each such connection adds one waiting command.
    return { waiting: this.#backlog.requests + this.#redis.waiting.size, tokens: this.#throttled.tokens }
  }

  open(address: string): RequestQueue {
    return new RequestQueue(this.#native, this.#backlog, address)
  }

  /** `nameOf` returns the name of a token, or null if the node does not know it. */
  openRedis(address: string, resume: () => void, nameOf: (token: string) => string | null): CommandFlow {
    const flow = new Flow(this.#redis, address, () => {
      this.#throttled.countsOf(flow.token).waited += 1
      resume()
    })
    // The next command has not been read yet, so assume that it costs the same as the previous command.
    let lastCost = 1
    return {
      get heldMs() {
        return Math.round(flow.heldMs)
      },
      useToken: (token) => flow.useToken(token === null ? null : nameOf(token)),
      mayBegin: () => flow.mayBegin(lastCost),
      begin: (cost) => {
        lastCost = cost
        return flow.begin(cost)
      },
      end: (cost, period) => flow.end(cost, period),
      close: () => flow.stopWaiting(),
    }
  }

  tick(now: number): void {
    this.meters.tick(now)
    const isNewPeriod = now >= this.#periodEndsAt
    if (isNewPeriod) this.#periodEndsAt = now + PERIOD_MS
    for (const queue of this.#backlog.queues) queue.expire(now)
    for (const { scheduler, waiting, serveSoon } of [this.#native, this.#redis]) {
      if (isNewPeriod) scheduler.nextPeriod()
      for (const flow of waiting) flow.recordThrottled(now)
      if (scheduler.hasWaiting) serveSoon()
    }
  }

  stop(): void {
    this.#native.isStopped = true
    this.#redis.isStopped = true
    for (const queue of this.#backlog.queues) queue.close()
    for (const flow of this.#redis.waiting) flow.resume()
  }
}
