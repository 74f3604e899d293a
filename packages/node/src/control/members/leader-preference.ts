// Decides which nodes the plan prefers as leaders, and when a leadership may return to one (docs/internals/shards.md, "Placement of leaders").
//
// As with CockroachDB's lease preferences, no replica moves for a preference. The operator names the nodes, because they know their
// distance from each other, but not from the applications.
import { type DirId, hasLabels, type Labels } from '@quorate/protocol'
import type { PlanHolder } from './plan-holder.ts'

export interface LeaderPreferenceDeps {
  readonly plan: Pick<PlanHolder, 'record'>
}

/** Returns a test for the preferred nodes, or null if no preference applies. */
export function preferredNodes({ plan }: LeaderPreferenceDeps): ((node: DirId) => boolean) | null {
  const { preferLeaders, labels } = plan.record.plan
  if (preferLeaders === null) return null
  return (node) => hasLabels(labels[node], preferLeaders)
}

/** A transfer has lasted if the leadership stays away for this long. This is also the longest wait before the next transfer. */
const LASTING_MS = 300_000

/** Delays transfers from this node. Each transfer costs an election, so a group's wait doubles after every transfer that did not last. */
export class TransferBackoff {
  readonly #firstWaitMs: number
  /** For each group, the last transfer that this node began, and the wait before it. Times are monotonic, in ms. */
  readonly #last = new Map<number, { readonly at: number; readonly waitMs: number }>()
  #preference = ''

  constructor(firstWaitMs: number) {
    this.#firstWaitMs = firstWaitMs
  }

  /** Returns true if the group, which this node has led since `ledSince`, has waited long enough. */
  isDue(group: number, ledSince: number, now: number): boolean {
    const waitsSince = Math.max(ledSince, this.#last.get(group)?.at ?? -Infinity)
    return now - waitsSince >= this.#waitMs(group, ledSince)
  }

  began(group: number, ledSince: number, now: number): void {
    this.#last.set(group, { at: now, waitMs: this.#waitMs(group, ledSince) })
  }

  /** Forgets all failures if the operator now prefers other labels. */
  setPreference(labels: Labels | null): void {
    const preference = JSON.stringify(labels)
    if (preference !== this.#preference) this.#last.clear()
    this.#preference = preference
  }

  #waitMs(group: number, ledSince: number): number {
    const last = this.#last.get(group)
    if (last === undefined || ledSince - last.at >= LASTING_MS) return this.#firstWaitMs
    return Math.min(2 * last.waitMs, LASTING_MS)
  }
}
