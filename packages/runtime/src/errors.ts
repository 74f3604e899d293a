// Inspects errors, including errors from another realm. Jest gives each test file its own globals, so under Jest an error from a Node
// module fails `instanceof Error`.
import { types } from 'node:util'

export const isError = (value: unknown): value is Error =>
  value instanceof Error || types.isNativeError(value)

export const asError = (value: unknown): Error => (isError(value) ? value : new Error(String(value)))

export const messageOf = (value: unknown): string => (isError(value) ? value.message : String(value))

/**
 * Returns the error code of a failed attempt to connect to `address`, for callers that print the address themselves. Node's message usually
 * contains only the code and the address. Returns null if the message contains more, such as the IP address of a host name.
 */
export function connectCodeOf(error: unknown, address: string): string | null {
  const [, code = null, tried] = /^connect (E[A-Z]+) (\S+)/.exec(messageOf(error)) ?? []
  return tried === address.replaceAll(/[[\]]/g, '') ? code : null
}
