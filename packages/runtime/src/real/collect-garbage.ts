// Runs a full garbage collection on the calling thread, for a caller that must know at once how much memory is really in use.
import { createRequire } from 'node:module'
import { performance } from 'node:perf_hooks'
import process from 'node:process'
import type v8 from 'node:v8'
import type vm from 'node:vm'

type Gc = (options: { type: 'major'; execution: 'sync'; flavor: 'last-resort' }) => void

/** After a collection, there is no other for this multiple of its duration. Failing scripts would otherwise delay heartbeats. */
const REST_FACTOR = 4

/** Returns a function that collects garbage and returns its memory to the system, unless it has just done so. */
export function createGarbageCollection(): () => void {
  let gc: Gc | undefined
  let restsUntil = 0
  return () => {
    if (performance.now() < restsUntil) return
    gc ??= exposeGc()
    const startedAt = performance.now()
    // This flavor also shrinks the young generation, and releases the pages that V8 would keep for later.
    gc({ type: 'major', execution: 'sync', flavor: 'last-resort' })
    restsUntil = performance.now() + REST_FACTOR * (performance.now() - startedAt)
  }
}

/** V8 gives `gc` to the contexts that are created while its flag is set. The flag is reset, so that an application's contexts get none. */
function exposeGc(): Gc {
  // Clients load this file too, and need neither module.
  const load = createRequire(process.execPath)
  const { setFlagsFromString } = load('node:v8') as typeof v8
  const { runInNewContext } = load('node:vm') as typeof vm
  const given: unknown = runInNewContext('globalThis.gc')
  if (typeof given === 'function') return given as Gc
  setFlagsFromString('--expose-gc')
  const gc = runInNewContext('gc') as Gc
  setFlagsFromString('--no-expose-gc')
  return gc
}
