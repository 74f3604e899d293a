// Turns the refusals of one connection into the codes that its client reads, and counts the overloads among them.
import { type CodeWithReason, isOverloadReason } from '@quorate/protocol'
import type { OverloadCounts, Rejection } from '../../base/overloads.ts'

export class Refusals {
  /** Whether the client announced `FEATURE_OVERLOAD_REASONS`. Any other client would close the connection at a code with a reason. */
  readsReasons = false
  readonly #counts: OverloadCounts

  constructor(counts: OverloadCounts) {
    this.#counts = counts
  }

  /** Call it once for each refusal that is sent. */
  report(rejection: Rejection): CodeWithReason {
    if (!isOverloadReason(rejection)) return { code: rejection }
    this.#counts.add(rejection)
    return this.readsReasons ? { code: 'OVERLOADED', reason: rejection } : { code: 'OVERLOADED' }
  }
}
