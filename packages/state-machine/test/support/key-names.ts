// The model keeps each key under a name, which is its bytes in hexadecimal.
import { slotOf } from '@quorate/protocol'

export const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('hex')
export const keyOf = (name: string): Uint8Array => new Uint8Array(Buffer.from(name, 'hex'))

const slots = new Map<string, number>()

/** Remembers its results, because the model asks for the slot of every key several times after each log entry. */
export function slotOfName(name: string): number {
  const slot = slots.get(name) ?? slotOf(keyOf(name))
  slots.set(name, slot)
  return slot
}
