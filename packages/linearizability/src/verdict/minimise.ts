// Makes an illegal history small. Every step keeps legal histories legal, so what remains proves that the whole is illegal: (1)
// the history ends earlier, and an operation that had not returned by then may not have happened; (2) an operation without effect
// is left out; (3) in registers, a write is left out if no operation that is left needs its value and none rejects values; (4) in
// registers, a compare-and-set or a removal counts as a plain write.
import { Budget } from '../engines/budget.ts'
import { SHRINK_CHECKS, SHRINK_SECONDS } from '../limits.ts'
import type { OperationRef, SubHistories } from './sub-histories.ts'

/** The remaining budget for minimising one history. */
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

  /** Returns what one more search may take. */
  budget(): Budget {
    return new Budget({ seconds: this.seconds, now: this.#now })
  }

  /** Also returns false if the verdict is unknown. */
  isIllegal(histories: SubHistories, some: readonly OperationRef[]): boolean {
    if (this.seconds <= 0) return false
    const budget = this.budget()
    this.#checks -= 1
    return histories.decide(some, budget).kind === 'illegal'
  }
}

/** Returns the shortest beginning that is illegal. `all` together must be illegal. */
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
    // Begins at the end: operations that are called last often only came after the failure.
    for (let from = kept.length - 1; from >= 0; from -= size) {
      const chunk = new Set(kept.slice(Math.max(0, from - size + 1), from + 1))
      const smaller = leaveOut(histories, kept, chunk)
      if (smaller.length < kept.length && effort.isIllegal(histories, smaller)) kept = smaller
    }
  }
  const looser = loosen(histories, kept, effort)
  return looser === null ? kept : shrink(histories, looser, effort)
}

/** Removes the chunk's operations, except those that the remaining operations depend on. */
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
    // An operation that reads a value keeps its possible writers. One that rejects a value may have seen any write.
    if (rejects >= 0) pending.push(...[...writersInChunk.values()].flat())
    else pending.push(...(writersInChunk.get(needs) ?? []))
  }
  return kept.filter((ref) => stays.has(ref))
}

/** Lets as many compare-and-sets and removals as possible count as plain writes. Returns null if none can. */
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
