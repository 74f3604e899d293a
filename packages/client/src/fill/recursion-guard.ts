// Notices a loader that asks `getOrSet` for the key which it is loading: it would wait for itself until its deadline.
import { AsyncLocalStorage } from 'node:async_hooks'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { keyName } from '../api/key.ts'

/** A loader under way. */
interface Loading {
  readonly client: object
  readonly name: string
  /** The loader that has asked for this key. */
  readonly outer: Loading | undefined
  isOver: boolean
}

const storage = new AsyncLocalStorage<Loading>()
let running = 0

/** Runs the loader of a key, so that `checkNotRecursive` knows all that it calls. */
export async function whileLoading<T>(client: object, key: Uint8Array, load: () => Promise<T>): Promise<T> {
  const loading = { client, name: keyName(key), outer: storage.getStore(), isOver: false }
  running += 1
  try {
    return await storage.run(loading, load)
  } finally {
    // Work that the loader has started may go on, and may ask for the key.
    loading.isOver = true
    running -= 1
    // Before Node 24 a storage in use makes every promise of the process two to three times as slow.
    if (running === 0) storage.disable()
  }
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, if this is called by the loader of the same key, or by one that this waits for. */
export function checkNotRecursive(client: object, key: Uint8Array): void {
  if (running === 0) return
  const name = keyName(key)
  for (let loading = storage.getStore(); loading !== undefined; loading = loading.outer)
    if (!loading.isOver && loading.client === client && loading.name === name)
      throw argumentInvalid(
        `the loader of ${JSON.stringify(Buffer.from(key).toString())} calls getOrSet for the same key, and would wait for itself`,
        'query the data source directly in the loader, or use a different key',
      )
}
