// Validates operator requests. They come from clients, so their shape cannot be trusted.
import type { OperationRefusal } from '@quorate/protocol'

export class PlanRefusedError extends Error {
  readonly code: OperationRefusal

  constructor(code: OperationRefusal, message: string) {
    super(message)
    this.code = code
  }
}

export function badRequest(message: string): never {
  throw new PlanRefusedError('BAD_REQUEST', message)
}

/** Formats input for an error message. `String` is not safe for all parsed JSON, because an object may have its own `toString` field. */
export const formatInput = (value: unknown): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : '(not a string or number)'

export function requireInteger(value: unknown, min: number, max: number, field: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max) return value
  return badRequest(`${field} must be an integer from ${min} to ${max}`)
}

export const requireArray = (value: unknown, field: string): readonly unknown[] =>
  Array.isArray(value) ? value : badRequest(`${field} must be a list`)

export const requireObject = (value: unknown, field: string): Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Record<string, unknown>)
    : badRequest(`${field} must be an object`)
