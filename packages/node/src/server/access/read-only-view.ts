// Gives remote callers without a token a read-only view of the cluster. They can read every node's status anyway.
import type { Operation, OperationAnswer } from '@quorate/protocol'

/** Returns true if the JSON describes a read-only operation. Anything about tokens requires the right to change them. */
export function isReadOnlyView(json: string): boolean {
  const operation = fieldsOf(json) as Partial<Extract<Operation, { do: 'view' }>>
  return operation.do === 'view' && operation.onlyLooks === true && operation.change?.tokens === undefined
}

/** Removes the tokens from an answer, and adds the reason why the caller has read-only access. */
export function redactView(answer: string, onlyLooks: string): string {
  const { ok, view, ...rest } = fieldsOf(answer) as Partial<Extract<OperationAnswer, { ok: true }>>
  if (ok !== true || view == null) return answer
  const { tokens: _, ...shown } = view
  return JSON.stringify({ ok, view: { ...shown, onlyLooks }, ...rest })
}

function fieldsOf(json: string): object {
  try {
    const value: unknown = JSON.parse(json)
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    return {}
  }
}
