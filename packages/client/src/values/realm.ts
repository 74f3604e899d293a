// Recognises data of other realms, such as the `vm` contexts in which Jest runs tests, where `Object` and `Uint8Array` are other objects.
import { types } from 'node:util'

/** Whether the value is a `Uint8Array` of any realm. */
export const isBytes = (value: unknown): value is Uint8Array => types.isUint8Array(value)

/** Whether this is the `Object.prototype` of any realm: only that has no prototype, and these methods of its own. */
export function isObjectPrototype(prototype: unknown): boolean {
  if (prototype === Object.prototype) return true
  if (typeof prototype !== 'object' || prototype === null || Object.getPrototypeOf(prototype) !== null)
    return false
  return Object.hasOwn(prototype, 'isPrototypeOf') && Object.hasOwn(prototype, 'toLocaleString')
}

/** Whether this is the `Array.prototype` of any realm. That is an array itself; the prototype of a subclass is not. */
export function isArrayPrototype(prototype: unknown): boolean {
  if (prototype === Array.prototype) return true
  return (
    Array.isArray(prototype) &&
    Object.hasOwn(prototype, 'concat') &&
    isObjectPrototype(Object.getPrototypeOf(prototype))
  )
}

/** Copies plain data into objects of this realm. */
export function copyIntoRealm(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (isBytes(value)) return new Uint8Array(value)
  if (Array.isArray(value)) return Array.from(value, copyIntoRealm)
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copyIntoRealm(part)]))
}
