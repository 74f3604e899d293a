// Checks the history of one queue that was drained at the end: each confirmed element is popped exactly once, and in order.
import type { Operation } from '../history/history.ts'
import type { Violation } from './violation.ts'

/** A push or a pop. An operation with an unknown outcome has `returnMs` Infinity. */
export interface QueueCall {
  type: Operation['type']
  readonly callMs: number
  returnMs: number
  elements: readonly string[]
}

export interface Pop extends QueueCall {
  /** The number of elements that were requested. */
  readonly count: number
}

const SHOWN_MAX = 5

export function checkQueue(name: string, pushes: readonly QueueCall[], pops: readonly Pop[]): Violation[] {
  const popOf = new Map<string, Pop>()
  const pushOf = new Map(pushes.flatMap((push) => push.elements.map((element) => [element, push] as const)))
  const problems: string[] = []
  for (const pop of pops)
    for (const element of pop.elements) {
      if (popOf.has(element)) problems.push(`${element} was popped twice`)
      if (pop.type === 'fail') problems.push(`${element} was popped by a refused call`)
      if ((pushOf.get(element)?.type ?? 'fail') === 'fail')
        problems.push(`${element} was popped, but never pushed`)
      popOf.set(element, pop)
    }
  for (const { type, elements } of pushes) {
    const lost = elements.filter((element) => !popOf.has(element))
    // A push with an unknown outcome may be missing, but only as a whole.
    if (lost.length > 0 && (type === 'ok' || lost.length < elements.length))
      problems.push(`${lost.join()} was lost`)
  }
  problems.push(...overtaken(pushes, pops, popOf))
  return problems
    .slice(0, SHOWN_MAX)
    .map((problem) => ({ checker: 'queues', message: `${name}: ${problem}`, operations: [] }))
}

/** Finds the elements that were still in the queue when a pop returned a later element, or left the queue empty. */
function overtaken(
  pushes: readonly QueueCall[],
  pops: readonly Pop[],
  popOf: ReadonlyMap<string, Pop>,
): string[] {
  // Each claim states that every element pushed before `pushedBeforeMs` had left the queue by `goneAtMs`.
  const claims = [
    ...pushes.flatMap(({ elements, callMs }) =>
      elements.map((element) => ({
        pushedBeforeMs: callMs,
        goneAtMs: popOf.get(element)?.returnMs ?? Infinity,
      })),
    ),
    ...pops
      .filter(({ type, elements, count }) => type === 'ok' && elements.length < count)
      .map(({ callMs, returnMs }) => ({ pushedBeforeMs: callMs, goneAtMs: returnMs })),
  ].toSorted((left, right) => left.pushedBeforeMs - right.pushedBeforeMs)
  const confirmed = pushes
    .filter(({ type }) => type === 'ok')
    .toSorted((left, right) => right.returnMs - left.returnMs)
  let goneAtMs = Infinity
  return confirmed.flatMap(({ elements, returnMs }) => {
    while ((claims.at(-1)?.pushedBeforeMs ?? -Infinity) > returnMs)
      goneAtMs = Math.min(goneAtMs, claims.pop()?.goneAtMs ?? Infinity)
    return elements
      .filter((element) => (popOf.get(element)?.callMs ?? -Infinity) > goneAtMs)
      .map((element) => `${element} was overtaken`)
  })
}
