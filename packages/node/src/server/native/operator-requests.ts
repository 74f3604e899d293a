// Handles one client's operator requests: cluster operations, and the membership changes that tests make.
import type { AdminRequest, ClientFrame, OperateFrame, OperationAnswer } from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import type { AuditLog } from '../../access/audit.ts'
import type { Caller } from '../../access/caller.ts'
import { isReadOnlyView, redactView } from '../../access/read-only-view.ts'
import { MembershipRefusedError } from '../../control/members/membership-request.ts'
import type { Service } from '../service.ts'
import type { Outbox } from './outbox.ts'

export interface OperatorRequestsDeps {
  readonly service: Pick<Service, 'operate'>
  /** Executes a membership change. Resolves with the change's id, or rejects with the reason. Null if clients may not request changes. */
  readonly admin: ((request: AdminRequest) => Promise<number>) | null
  readonly audit: Pick<AuditLog, 'logRefusal' | 'operation'>
}

export class OperatorRequests {
  readonly #connection: Connection
  readonly #outbox: Pick<Outbox, 'send'>
  readonly #deps: OperatorRequestsDeps

  constructor(connection: Connection, outbox: Pick<Outbox, 'send'>, deps: OperatorRequestsDeps) {
    this.#connection = connection
    this.#outbox = outbox
    this.#deps = deps
  }

  admin({ requestId, request }: Extract<ClientFrame, { type: 'admin' }>, { name, rights }: Caller): void {
    const answer = (change: number | null, reason: string): void =>
      this.#outbox.send({ type: 'admin', requestId, change, reason })
    const { admin } = this.#deps
    // Callers without a token are allowed, because tests send these requests without a token, even from other machines.
    if (admin === null || (name !== null && !rights.has('admin'))) return answer(null, 'NOT_ALLOWED')
    admin(request).then(
      (change) => answer(change, ''),
      (error: unknown) => answer(null, error instanceof MembershipRefusedError ? error.code : 'FAILED'),
    )
  }

  operate({ requestId, json }: OperateFrame, caller: Caller): void {
    const answer = (text: string): void => this.#outbox.send({ type: 'operated', requestId, json: text })
    const { audit, service } = this.#deps
    const { remote, listensAt } = this.#connection
    if (caller.rights.has('admin')) {
      audit.operation(json, caller.name, remote)
      void service.operate(json).then(answer)
      return
    }
    const message =
      caller.name === null ? localOnlyMessage(listensAt) : 'the token does not have the admin right'
    // A caller without a token may view the cluster. A caller with a token needs the `admin` right for that, because an operator has chosen
    // the token's rights.
    if (caller.name === null && isReadOnlyView(json)) {
      void service.operate(json).then((text) => answer(redactView(text, message)))
      return
    }
    audit.logRefusal({ code: 'right_refused', by: caller.name, from: remote, right: 'admin' })
    answer(JSON.stringify({ ok: false, code: 'NOT_ALLOWED', message } satisfies OperationAnswer))
  }
}

/** Suggests 127.0.0.1 only if the port listens on all addresses, because a port bound to a specific address is not reachable there. */
export const localOnlyMessage = (listensAt: string | undefined): string =>
  `this node accepts cluster changes only from its own machine: ${listensAt === undefined ? 'connect to 127.0.0.1 on that machine' : 'connect from that machine'}, or start the node with --allow-admin`
