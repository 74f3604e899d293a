// Client requests in the form in which a server passes them to a shard. Each is answered exactly once (rule 19).
import type { Answer, NearGrant, ScanSection } from '@quorate/protocol'
import type { PlainErrorCode, Rejection } from './overloads.ts'

/** Receives the outcome of a proposed write section. Exactly one of the methods is called, once. */
export interface Requester {
  answers(answers: readonly Answer[]): void
  refused(code: Rejection): void
  /** The outcome is unknown: the commands may still be applied. */
  open(code: PlainErrorCode): void
}

export interface ReadRequest {
  readonly keys: readonly Uint8Array[]
  /** If set, the request reads one page of a scan instead of `keys`. */
  readonly scan?: ScanSection | undefined
  /**
   * Delivers the results.
   * - `age` is set for stale reads: the data's age in ms, or null if unknown.
   * - `grant` is set for reads that requested near cache tracking, and must be queued for the client immediately.
   */
  readonly answers: (answers: readonly Answer[], age?: number | null, grant?: NearGrant) => void
  readonly refused: (code: Rejection) => void
}
