// Recognises data from other realms, such as Jest's `vm` contexts, which have their own `Object` and `Uint8Array` constructors.
import { types } from 'node:util'

/** Whether the value is a `Uint8Array` of any realm. */
export const isBytes = (value: unknown): value is Uint8Array => types.isUint8Array(value)

/** Whether this is the `Object.prototype` of any realm, recognised by its null prototype and two of its own methods. */
export function isObjectPrototype(prototype: unknown): boolean {
  if (prototype === Object.prototype) return true
  if (typeof prototype !== 'object' || prototype === null || Object.getPrototypeOf(prototype) !== null)
    return false
  return Object.hasOwn(prototype, 'isPrototypeOf') && Object.hasOwn(prototype, 'toLocaleString')
}

/** Whether this is the `Array.prototype` of any realm. Unlike the prototype of a subclass, `Array.prototype` is itself an array. */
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
