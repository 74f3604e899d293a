// Operating system error codes.
import { isError } from '../errors.ts'
import os from 'node:os'

const names: ReadonlyMap<number, string> = new Map(
  Object.entries(os.constants.errno).map(([name, number]) => [number, name]),
)

/**
 * Returns a code such as `ENOSPC`, or null if the error did not come from the operating system. Also names the errors (EDQUOT, ENOLCK,
 * ESTALE) for which Node reports only a code like "Unknown system error -122".
 */
export function systemErrorCode(error: unknown): string | null {
  if (!isError(error) || !('code' in error) || typeof error.code !== 'string') return null
  if (!('errno' in error) || typeof error.errno !== 'number' || /^E[A-Z0-9]+$/.test(error.code))
    return error.code
  return names.get(-error.errno) ?? error.code
}
