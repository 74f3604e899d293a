// Lets people without a token look at the cluster from machines where they may not change it: they may read the status of every node anyway.
import type { Operation, OperationAnswer } from '@quorate/protocol'

/** Returns true for the text of an operation that only looks. What concerns tokens is for those who may change them. */
export function isReadOnlyView(json: string): boolean {
  const operation = fieldsOf(json) as Partial<Extract<Operation, { do: 'view' }>>
  return operation.do === 'view' && operation.onlyLooks === true && operation.change?.tokens === undefined
}

/** Takes the tokens out of an answer, and says why whoever asked may only look. */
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
