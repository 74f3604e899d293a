// Tells a program the versions of its changes, so that a Redis port can recognize them in a watch (docs/internals/programs.md, "A batch").
import type { Answer } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { Requester } from '../../base/requests.ts'
import type { LoggedRun } from './coalesce.ts'

/**
 * Wraps the requester of an `effects` section, which gets one answer for each run. The section is the first of its log entry, and is
 * answered directly after apply, so a program's changes lie between the previous answer and its own.
 */
export function withVersions(
  requester: Requester,
  runs: readonly LoggedRun[],
  state: Pick<ShardState, 'versionBeforeEntry'>,
): Requester {
  const reports = runs.map(({ reportsVersions }) => reportsVersions === true)
  const hasRun = runs.map(({ logged }) => logged.result !== null)
  const answers = (all: readonly Answer[]): void => {
    let upTo = state.versionBeforeEntry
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
