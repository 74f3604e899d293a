// Converts one connection's refusals into codes that its client understands, and counts the refusals caused by overload.
import { type CodeWithReason, isOverloadReason } from '@quorate/protocol'
import type { OverloadCounts, Rejection } from '../../base/overloads.ts'

export class Refusals {
  /** Whether the client announced `FEATURE_OVERLOAD_REASONS`. Other clients close the connection if an error code includes a reason. */
  readsReasons = false
  readonly #counts: OverloadCounts

  constructor(counts: OverloadCounts) {
    this.#counts = counts
  }

  /** Call exactly once for each refusal sent, because this updates the overload counters. */
  report(rejection: Rejection): CodeWithReason {
    if (!isOverloadReason(rejection)) return { code: rejection }
    this.#counts.add(rejection)
    return this.readsReasons ? { code: 'OVERLOADED', reason: rejection } : { code: 'OVERLOADED' }
  }
}
