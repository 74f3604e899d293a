// Minimises an illegal history. Each of these steps keeps a legal history legal, so an illegal remainder proves that the whole history is
// illegal:
//
// - Truncate the history. Operations that had not returned by then get an unknown outcome.
// - Remove an operation that has no effect.
// - For registers, remove a write if no remaining operation requires its value and none rejects a value.
// - For registers, treat a compare-and-set or a removal as an unconditional write.
import { CheckBudget } from '../engines/budget.ts'
import { SHRINK_CHECKS, SHRINK_SECONDS } from '../limits.ts'
import type { OperationRef, SubHistories } from './sub-histories.ts'

/** The remaining time and checks for minimising one history. */
export class ShrinkBudget {
  readonly #now: () => number
  readonly #until: number
  #checks = SHRINK_CHECKS

  constructor(now: () => number) {
    this.#now = now
    this.#until = now() + SHRINK_SECONDS * 1_000
  }

  get seconds(): number {
    return this.#checks <= 0 ? 0 : Math.max(0, this.#until - this.#now()) / 1_000
  }

  /** Returns the budget for the next search. */
  budget(): CheckBudget {
    return new CheckBudget({ seconds: this.seconds, now: this.#now })
  }

  /** Returns false if the sub-history is legal or the budget does not suffice to decide. */
  isIllegal(histories: SubHistories, some: readonly OperationRef[]): boolean {
    if (this.seconds <= 0) return false
    const budget = this.budget()
    this.#checks -= 1
    return histories.decide(some, budget).kind === 'illegal'
  }
}

/** Returns the shortest illegal prefix of `all`, which must itself be illegal. */
export function shortestIllegalPrefix(
  histories: SubHistories,
  all: readonly OperationRef[],
  effort: ShrinkBudget,
): OperationRef[] {
  const ends = all.map((ref) => histories.operation(ref).return).toSorted((a, b) => a - b)
  let [low, high] = [0, ends.length - 1]
  while (low < high && effort.seconds > 0) {
    const middle = (low + high) >>> 1
    if (effort.isIllegal(histories, prefixUntil(histories, all, ends[middle] ?? 0))) high = middle
    else low = middle + 1
  }
  return low === high ? prefixUntil(histories, all, ends[high] ?? 0) : [...all]
}

export function prefixUntil(
  histories: SubHistories,
  all: readonly OperationRef[],
  end: number,
): OperationRef[] {
  return all.flatMap((ref) => {
    const operation = histories.operation(ref)
    if (operation.call > end) return []
    if (operation.return <= end) return [ref]
    return operation.changes ? [{ ...ref, cut: true }] : []
  })
}

export function shrink(
  histories: SubHistories,
  illegal: readonly OperationRef[],
  effort: ShrinkBudget,
): OperationRef[] {
  let kept = [...illegal]
  for (let size = Math.ceil(kept.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // Start at the end, because the last operations often come after the violation and are irrelevant to it.
    for (let from = kept.length - 1; from >= 0; from -= size) {
      const chunk = new Set(kept.slice(Math.max(0, from - size + 1), from + 1))
      const smaller = leaveOut(histories, kept, chunk)
      if (smaller.length < kept.length && effort.isIllegal(histories, smaller)) kept = smaller
    }
  }
  const looser = loosen(histories, kept, effort)
  return looser === null ? kept : shrink(histories, looser, effort)
}

/** Returns `kept` without the operations in `chunk` that can safely be removed. */
export function leaveOut(
  histories: SubHistories,
  kept: readonly OperationRef[],
  chunk: ReadonlySet<OperationRef>,
): OperationRef[] {
  const effects = new Map(kept.map((ref) => [ref, histories.effect(ref)]))
  const writersInChunk = new Map<number, OperationRef[]>()
  for (const ref of chunk) {
    const { leadsTo = -1 } = effects.get(ref) ?? {}
    if (leadsTo >= 0) writersInChunk.set(leadsTo, [...(writersInChunk.get(leadsTo) ?? []), ref])
  }
  const stays = new Set<OperationRef>()
  const pending = kept.filter(
    (ref) => !chunk.has(ref) || (effects.get(ref) === null && histories.operation(ref).changes),
  )
  for (let ref = pending.pop(); ref !== undefined; ref = pending.pop()) {
    if (stays.has(ref)) continue
    stays.add(ref)
    const { needs = -1, rejects = -1 } = effects.get(ref) ?? {}
    // If a remaining operation requires a value, keep all possible writers of that value. If it rejects a value, keep all writers, because
    // it may have seen any of them.
    if (rejects >= 0) pending.push(...[...writersInChunk.values()].flat())
    else pending.push(...(writersInChunk.get(needs) ?? []))
  }
  return kept.filter((ref) => stays.has(ref))
}

/**
 * Turns as many compare-and-sets and removals as possible into unconditional writes, while keeping the history illegal. Returns null if
 * none can be turned.
 */
function loosen(
  histories: SubHistories,
  kept: readonly OperationRef[],
  effort: ShrinkBudget,
): OperationRef[] | null {
  const canBeLoose = (ref: OperationRef) => {
    const effect = histories.effect(ref)
    return effect !== null && effect.leadsTo >= 0 && (effect.needs >= 0 || effect.rejects >= 0)
  }
  let looser = kept.map((ref) => (canBeLoose(ref) ? { ...ref, loose: true } : ref))
  if (!looser.some((ref, at) => ref !== kept[at])) return null
  if (effort.isIllegal(histories, looser)) return looser
  looser = [...kept]
  for (const [at, ref] of kept.entries()) {
    if (!canBeLoose(ref)) continue
    const more = looser.with(at, { ...ref, loose: true })
    if (effort.isIllegal(histories, more)) looser = more
  }
  return looser.some((ref, at) => ref !== kept[at]) ? looser : null
}
