// Describes a failed operation to the user's observers.
import type { ErrorCode, Outcome } from '@quorate/protocol'
import type { OperationEvent } from '../api/options.ts'

export function failedEvent(
  op: OperationEvent['op'],
  key: Uint8Array,
  code: ErrorCode,
  outcome: Outcome,
  attempts: number,
): OperationEvent {
  return { op, key, outcome, code, group: null, position: null, result: null, attempts }
}
