// Why a node answers `OVERLOADED`, and how often it has (docs/guide/errors.md, "Why a node is overloaded").
import { type ErrorCode, type OverloadReason, overloadReasons } from '@quorate/protocol'

export type PlainErrorCode = Exclude<ErrorCode, 'OVERLOADED'>

/** Why a request is refused. Inside a node the reason stands in place of `OVERLOADED`, so that no such refusal can lack one. */
export type Rejection = PlainErrorCode | OverloadReason

/** A refusal is counted where it leaves the node, so the node's own work, such as eviction, adds nothing. */
export class OverloadCounts {
  readonly #counts = Object.fromEntries(Object.keys(overloadReasons).map((reason) => [reason, 0])) as Record<
    OverloadReason,
    number
  >

  /** Has every reason from the start. */
  get byReason(): Readonly<Record<OverloadReason, number>> {
    return { ...this.#counts }
  }

  add(reason: OverloadReason): void {
    this.#counts[reason] += 1
  }
}
