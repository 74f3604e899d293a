// Judges one workload, and notes which of its operations have passed the linearizability check. Reports take their claims from here, and
// not from what a workload says of itself (docs/contributing/harness.md, "The verdict").
//
// Not every history can be checked, because workloads such as `locks` record only some of their calls.
import { checkOperations } from '../check/judge.ts'
import type { LinearizableOptions } from '../check/linearizable.ts'
import type { Violation } from '../check/violation.ts'
import type { Operation } from '../history/history.ts'
import type { Clients } from './clients.ts'
import { type Load, type RunContext, withEvictions, type WorkloadContext } from './workload.ts'

export class WorkloadCheck {
  readonly name: string
  /** The context with which the workload must be started. */
  readonly context: WorkloadContext
  readonly #groups: Clients[] = []
  /** The most answers of each key that a single check has covered. Parts of a key's history can each be linearizable if the whole is not. */
  readonly #checked = new Map<string, number>()
  /** The violations that the checks have found. They count even if the judge forgets to return them. */
  readonly #violations: Violation[] = []

  constructor(name: string, context: RunContext) {
    this.name = name
    this.context = {
      ...context,
      repeat: (...given) => {
        const started = context.repeat(...given)
        // The workload receives the same promise, and with it any error.
        started.then((group) => this.#groups.push(group)).catch(() => {})
        return started
      },
      checkLinearizable: (history, options) => this.#check(history, options),
    }
  }

  /** Runs the workload's judge, or the linearizability check if it has none. */
  async judge(load: Load): Promise<Violation[]> {
    // A judge in JavaScript may return nothing.
    const found = load.judge === undefined ? this.#judgeByDefault() : ((await load.judge()) ?? [])
    return [...new Set([...found, ...this.#violations])]
  }

  /** Returns whether the workload has recorded answers, and all of them have passed the check. */
  isLinearizable(): boolean {
    const recorded = [...answersByKey(this.#history())]
    const isCovered = recorded.every(([key, answers]) => (this.#checked.get(key) ?? 0) >= answers)
    return recorded.length > 0 && isCovered && this.#violations.length === 0
  }

  #judgeByDefault(): Violation[] {
    if (this.#history().some(({ type }) => type === 'ok')) return this.#check()
    const message = `${this.name} has no judge, and no answer to check: only calls through run() are recorded`
    return [{ checker: 'linearizability', message, operations: [], isUndecided: true }]
  }

  #check(
    history: readonly Operation[] = this.#history(),
    options: LinearizableOptions = { checksPositions: false },
  ): Violation[] {
    // The caller may have added the evictions already.
    const violations = checkOperations([...new Set(withEvictions(history, this.context))], options)
    for (const violation of violations) this.#violations.push(violation)
    for (const [key, answers] of answersByKey(history))
      this.#checked.set(key, Math.max(answers, this.#checked.get(key) ?? 0))
    return violations
  }

  #history(): Operation[] {
    return this.#groups.flatMap(({ history }) => history)
  }
}

function answersByKey(history: readonly Operation[]): Map<string, number> {
  const answers = new Map<string, number>()
  for (const { type, f, key } of history)
    if (type === 'ok' && f !== 'evict') answers.set(key, (answers.get(key) ?? 0) + 1)
  return answers
}
