// The requests of clients as a server hands them to a shard. Each is answered exactly once (rule 19).
import type { Answer, NearGrant, ScanSection } from '@quorate/protocol'
import type { PlainErrorCode, Rejection } from './overloads.ts'

/** Gets the outcome of a proposed section; exactly one method is called, once. */
export interface Requester {
  answers(answers: readonly Answer[]): void
  refused(code: Rejection): void
  /** The outcome is unknown: the commands may still be applied. */
  open(code: PlainErrorCode): void
}

export interface ReadRequest {
  readonly keys: readonly Uint8Array[]
  /** A page of a scan to read, in place of keys. */
  readonly scan?: ScanSection | undefined
  /** `age`, for stale reads only: ms, null if unknown. `grant`, only for a read that asked to remember: it must be queued for the client at once. */
  readonly answers: (answers: readonly Answer[], age?: number | null, grant?: NearGrant) => void
  readonly refused: (code: Rejection) => void
}
