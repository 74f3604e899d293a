// Handles one client's lock requests: checks each request, dispatches it to its shard, and batches the answers of each turn.
import {
  describeOverload,
  type GroupId,
  isOverloadReason,
  limits,
  type LockAnswer,
  type LockRequest,
  quotedPrefix,
  slotOf,
  isLongKey,
} from '@quorate/protocol'
import { type Caller, mayWrite } from '../../access/caller.ts'
import type { LockTable, Renewal } from '../../shard/locks/lock-table.ts'
import { LockConnection, type LockReply } from '../../shard/locks/waiter.ts'
import type { Turn } from '../../base/turn.ts'
import type { Service } from '../service.ts'
import type { ReplyOutbox } from './outbox.ts'
import { RequestBudget } from './request-budget.ts'
import { SlotHints } from './slot-hints.ts'
import type { Rejection } from '../../base/overloads.ts'
import type { Refusals } from './refusals.ts'

/** Per-connection limit on requests waiting to acquire a lock. Beyond it, `lock` fails as OVERLOADED. */
const CONNECTION_WAITERS = { requests: 65_536, bytes: 67_108_864 }
/** Approximate memory used by a renewal, excluding its key. */
const RENEWAL_BYTES = 256

const notAllowed = (key: Uint8Array): string =>
  `the token is not allowed to write the key ${quotedPrefix(key)}`

export interface LockRequestsDeps {
  readonly service: Service
  readonly turn: Turn
  /**
   * The node-wide budget for lock waiters. It is separate from the request budget, because waiters would crowd out requests and need no
   * keepalives.
   */
  readonly waiterBudget: RequestBudget
}

export class LockRequests {
  readonly #deps: LockRequestsDeps
  readonly #outbox: Pick<ReplyOutbox, 'send'>
  /** The connection's request budget. */
  readonly #budget: RequestBudget
  readonly #refusals: Refusals
  readonly #connection: LockConnection
  readonly #hints: SlotHints
  readonly #answers: LockAnswer[] = []

  constructor(
    outbox: Pick<ReplyOutbox, 'send'>,
    budget: RequestBudget,
    refusals: Refusals,
    deps: LockRequestsDeps,
  ) {
    this.#deps = deps
    this.#outbox = outbox
    this.#budget = budget
    this.#refusals = refusals
    this.#connection = new LockConnection(new RequestBudget(CONNECTION_WAITERS, deps.waiterBudget))
    this.#hints = new SlotHints(deps.service)
  }

  /** Returns false if the caller lacked permission for any of the requests. */
  receive(requests: readonly LockRequest[], caller: Caller): boolean {
    this.#connection.markActive()
    if (requests.length === 0) this.#outbox.send({ type: 'locks', answers: [] })
    const renewals = new Map<GroupId, Renewal[]>()
    let isAllowed = true
    for (const request of requests) {
      const reply = this.#replyTo(request)
      if (!mayWrite(caller, request.key)) {
        isAllowed = false
        reply.fail('NOT_ALLOWED', notAllowed(request.key))
      } else if (request.type !== 'renew') this.#dispatch(request, reply)
      else if (renewals.get(request.group)?.push({ request, reply }) === undefined)
        renewals.set(request.group, [{ request, reply }])
    }
    for (const [group, ofGroup] of renewals) this.#renew(group, ofGroup)
    return isAllowed
  }

  /** Fails the waiters whose keys the caller may no longer write. A lock holder is refused at its next renewal. */
  checkAccess(caller: Caller): void {
    for (const waiter of this.#connection.waiters) {
      if (mayWrite(caller, waiter.key)) continue
      waiter.leave()
      waiter.reply.fail('NOT_ALLOWED', notAllowed(waiter.key))
    }
  }

  /** Cancels the client's waiters. Held locks are kept, because the client may still be working and renew them over another connection. */
  closed(): void {
    for (const waiter of this.#connection.waiters) waiter.leave()
  }

  #dispatch(request: Exclude<LockRequest, { type: 'renew' }>, reply: LockReply): void {
    const table = this.#tableOf(request.group)
    if (isLongKey(request.key))
      reply.fail('KEY_INVALID', `the name of a lock must be at most ${limits.shortKeyBytes} bytes`)
    else if (typeof table === 'string') reply.refuse(table)
    else table.handle(request, reply)
  }

  #renew(group: GroupId, renewals: readonly Renewal[]): void {
    const table = this.#tableOf(group)
    const bytes = renewals.reduce((sum, { request }) => sum + RENEWAL_BYTES + request.key.length, 0)
    if (typeof table !== 'string' && this.#budget.take(bytes))
      return table.renew(renewals, () => this.#budget.release(bytes))
    for (const { reply } of renewals)
      reply.refuse(typeof table === 'string' ? table : this.#budget.reasonFor(bytes))
  }

  #tableOf(group: GroupId): LockTable | Rejection {
    const { service } = this.#deps
    return service.shard(group)?.locks.table ?? (service.isMapped(group) ? 'NOT_LEADER' : 'WRONG_SHARD')
  }

  #replyTo({ number, group, key }: LockRequest): LockReply {
    return {
      number,
      connection: this.#connection,
      answer: (outcome) => this.#queue({ number, ...outcome }),
      refuse: (code) => {
        if (code === 'MOVED' || code === 'WRONG_SHARD') this.#hints.refusedSlot(group, slotOf(key))
        const leader = this.#deps.service.leaderHint(group)
        this.#queue({ number, type: 'refused', ...this.#refusals.report(code), leader })
      },
      fail: (code, text) => {
        const message = isOverloadReason(code) ? describeOverload(code, text) : text
        this.#queue({ number, type: 'failed', ...this.#refusals.report(code), message })
      },
    }
  }

  #queue(answer: LockAnswer): void {
    this.#answers.push(answer)
    this.#deps.turn.at('clients', this.#flush)
  }

  readonly #flush = (): void => {
    const hints = this.#hints.take()
    if (hints.length > 0) this.#outbox.send({ type: 'hints', hints })
    while (this.#answers.length > 0)
      this.#outbox.send({ type: 'locks', answers: this.#answers.splice(0, limits.lockRequests) })
  }
}
