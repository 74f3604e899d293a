// The classes whose instances the default codec stores (docs/guide/values.md, "Classes").
//
// - The name of an entry is stored with each instance, so a minifier may rename the class. Values without instances keep their bytes.
// - A typed array needs only its constructor. Its elements are stored in the machine's byte order.
// - A subclass without an entry is refused, because it would come back as its parent. The exception is a subclass of `Uint8Array`: it
//   cannot be registered, and comes back as plain bytes.
// - The near cache decodes a value with instances for each reader, and `frozen` does not freeze instances.
//
// An instance is stored as MessagePack extension 110, followed by its name and its data. Older clients do not know the extension, so they
// fail instead of returning the data as the value. The codec does not call `toJSON`, because a hit would then differ from the miss, and
// only in production, where the cache is warm. `getOrSet` fails if it lacks a class, instead of loading: its loader most likely returns
// that class, so each call would remove the entry that other applications use.
import { QuorateError } from '@quorate/protocol'
import { isBytes } from './realm.ts'

/** Unchecked, like parsed JSON, because an object of many classes cannot infer two types for each of its entries. */
type Unchecked = ReturnType<typeof JSON.parse>

/** How the instances of one class are stored. To check the types of an entry, add `satisfies StoredClass<Decimal, string>`. */
export interface StoredClass<Instance = Unchecked, Data = Unchecked> {
  /** The class. A subclass needs its own entry. */
  readonly type: { readonly prototype: Instance }
  /** Returns the data to store: any value that the default codec takes, including other registered instances. */
  readonly encode: (instance: Instance) => Data
  /** Returns a new instance for the stored data. */
  readonly decode: (data: Data) => Instance
}

/** The constructor of a typed array, such as `Float32Array`. */
export interface TypedArrayClass {
  /** The size of one element. */
  readonly BYTES_PER_ELEMENT: number
  /** Creates a view of the buffer. */
  new (buffer: ArrayBuffer): ArrayBufferView
}

/** Classes by the name that is stored with each instance. Writers and readers must use the same names. */
export type StoredClasses = Readonly<Record<string, StoredClass | TypedArrayClass>>

/** The error of a stored instance that this reader cannot restore. Its message quotes no data, so the caller may see it. */
export class UnreadableInstanceError extends Error {
  readonly hint: string

  constructor(message: string, hint: string, options?: ErrorOptions) {
    super(message, options)
    this.hint = hint
  }
}

export interface RegisteredClass extends StoredClass<unknown, unknown> {
  readonly name: string
}

/** The global classes that the codec stores by itself. It would ignore their entries. */
const BUILT_IN_CLASSES = ['Object', 'Array', 'Date', 'Map', 'Set', 'Uint8Array', 'Buffer'] as const
/** A stored name may come from anywhere, so a message quotes only its start. */
const QUOTED_NAME_LENGTH_MAX = 100

export class ClassRegistry {
  readonly #byName: ReadonlyMap<string, RegisteredClass>
  /** If a class has several names, the last one is written. */
  readonly #byPrototype: ReadonlyMap<unknown, RegisteredClass>

  constructor(entries: readonly RegisteredClass[] = []) {
    this.#byName = new Map(entries.map((entry) => [entry.name, entry]))
    this.#byPrototype = new Map(Array.from(this.#byName.values(), (entry) => [entry.type.prototype, entry]))
  }

  /**
   * Returns a registry that also has these classes. They replace classes of the same name.
   * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
   */
  with(classes: StoredClasses): ClassRegistry {
    if (Object.prototype.toString.call(classes) !== '[object Object]')
      throw invalid('classes must be an object, such as { Float32Array }')
    const added = Object.entries(classes).map(([name, entry]) => checkedClass(name, entry))
    const kept = [...this.#byName.values()].filter(({ name }) => !Object.hasOwn(classes, name))
    return new ClassRegistry([...kept, ...added])
  }

  /** Returns the entry of exactly the value's class. A subclass does not count, because it would come back as its parent. */
  classOf(value: object): RegisteredClass | undefined {
    return this.#byPrototype.get(Object.getPrototypeOf(value))
  }

  /** Returns true if a registered class, or its entry, has this name. */
  hasName(name: string): boolean {
    return [...this.#byName.values()].some(
      (entry) => entry.name === name || Reflect.get(entry.type, 'name') === name,
    )
  }

  /** Returns the instance for stored data. @throws UnreadableInstanceError */
  revive(name: string, data: unknown): unknown {
    const entry = this.#byName.get(name)
    if (entry === undefined)
      throw new UnreadableInstanceError(
        `the value has an instance of ${describeClass(name)}, which this reader has not registered`,
        'add the class to the option classes of connect or keyspace, under that name',
      )
    try {
      const instance = entry.decode(data)
      // As a whole value, undefined would pass for a miss.
      if (instance === undefined) throw new TypeError('decode returned undefined')
      return instance
    } catch (cause) {
      const hint = "check that decode accepts the result of the writer's encode"
      throw new UnreadableInstanceError(`decode of ${describeClass(name)} failed`, hint, { cause })
    }
  }
}

export const describeClass = (name: string): string =>
  `the class ${JSON.stringify(name.slice(0, QUOTED_NAME_LENGTH_MAX))}`

function checkedClass(name: string, given: StoredClass | TypedArrayClass): RegisteredClass {
  const entry = typeof given === 'function' && given.BYTES_PER_ELEMENT > 0 ? typedArrayClass(given) : given
  if (!isStoredClass(entry))
    throw invalid(`classes.${name} must be { type, encode, decode }, or the constructor of a typed array`)
  if (!name.isWellFormed()) throw invalid('a name in classes has a lone surrogate')
  const { type } = entry
  if (BUILT_IN_CLASSES.some((builtIn) => globalThis[builtIn] === type))
    throw invalid(`classes.${name} needs no registration, because the codec stores that class by itself`)
  if (type.prototype instanceof Uint8Array)
    throw invalid(`classes.${name} cannot be registered: a subclass of Uint8Array is stored as plain bytes`)
  return { name, type, encode: (instance) => entry.encode(instance), decode: (data) => entry.decode(data) }
}

function isStoredClass(entry: unknown): entry is StoredClass<unknown, unknown> {
  const { type, encode, decode } = (entry ?? {}) as Partial<StoredClass<unknown, unknown>>
  return typeof type?.prototype === 'object' && typeof encode === 'function' && typeof decode === 'function'
}

function typedArrayClass(type: TypedArrayClass): StoredClass<ArrayBufferView, unknown> {
  return {
    type,
    encode: (array) => new Uint8Array(array.buffer, array.byteOffset, array.byteLength),
    decode: (bytes) => {
      if (!isBytes(bytes)) throw new TypeError('the stored data is not bytes')
      // The copy is aligned for the elements, and shares no memory.
      return new type(new Uint8Array(bytes).buffer)
    },
  }
}

const invalid = (message: string): QuorateError => new QuorateError('ARGUMENT_INVALID', 'not-done', message)
