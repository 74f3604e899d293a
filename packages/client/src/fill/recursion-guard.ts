// Finds the loaders that enclose a call. A loader that called `getOrSet` for its own key would deadlock until the timeout.
import { AsyncLocalStorage } from 'node:async_hooks'
import { quotedPrefix } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { keyName } from '../api/key.ts'
import type { Generation } from '../calls/pending-work.ts'
import type { LoadDependencies } from '../tags/dependencies.ts'
import type { NestedBudget } from './nested-budget.ts'

/** A running loader. */
interface Loading {
  readonly client: object
  readonly name: string
  readonly budget: NestedBudget
  /** The client's pending work to which the loader belongs. */
  readonly cause: Generation
  /** Collects the tags of the entries that the loader reads. */
  readonly dependencies: LoadDependencies
  /** The enclosing loader that requested this key, if any. */
  outer: Loading | undefined
  isOver: boolean
}

const storage = new AsyncLocalStorage<Loading>()
let running = 0

/** Runs a key's loader in an async context, so that `checkNotRecursive` can recognize calls made from inside it. */
export async function whileLoading<T>(
  { client, name, budget, cause, dependencies }: Omit<Loading, 'outer' | 'isOver'>,
  load: () => Promise<T>,
): Promise<T> {
  const loading = { client, name, budget, cause, dependencies, outer: storage.getStore(), isOver: false }
  running += 1
  try {
    return await storage.run(loading, load)
  } finally {
    // Background work that the loader started may outlive it, and is then allowed to request the key.
    loading.isOver = true
    budget.loaderEnded()
    // A loader that schedules its own refresh would otherwise retain all its earlier runs.
    while (loading.outer?.isOver === true) loading.outer = loading.outer.outer
    running -= 1
  }
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, if called from the loader of the same key, directly or through nested loaders. */
export function checkNotRecursive(client: object, key: Uint8Array, leaseKey: Uint8Array | null): void {
  if (running === 0) return
  // A reload in the background runs under the name of the lease key.
  const names = [keyName(key), leaseKey && keyName(leaseKey)]
  for (let loading = storage.getStore(); loading !== undefined; loading = loading.outer)
    if (!loading.isOver && loading.client === client && names.includes(loading.name))
      throw argumentInvalid(
        `the loader of ${quotedPrefix(key)} calls getOrSet for the same key, and would wait for itself`,
        'query the data source directly in the loader, or use a different key',
      )
}

/** Returns the budget of the loader, of any client, in which the caller runs; null outside a loader. */
export function outerBudget(): NestedBudget | null {
  const loading = running === 0 ? undefined : storage.getStore()
  return loading === undefined || loading.isOver ? null : loading.budget
}

/** Returns the pending work of the client's nearest enclosing loader, so that `settled` also waits for the reloads of inner calls. */
export function outerWork(client: object): Generation | undefined {
  if (running === 0) return undefined
  for (let loading = storage.getStore(); loading !== undefined; loading = loading.outer)
    if (!loading.isOver && loading.client === client) return loading.cause
  return undefined
}

/**
 * Returns the dependencies of the nearest loader, of any client, in which the caller runs. Ask at the start of a call: an answer arrives in
 * the async context of its socket, which may be that of an unrelated loader.
 */
export function outerDependencies(): LoadDependencies | undefined {
  if (running === 0) return undefined
  for (let loading = storage.getStore(); loading !== undefined; loading = loading.outer)
    if (!loading.isOver) return loading.dependencies
  return undefined
}
