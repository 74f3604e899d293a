// The reasons for which a node responds with `OVERLOADED`, and a counter for each (docs/guide/errors.md, "Why a node is overloaded").
import { type ErrorCode, type OverloadReason, overloadReasons } from '@quorate/protocol'

export type PlainErrorCode = Exclude<ErrorCode, 'OVERLOADED'>

/**
 * Why a request is refused. Inside a node, the specific overload reason replaces the code `OVERLOADED`, so that every such refusal has a
 * reason.
 */
export type Rejection = PlainErrorCode | OverloadReason

/** Refusals are counted when they are sent to a client, so the node's internal requests, such as evictions, are not included. */
export class OverloadCounts {
  readonly #counts = Object.fromEntries(Object.keys(overloadReasons).map((reason) => [reason, 0])) as Record<
    OverloadReason,
    number
  >

  /** Includes every reason, even while its count is 0. */
  get byReason(): Readonly<Record<OverloadReason, number>> {
    return { ...this.#counts }
  }

  add(reason: OverloadReason): void {
    this.#counts[reason] += 1
  }
}
