// Gives remote clients without a token a read-only view of the cluster. This is safe because such clients can already read every node's
// status.
import type { Operation, OperationAnswer } from '@quorate/protocol'
import { parseObject } from '../base/json.ts'

/** Returns true if `json` is a read-only operation. Views that involve tokens are excluded, because they require admin rights. */
export function isReadOnlyView(json: string): boolean {
  const operation = (parseObject(json) ?? {}) as Partial<Extract<Operation, { do: 'view' }>>
  return operation.do === 'view' && operation.onlyLooks === true && operation.change?.tokens === undefined
}

/** Removes the tokens from an answer, and adds the reason why the caller has read-only access. */
export function redactView(answer: string, onlyLooks: string): string {
  const { ok, view, ...rest } = (parseObject(answer) ?? {}) as Partial<Extract<OperationAnswer, { ok: true }>>
  if (ok !== true || view == null) return answer
  const { tokens: _, ...shown } = view
  return JSON.stringify({ ok, view: { ...shown, onlyLooks }, ...rest })
}
