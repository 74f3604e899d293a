// A job is one line of the table. Most are written as a `Row`, which `jobsOf` provides with keys and with a check of its effect.
import assert from 'node:assert/strict'
import { type Input, type Inputs, type Products, VALUES } from './inputs.ts'
import type { Subject } from './subject.ts'

/** The names of the jobs that the others are measured against. */
export type PlainCall =
  | 'get'
  | 'set'
  | `${'getMany' | 'setMany'}${'' | ', up to 100'}`
  | 'GET'
  | 'SET'
  | 'quorate get'

export interface Job {
  readonly name: string
  /** The public calls that the job times, such as `Cache.get`, `hset` or `quorate import`. A test looks for calls that no job names. */
  readonly covers: readonly string[]
  /** The plain calls that together make as many commits and round trips. */
  readonly yardstick: readonly PlainCall[]
  /** True if the call's messages do not grow with its input. Its large input then has the callers and the yardstick of the small one. */
  readonly isLight: boolean
  /** True if the job reads all entries, so that it needs a cluster of its own. */
  readonly isAlone?: true | undefined
  readonly inputs: Inputs
  readonly start: StartTurn
  /** Absent if Redis has no such job. */
  readonly onRedis?: StartTurn | undefined
}

/** Prepares one turn of a job. Only the calls are timed. */
export type StartTurn = (subject: Subject, input: Input) => Promise<Turn>

export interface Turn {
  /** Resolves with true if the answer shows that the call has done its work. */
  call(caller: number): Promise<boolean>
  /** The turn ends early after this many calls, because they have used up their keys. */
  readonly callsMax: number
  /** Rejects if the calls have not had their effect. */
  end(): Promise<void>
}

/** The arguments of one call. */
export interface Batch {
  /** Only the keys of this batch begin with the prefix. */
  readonly prefix: string
  readonly keys: readonly string[]
  /** The first of the keys. */
  readonly key: string
  readonly value: Products
}

/** An interface to time, and the means to prepare and check its keys. */
export interface Store<Api> {
  readonly api: Api
  has(key: string): Promise<boolean>
  put(key: string, value: Products): Promise<unknown>
  remove(key: string): Promise<unknown>
}

export interface Row<Api> extends Pick<Job, 'name' | 'yardstick' | 'isAlone'> {
  /** Default: none, for a variant of a call that has another row. */
  readonly covers?: readonly string[]
  readonly isLight?: true
  /** Default: `VALUES`. */
  readonly inputs?: Inputs
  /**
   * By default the keys exist, and stay. `created` keys are missing before a turn and must exist after their call, and `removed` keys the
   * reverse. `own` keys are left to the row.
   */
  readonly keys?: 'created' | 'removed' | 'own'
  /** Runs before each turn, and before its keys are prepared. */
  readonly prepare?: (store: Store<Api>, batches: readonly Batch[], subject: Subject) => Promise<unknown>
  readonly call: (api: Api, batch: Batch, caller: number) => Promise<boolean>
}

/** `prefix` begins all keys that the store will get. */
export type OpenStore<Api> = (subject: Subject, prefix: string) => Store<Api> | Promise<Store<Api>>

const KEYS_AT_ONCE = 500
/** A hundred large collections at once would keep the nodes of a busy machine from their heartbeats. */
const PRODUCTS_AT_ONCE = 1_000

/** Rows with the same `storeName` and input share their keys. */
export function jobsOf<Api>(storeName: string, open: OpenStore<Api>, rows: readonly Row<Api>[]): Job[] {
  return rows.map((row) => ({
    name: row.name,
    covers: row.covers ?? [],
    yardstick: row.yardstick,
    isLight: row.isLight ?? false,
    isAlone: row.isAlone,
    inputs: inputsOf(row),
    start: (subject, input) => {
      const use = row.keys === 'own' ? row.name.replaceAll(/\W/g, '') : (row.keys ?? 'stored')
      const prefix = `${storeName}-${use}-${input.value.length}-${input.batch}-${input.keys}:`
      return startTurn(subject, input, prefix, open, row)
    },
  }))
}

function inputsOf({ inputs = VALUES, isLight }: Pick<Row<unknown>, 'inputs' | 'isLight'>): Inputs {
  const { small, large } = inputs
  return isLight && small && large ? { ...inputs, large: { ...large, callers: small.callers } } : inputs
}

async function startTurn<Api>(
  subject: Subject,
  input: Input,
  prefix: string,
  open: OpenStore<Api>,
  row: Row<Api>,
): Promise<Turn> {
  const dataset = await subject.once(prefix, async () => {
    const [store, batches] = [await open(subject, prefix), batchesOf(prefix, input)]
    if (row.keys === undefined) await putAll(store, batches)
    return { store, batches, calls: batches.length }
  })
  const { store, batches } = dataset
  await row.prepare?.(store, batches, subject)
  // The last turn has left the other batches as they must be.
  const used = batches.slice(0, dataset.calls)
  if (row.keys === 'created') await forEachKey(used, (key) => store.remove(key))
  if (row.keys === 'removed') await putAll(store, used)
  const isConsuming = row.keys === 'created' || row.keys === 'removed'
  // Other turns go on where the last one stopped, so that a cold turn does not find its keys in memory.
  if (isConsuming) dataset.calls = 0
  return {
    callsMax: isConsuming ? batches.length : Infinity,
    call: (caller) => {
      const batch = batches[dataset.calls % batches.length] ?? assert.fail('the input has no keys')
      dataset.calls += 1
      return row.call(store.api, batch, caller)
    },
    end: () =>
      forEachKey(isConsuming ? batches.slice(0, dataset.calls) : [], async (key) =>
        assert.equal(await store.has(key), row.keys === 'created', `${key} was not ${row.keys}`),
      ),
  }
}

function batchesOf(common: string, { keys: total, batch, value }: Input): Batch[] {
  return Array.from({ length: total / batch }, (_, number) => {
    const prefix = `${common}${number}:`
    const keys = Array.from({ length: batch }, (_key, at) => `${prefix}${at}`)
    return { prefix, keys, key: `${prefix}0`, value }
  })
}

export const putAll = (store: Store<unknown>, batches: readonly Batch[]): Promise<void> =>
  forEachKey(batches, (key, value) => store.put(key, value))

async function forEachKey(
  batches: readonly Batch[],
  call: (key: string, value: Products) => Promise<unknown>,
): Promise<void> {
  const entries = batches.flatMap(({ keys, value }) => keys.map((key) => ({ key, value })))
  const atOnce = Math.min(KEYS_AT_ONCE, PRODUCTS_AT_ONCE / (entries[0]?.value.length ?? 1))
  while (entries.length > 0)
    await Promise.all(entries.splice(0, atOnce).map(({ key, value }) => call(key, value)))
}

/** Compares only the lengths, because a deep comparison would take longer than the call. */
export const isLike = (found: unknown, value: { readonly length: number }): boolean =>
  (found as typeof value | null | undefined)?.length === value.length

export async function countOf(items: AsyncIterable<unknown>): Promise<number> {
  let count = 0
  for await (const _ of items) count += 1
  return count
}
