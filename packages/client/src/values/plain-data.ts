// Rejects values that would not survive a round trip through the codec, before anything is sent.
import { MAP_16_FIELDS_MAX, QuorateError, STORED_VALUE_BYTES_MAX } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { type ClassRegistry, describeClass, type RegisteredClass } from './classes.ts'
import { valueInvalid } from './codec.ts'
import { isArrayPrototype, isBytes, isObjectPrototype, isPlainDate, isPlainMap, isPlainSet } from './realm.ts'

/** Which types a codec supports beyond those of JSON. */
export interface SupportedTypes {
  readonly bytes: boolean
  readonly nonFinite: boolean
  readonly bigInt: boolean
  /** `Date`, `Map`, `Set`, `-0`, and `undefined` within a value. */
  readonly extended: boolean
  readonly classes?: ClassRegistry
}

/** The registered instances in a value, each with the checked result of its class's `encode`. */
type EncodedInstances = ReadonlyMap<object, unknown>

/** Deeper nesting could overflow the stack of an encoder or decoder, in this client or another. */
export const DEPTH_MAX = 100
const INT64_MIN = -(2n ** 63n)
const UINT64_MAX = 2n ** 64n - 1n

/** What the check has learnt about a value. */
export interface CheckedData {
  /**
   * Whether a part of the value belongs to another realm, has no prototype, has too many fields for msgpackr, or is a `Date`, `Map`, `Set` or
   * `-0`. Encoders recognise only this realm's ordinary objects, arrays and bytes.
   */
  readonly needsCopy: boolean
  /** Null if the value has no registered instance. */
  readonly instances: EncodedInstances | null
  readonly hasBuffer: boolean
  /** Whether the value has bytes that are not a `Buffer`. */
  readonly hasUint8Array: boolean
}

/**
 * Checks that the value survives a round trip through the codec.
 * @throws QuorateError `VALUE_INVALID`, or `VALUE_TOO_LARGE` if the number of elements alone exceeds the byte limit; `not-done`.
 */
export function checkData(value: unknown, supported: SupportedTypes): CheckedData {
  const check = new PlainDataCheck(supported)
  check.check(value)
  return check
}

class PlainDataCheck implements CheckedData {
  readonly #supported: SupportedTypes
  readonly #ancestors: object[] = []
  /** The path to the element being checked. It is formatted only if the check fails. */
  readonly #path: (string | number)[] = []
  /**
   * The number of elements checked. This is a lower bound on the encoded size, because each takes at least one byte and a repeated object
   * is encoded every time.
   */
  #elementCount = 0
  needsCopy = false
  instances: Map<object, unknown> | null = null
  hasBuffer = false
  hasUint8Array = false

  constructor(supported: SupportedTypes) {
    this.#supported = supported
  }

