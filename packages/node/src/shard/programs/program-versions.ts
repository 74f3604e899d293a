// Tells a program the versions of its changes, so that a Redis port can recognize them in a watch (docs/internals/programs.md, "A batch").
import type { Answer } from '@quorate/protocol'
import type { Requester } from '../../base/requests.ts'
import type { LoggedRun } from './coalesce.ts'

/**
 * Wraps the requester of an `effects` section, which gets one answer for each run. `baseVersion` is the shard's version before the section.
 * The section applies directly after that state or not at all, so a program's changes lie between the previous answer and its own.
 */
export function withVersions(
  requester: Requester,
  runs: readonly LoggedRun[],
  baseVersion: number,
): Requester {
  const reports = runs.map(({ reportsVersions }) => reportsVersions === true)
  const hasRun = runs.map(({ logged }) => logged.result !== null)
  const answers = (all: readonly Answer[]): void => {
    let upTo = baseVersion
    const extend = (answer: Answer, at: number): Answer => {
      const after = upTo
      // The stored answer of a retry has an earlier position.
      if (hasRun[at] === true) upTo = answer.position.version
      if (reports[at] !== true || answer.type !== 'applied' || answer.result.type !== 'program') return answer
      return { ...answer, result: { ...answer.result, versions: { after, upTo } } }
    }
    requester.answers(all.map(extend))
  }
  return { ...requester, answers }
}
