// Reads errors, also those of another realm. Jest gives each test file its own globals, so that an error from Node's modules is no
// `instanceof Error` there.
import { types } from 'node:util'

export const isError = (value: unknown): value is Error =>
  value instanceof Error || types.isNativeError(value)

export const asError = (value: unknown): Error => (isError(value) ? value : new Error(String(value)))

export const messageOf = (value: unknown): string => (isError(value) ? value.message : String(value))

/**
 * Returns the code of a failed attempt to connect to `address`, for callers that print the address themselves: Node's message only
 * repeats both. Returns null if the message says more, for example the IP address of a name.
 */
export function connectCodeOf(error: unknown, address: string): string | null {
  const [, code = null, tried] = /^connect (E[A-Z]+) (\S+)/.exec(messageOf(error)) ?? []
  return tried === address.replaceAll(/[[\]]/g, '') ? code : null
}
