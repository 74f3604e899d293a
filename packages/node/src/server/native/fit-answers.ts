// The answers to one request must fit in one frame. If they do not, optional values are omitted from command answers, and reads are
// refused.
import {
  type Answer,
  clientReplyBytesMax,
  FEATURE_PLACEHOLDER_ANSWERS,
  limits,
  PROTOCOL_VISIBILITY,
  REPLIES_HEADER_BYTES,
  withoutDeletedHeader,
  withoutPlaceholderFlag,
} from '@quorate/protocol'

/** Returns the size of a frame that contains only these answers. */
export const answersFrameBytes = (answers: readonly Answer[]): number =>
  REPLIES_HEADER_BYTES + clientReplyBytesMax({ type: 'answers', requestId: 0, leaderTime: 0, answers })

const fits = (answers: readonly Answer[]): boolean => answersFrameBytes(answers) <= limits.frameBytes

/** Returns the answers to commands in a form that a client with this protocol version and these features can read. */
export function commandAnswersFor(
  protocol: number,
  features: number,
  whole: readonly Answer[],
): readonly Answer[] {
  const answers = protocol >= PROTOCOL_VISIBILITY ? whole : whole.map(withoutDeletedHeader)
  const readsFlag = (features & FEATURE_PLACEHOLDER_ANSWERS) !== 0
  return fitCommandAnswers(readsFlag ? answers : answers.map(withoutPlaceholderFlag))
}

/**
 * Shrinks command answers to fit a frame. Refusing is not an option, because the commands were already executed.
 *
 * Deletions lose their headers. Then failed conditional writes lose the key's current value, starting with the last answer. Replayed answers over 1 KiB omit that value too
 * (docs/internals/sessions.md).
 */
function fitCommandAnswers(answers: readonly Answer[]): readonly Answer[] {
  if (fits(answers)) return answers
  const cut = answers.map(withoutDeletedHeader)
  if (fits(cut)) return cut
  for (let at = cut.length - 1; at >= 0; at -= 1) {
    const answer = cut[at]
    if (answer?.type !== 'applied' || answer.result.type !== 'lost' || answer.result.value === null) continue
    cut[at] = { ...answer, result: { ...answer.result, value: null, valueOmitted: true } }
    if (fits(cut)) break
  }
  return cut
}
