// Copies the reads of clients, and trims their answers.
import { type Answer, type ClientRequest, valueHeaderOf } from '@quorate/protocol'
import type { ServedShard } from '../service.ts'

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

export function withValueHeader(answer: Answer): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'entry') return answer
  return { ...answer, result: { ...answer.result, value: valueHeaderOf(answer.result.value) } }
}

/**
 * Omits the value from a hit if the client already has that version. This is safe because a key's version uniquely identifies its value.
 */
export function omitUnchangedValue(answer: Answer, known: number | undefined): Answer {
  if (answer.type !== 'applied' || answer.result.type !== 'entry' || answer.result.version !== known)
    return answer
  return { ...answer, result: { type: 'unchanged', version: known } }
}

/** Returns the leader's current time, or the applied log clock if leadership was lost after the answer was produced. */
export const timeOf = ({ leaderTime, clock }: ServedShard): number => leaderTime ?? clock
