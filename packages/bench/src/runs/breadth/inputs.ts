// The sizes of the inputs that the jobs get.

export const INPUT_NAMES = ['small', 'large', 'cold'] as const
export type InputName = (typeof INPUT_NAMES)[number]

/** A list of records, each of which has about 130 bytes as JSON. */
export type Products = readonly object[]

export interface Input {
  readonly value: Products
  /** The calls go through this many keys in turn. */
  readonly keys: number
  /** The number of keys in one call. */
  readonly batch: number
  readonly callers: number
}

export type Inputs = Readonly<Partial<Record<InputName, Input>>>

const productsOf = (length: number): Products =>
  Array.from({ length }, (_, id) => ({
    id,
    name: `Product ${id}`,
    price: id / 4,
    labels: ['new', 'sale'],
    text: 'x'.repeat(60),
  }))

const small: Input = { value: productsOf(1), keys: 1_000, batch: 1, callers: 50 }
const large: Input = { value: productsOf(200), keys: 100, batch: 1, callers: 20 }
/** The entries are several times the memory of the cold cluster, so an entry has left the memory before its key comes up again. */
const cold: Input = { value: productsOf(8), keys: 3_000, batch: 1, callers: 50 }

const batchesOf = (batch: number, keys: number): Input => ({ ...small, keys, batch, callers: 1 })

/** For calls on one key, whose value has 130 B or 26 kB. */
export const VALUES: Inputs = { small, large }
export const VALUES_AND_COLD: Inputs = { ...VALUES, cold }
/** For calls on many keys. */
export const BATCHES: Inputs = { small: batchesOf(10, 500), large: batchesOf(1_000, 2_000) }
export const BATCHES_AND_COLD: Inputs = { ...BATCHES, cold: { ...cold, batch: 1_000, callers: 1 } }
/** For calls that take at most 100 keys. */
export const SHORT_BATCHES: Inputs = { ...BATCHES, large: batchesOf(100, 2_000) }
/** For calls on all keys of a store. */
export const WHOLE_STORE: Inputs = { small: batchesOf(10, 10), large: batchesOf(1_000, 1_000) }
/** For commands that move data. */
export const FILES: Inputs = { small: batchesOf(100, 100), large: batchesOf(10_000, 10_000) }
export const FILES_AND_COLD: Inputs = { ...FILES, cold: { ...cold, batch: cold.keys, callers: 1 } }
/** For calls without an input that could grow. */
export const UNSIZED: Inputs = { small }
export const ONE_CALLER: Inputs = { small: batchesOf(1, 1) }
