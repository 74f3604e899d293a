// The failures that a test has ordered for the next commits of `transaction` (docs/guide/testing.md, "Transactions").
import { QuorateError } from '@quorate/protocol'

/** How a commit of `transaction` fails: with a conflict, or as `unknown` with or without its writes. */
export type CommitFailure = 'conflict' | 'unknown-applied' | 'unknown-not-applied'

const FAILURES: readonly CommitFailure[] = ['conflict', 'unknown-applied', 'unknown-not-applied']

export class CommitFailures {
  /** One failure for each of the next commits, in order. */
  readonly #pending: CommitFailure[] = []

  add(failure: CommitFailure): void {
    if (!FAILURES.includes(failure))
      throw new QuorateError(
        'ARGUMENT_INVALID',
        'not-done',
        `failNextCommit takes one of '${FAILURES.join("', '")}'`,
      )
    this.#pending.push(failure)
  }

  /** Fails a commit in the next pending way, or else sends it. */
  async commit(send: () => Promise<{ applied: boolean }>): Promise<{ applied: boolean }> {
    const failure = this.#pending.shift()
    if (failure === undefined) return send()
    if (failure === 'conflict') return { applied: false }
    if (failure === 'unknown-applied') {
      let applied = false
      try {
        const answer = await send()
        applied = answer.applied
        if (!applied) return answer
      } finally {
        // The test counts on the writes, so after a real conflict or error the failure waits for a commit that applies.
        if (!applied) this.#pending.unshift(failure)
      }
    }
    throw new QuorateError(
      'TIMEOUT',
      'unknown',
      `the commit got no answer, because of failNextCommit('${failure}')`,
    )
  }
}