  check(value: unknown): void {
    this.#elementCount += 1
    if (this.#elementCount > STORED_VALUE_BYTES_MAX) {
      throw new QuorateError(
        'VALUE_TOO_LARGE',
        'not-done',
        `a value must be at most ${STORED_VALUE_BYTES_MAX} bytes`,
      )
    }
    switch (typeof value) {
      case 'boolean':
        return
      case 'string':
        if (!value.isWellFormed()) this.#refuse('a string with a lone surrogate')
        return
      case 'number':
        if (Object.is(value, -0)) {
          if (!this.#supported.extended) this.#refuse('-0')
          this.needsCopy = true
        }
        if (!this.#supported.nonFinite && !Number.isFinite(value)) this.#refuse(String(value))
        return
      case 'bigint':
        if (!this.#supported.bigInt) this.#refuse('a BigInt')
        if (value < INT64_MIN || value > UINT64_MAX) this.#refuse('a BigInt of more than 64 bits')
        return
      case 'object':
        if (value !== null) this.#checkObject(value)
        return
      case 'undefined':
        // As a whole value, `undefined` means that the key is missing.
        if (!this.#supported.extended || this.#ancestors.length === 0) this.#refuse('undefined')
        return
      case 'symbol':
      case 'function':
        this.#refuse(`a ${typeof value}`)
    }
  }

  #checkObject(value: object): void {
    if (isBytes(value)) {
      if (!this.#supported.bytes) this.#refuse('a Uint8Array')
      this.needsCopy ||= !(value instanceof Uint8Array)
      if (Buffer.isBuffer(value)) this.hasBuffer = true
      else this.hasUint8Array = true
      return
    }
    if (this.#ancestors.includes(value)) this.#refuse('a cycle')
    if (this.#ancestors.length === DEPTH_MAX) this.#refuse(`data nested deeper than ${DEPTH_MAX}`)
    this.#ancestors.push(value)
    if (Array.isArray(value)) this.#checkArray(value)
    else this.#checkRecord(value)
    this.#ancestors.pop()
  }

  #checkArray(value: readonly unknown[]): void {
    const prototype: unknown = Object.getPrototypeOf(value)
    if (!isArrayPrototype(prototype)) return this.#checkRegistered(value)
    this.needsCopy ||= prototype !== Array.prototype
    for (let index = 0; index < value.length; index += 1) {
      this.#path.push(index)
      if (!Object.hasOwn(value, index)) this.#refuse('a hole in an array')
      this.check(value[index])
      this.#path.pop()
    }
    // The keys of a plain array are its indexes and `length`. Codecs would drop any other property.
    if (Reflect.ownKeys(value).length !== value.length + 1) this.#refuse('an array with properties')
  }

  #checkRecord(value: object): void {
    const prototype: unknown = Object.getPrototypeOf(value)
    // The order matters for speed: `isBare` would list the properties of `Object.prototype` for each ordinary object.
    if (!isObjectPrototype(prototype) && !isBare(prototype)) return this.#checkInstance(value)
    // A registered class may have an empty prototype, which looks like that of plain data.
    if (prototype !== Object.prototype && this.#supported.classes?.classOf(value) !== undefined)
      return this.#checkRegistered(value)
    const keys = Object.keys(value)
    this.needsCopy ||= prototype !== Object.prototype || keys.length > MAP_16_FIELDS_MAX
    // These two calls take a third of the time of `Reflect.ownKeys`.
    const keyCount = Object.getOwnPropertyNames(value).length + Object.getOwnPropertySymbols(value).length
    if (keyCount !== keys.length) this.#refuse('a symbol or hidden property')
    for (const key of keys) {
      this.#path.push(key)
      if (key === '__proto__') this.#refuse('a property named __proto__')
      if (!key.isWellFormed()) this.#refuse('a property name with a lone surrogate')
      this.check((value as Record<string, unknown>)[key])
      this.#path.pop()
    }
  }

  #checkInstance(value: object): void {
    if (!this.#supported.extended) this.#refuse(describe(value))
    if (isPlainMap(value)) {
      this.#checkMembers('keys()', value.keys())
      this.#checkMembers('values()', value.values())
    } else if (isPlainSet(value)) this.#checkMembers('values()', value)
    else if (!isPlainDate(value)) return this.#checkRegistered(value)
    // Fake timers give each date a hidden `constructor`.
    if (Object.keys(value).length > 0 || Reflect.ownKeys(value).some((key) => key !== 'constructor'))
      this.#refuse(`${describe(value)} with properties`)
    this.needsCopy = true
  }

  #checkRegistered(value: object): void {
    const entry = this.#supported.classes?.classOf(value) ?? this.#refuseUnregistered(value)
    const data = this.#encoded(value, entry)
    this.instances ??= new Map()
    this.instances.set(value, data)
    this.#path.push('encode()')
    this.check(data)
    this.#path.pop()
  }

  #encoded(value: object, { name, encode }: RegisteredClass): unknown {
    const failure = (what: string, options?: ErrorOptions): QuorateError =>
      new QuorateError(
        'VALUE_INVALID',
        'not-done',
        `cannot store value${this.#pathText()}: encode of ${describeClass(name)} ${what}`,
        options,
      )
    let data: unknown
    try {
      data = encode(value)
    } catch (cause) {
      throw failure(`failed: ${messageOf(cause)}`, { cause })
    }
    if (data === undefined) throw failure('returned undefined')
    return data
  }

  #checkMembers(step: string, members: Iterable<unknown>): void {
    this.#path.push(step)
    let index = 0
    for (const member of members) {
      this.#path.push(index)
      this.check(member)
      this.#path.pop()
      index += 1
    }
    this.#path.pop()
  }

  #refuse(what: string): never {
    throw valueInvalid(what, this.#pathText())
  }

  #refuseUnregistered(value: object): never {
    const { constructor } = value
    if (typeof constructor !== 'function' || this.#supported.classes?.hasName(constructor.name) !== true)
      this.#refuse(describe(value))
    throw valueInvalid(
      describe(value),
      this.#pathText(),
      'another class of this name is registered, as happens after a hot reload or with two copies of a package; pass classes to a keyspace that the reloaded module creates, rather than to connect',
    )
  }

  #pathText(): string {
    return this.#path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('')
  }
}

/**
 * Whether the prototype is null or empty, so that the object is pure data. GraphQL results and regular expression groups have a null
 * prototype. A `querystring` result has an empty prototype whose own prototype is null.
 */
function isBare(prototype: unknown): boolean {
  if (prototype === null) return true
  if (typeof prototype !== 'object' || Object.getPrototypeOf(prototype) !== null) return false
  return Reflect.ownKeys(prototype).length === 0
}

function describe(value: object): string {
  const { constructor } = value
  return `an instance of ${typeof constructor === 'function' ? constructor.name : 'a class'}`
}
