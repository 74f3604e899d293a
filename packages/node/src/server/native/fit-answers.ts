// Fits the answers to one request into one frame. If they are too large, answers to commands drop optional values, and reads are refused.
import { type Answer, clientReplyBytesMax, limits, REPLIES_HEADER_BYTES } from '@quorate/protocol'

/** Returns the length of a frame with these answers and nothing else. */
export const answersFrameBytes = (answers: readonly Answer[]): number =>
  REPLIES_HEADER_BYTES + clientReplyBytesMax({ type: 'answers', requestId: 0, leaderTime: 0, answers })

const fits = (answers: readonly Answer[]): boolean => answersFrameBytes(answers) <= limits.frameBytes

/**
 * Shortens the answers to commands, which must be sent because the commands were executed. Answers to failed conditions drop the value that
 * was found, last answer first, just as replayed answers over 1 KiB do (docs/internals/sessions.md).
 */
export function fitCommandAnswers(answers: readonly Answer[]): readonly Answer[] {
  if (fits(answers)) return answers
  const cut = [...answers]
  for (let at = cut.length - 1; at >= 0; at -= 1) {
    const answer = cut[at]
    if (answer?.type !== 'applied' || answer.result.type !== 'lost' || answer.result.value === null) continue
    cut[at] = { ...answer, result: { ...answer.result, value: null, valueOmitted: true } }
    if (fits(cut)) break
  }
  return cut
}
