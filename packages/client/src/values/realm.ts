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

/** Whether the value is a `Map` of any realm, and not of a subclass. */
export const isPlainMap = (value: object): value is Map<unknown, unknown> =>
  types.isMap(value) && isBasePrototype(Object.getPrototypeOf(value))

/** Whether the value is a `Set` of any realm, and not of a subclass. */
export const isPlainSet = (value: object): value is Set<unknown> =>
  types.isSet(value) && isBasePrototype(Object.getPrototypeOf(value))

/**
 * Whether the value is a `Date` of any realm, and not of a subclass. The dates of fake timers count too: their subclass replaces the global
 * `Date`, or they name the real `Date` in a `constructor` property of their own.
 */
export function isPlainDate(value: object): value is Date {
  if (!types.isDate(value)) return false
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock.
  return Object.getPrototypeOf(value) === Date.prototype || isBasePrototype(value.constructor.prototype)
}

/** Whether this is the prototype of a class that extends no other. */
const isBasePrototype = (prototype: unknown): boolean =>
  prototype !== null && isObjectPrototype(Object.getPrototypeOf(prototype))

/** Copies JSON's data into objects of this realm. */
export function copyIntoRealm(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return Array.from(value, copyIntoRealm)
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copyIntoRealm(part)]))
}
