// Dispatches client reads to their shards.
import {
  type Answer,
  type ClientReply,
  type ClientRequest,
  type NearGrant,
  type OverloadReason,
  valueHeaderOf,
} from '@quorate/protocol'
import type { NearCaller } from '../../shard/near/invalidation-barrier.ts'
import type { ServedShard } from '../service.ts'
import type { Rejection } from '../../base/overloads.ts'
import type { ReadWaiter } from '../../base/read-waiter.ts'
import type { ClientActivity } from './client-activity.ts'
import { pageFor, scanFor } from './older-scans.ts'

export type ClientRead = Extract<ClientRequest, { type: 'read' | 'scan' }>

export const isCount = (request: ClientRead): boolean =>
  request.type === 'scan' && request.section.returns === 'counts'

/**
 * Copies a scan's bytes, because the connection reuses the frame's buffer after this turn. A plain read's keys were already copied during
 * decoding.
 */
export function cloneRead(request: ClientRead): ClientRead {
  if (request.type === 'read') return request
  const { slots, after, prefix, ...rest } = request.section
  return {
    ...request,
    section: { ...rest, slots: slots.slice(), after: after.slice(), prefix: prefix.slice() },
  }
}

/** Dispatches the read to its shard. `request` must not reference the frame's buffer. */
export function beginRead(
  shard: ServedShard,
  request: ClientRead,
  nearCaller: NearCaller | null,
  end: {
    readonly waiter: ReadWaiter
    readonly reply: (reply: ClientReply) => void
    readonly refused: (code: Rejection) => void
    /** Reserves buffer space for the answers until they are sent. Returns null on success, otherwise the overload reason. */
    readonly reserve: (answers: readonly Answer[]) => OverloadReason | null
    readonly activity: ClientActivity
    /** The bits of the client's hello. */
    readonly features: number
  },
): void {
  const { refused, waiter } = end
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
    const scan = { ...scanFor(end.features, request.section), stopwatch: end.activity.newStopwatch() }
    const page: typeof answers = (whole, age, grant) =>
      answers(
        whole.map((one) => end.activity.withWork(pageFor(end.features, one), [scan])),
        age,
        grant,
      )
    return shard.read({ keys: [], scan, answers: page, refused, waiter }, nearCaller)
  }
  const { section, how } = request
  const { keys } = section
  const found: typeof answers =
    request.isHeaderRead === true
      ? (whole, age, grant) => answers(whole.map(withValueHeader), age, grant)
      : answers
  if (how === undefined) shard.read({ keys, answers: found, refused, waiter }, nearCaller)
  else shard.relaxedRead({ keys, answers: found, refused, waiter }, how, nearCaller)
}

function withValueHeader(answer: Answer): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'entry') return answer
  return { ...answer, result: { ...answer.result, value: valueHeaderOf(answer.result.value) } }
}

/**
 * Omits the value from a hit if the client already has that version. This is safe because a key's version uniquely identifies its value.
 */
function omitUnchangedValue(answer: Answer, known: number | undefined): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'entry' || answer.result.version !== known)
    return answer
  return { ...answer, result: { type: 'unchanged', version: known } }
}

/** Returns the leader's current time, or the applied log clock if leadership was lost after the answer was produced. */
export const timeOf = ({ leaderTime, clock }: ServedShard): number => leaderTime ?? clock
