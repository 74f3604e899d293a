// Checks one connection's writes, and passes them to their shards.
import { type Answer, type ClientRequest, retained } from '@quorate/protocol'
import type { Requester } from '../../base/requests.ts'
import type { NearClient } from '../../shard/near/near-client.ts'
import type { Caller } from '../../access/caller.ts'
import type { ServedShard } from '../service.ts'
import { admitWrite } from './admit-write.ts'
import { commandAnswersFor } from './fit-answers.ts'
import type { ProgramConnection } from './program-requests.ts'
import { timeOf } from './read-request.ts'
import type { Responder } from './responder.ts'
import type { SessionOwnership } from './session-ownership.ts'

type WriteRequest = Extract<ClientRequest, { type: 'write' }>

export interface WriteConnection extends Pick<ProgramConnection, 'service' | 'hot' | 'sessions' | 'hints'> {
  /** The bits of the client's hello. */
  readonly features: number
  /** Null until the client uses a near cache. */
  readonly nearClient: NearClient | null
}

export function beginWrite(
  request: WriteRequest,
  caller: Caller,
  shard: ServedShard,
  { reply, refused, denied }: Responder,
  { service, hot, sessions, hints, features, nearClient }: WriteConnection,
): void {
  const { requestId, group } = request
  const section = retained(request.section)
  const own: WriteRequest = { type: 'write', requestId, group, section }
  const { leaderTime } = shard
  const admission = admitWrite(section, { group, caller, leaderTime })
  if (admission.type === 'refused') return refused(admission.code)
  if (admission.type === 'denied') return denied()
  if (admission.type === 'late')
    return reply({
      type: 'refused',
      requestId,
      code: 'LATE',
      leader: null,
      leaderTime: admission.leaderTime,
    })
  const { header } = admission
  // Only the leader checks session ownership. Any other node redirects the client to the leader, which checks it then.
  if (leaderTime !== null && header.session !== null && !sessions.mayUse(header.session, caller))
    return refused('SESSION_EXPIRED')
  if (leaderTime !== null) hot.counts?.changed(section)
  const requester: Requester = {
    answers: (whole) => {
      hints?.answered(group, own, whole)
      noteOpened(sessions, whole, caller)
      const answers = commandAnswersFor(features, whole)
      reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers })
    },
    refused: (code) => {
      if (code === 'MOVED') hints?.refused(group, own)
      refused(code)
    },
    open: (code) => reply({ type: 'open', requestId, code, leader: service.leaderHint(group) }),
  }
  shard.write(section, header, requester, nearClient)
}

function noteOpened(sessions: SessionOwnership, [answer]: readonly Answer[], caller: Caller): void {
  if (answer?.type === 'applied' && answer.result.type === 'sessionOpened')
    sessions.opened(answer.result.session, caller)
}
