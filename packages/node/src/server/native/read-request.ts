// Hands the reads of clients to their shards.
import type { Answer, ClientReply, ClientRequest, NearGrant, OverloadReason } from '@quorate/protocol'
import type { NearCaller } from '../../shard/near/invalidation-barrier.ts'
import type { ServedShard } from '../service.ts'
import type { Rejection } from '../../base/overloads.ts'

export type ClientRead = Exclude<ClientRequest, { type: 'write' }>

/** Copies the bytes of a scan, because the connection reuses the frame's buffer after this turn. Keys were already copied when decoded. */
export function cloneRead(request: ClientRead): ClientRead {
  if (request.type === 'read') return request
  const { slots, after, prefix, ...rest } = request.section
  return {
    ...request,
    section: { ...rest, slots: slots.slice(), after: after.slice(), prefix: prefix.slice() },
  }
}

/** Passes the read to its shard. `request` must not refer to the frame's buffer. */
export function beginRead(
  shard: ServedShard,
  request: ClientRead,
  nearCaller: NearCaller | null,
  end: {
    readonly reply: (reply: ClientReply) => void
    readonly refused: (code: Rejection) => void
    /** Reserves room for the answers until they are sent. Returns null, or the reason why there is none. */
    readonly reserve: (answers: readonly Answer[]) => OverloadReason | null
    /** Whether the client announced `FEATURE_PINNED_IN_PAGES`. */
    readonly readsPinned: boolean
  },
): void {
  const { refused } = end
  const { requestId } = request
  const versions = request.type === 'read' ? request.near?.versions : undefined
  const answers = (whole: readonly Answer[], age?: number | null, grant?: NearGrant): void => {
    const given =
      versions === undefined ? whole : whole.map((answer, at) => omitUnchangedValue(answer, versions[at]))
    const overload = end.reserve(given)
    if (overload !== null) return refused(overload)
    if (grant !== undefined)
      end.reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers: given, grant })
    else if (age === undefined)
      end.reply({ type: 'answers', requestId, leaderTime: timeOf(shard), answers: given })
    else end.reply({ type: 'answers', requestId, leaderTime: shard.clock, answers: given, age })
  }
  if (request.type === 'scan') {
    const page: typeof answers = end.readsPinned
      ? answers
      : (whole, age, grant) => answers(whole.map(withoutPinned), age, grant)
    return shard.read({ keys: [], scan: request.section, answers: page, refused }, nearCaller)
  }
  const { section, how } = request
  const { keys } = section
  if (how === undefined) shard.read({ keys, answers, refused }, nearCaller)
  else shard.relaxedRead({ keys, answers, refused }, how, nearCaller)
}

/** Leaves the value out of a hit whose version the client has. A version of a key never stands for two values. */
function omitUnchangedValue(answer: Answer, known: number | undefined): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'entry' || answer.result.version !== known)
    return answer
  return { ...answer, result: { type: 'unchanged', version: known } }
}

/** Removes the pinned flags from a page. An older client would misread a flag as an oversized key length, and close the connection. */
function withoutPinned(answer: Answer): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'page') return answer
  const entries = answer.result.entries.map(({ key, version, value, expiresAt }) => {
    return { key, version, value, expiresAt }
  })
  return { ...answer, result: { ...answer.result, entries } }
}

/** Returns the leader's time, or the log clock if leadership was lost since the answer was made. */
export const timeOf = ({ leaderTime, clock }: ServedShard): number => leaderTime ?? clock
