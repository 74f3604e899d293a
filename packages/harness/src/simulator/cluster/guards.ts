// Makes real clocks, random sources and timers throw during a simulation, to catch the first call that bypasses the injected runtime.
import nodeCrypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import nodeTimers from 'node:timers'
import timersPromises from 'node:timers/promises'

interface Trap {
  readonly target: object
  readonly property: string
  readonly label: string
}

/** A node's status contains the process id, which would otherwise change the trace. No real process has this id. */
const SIMULATED_PID = 2 ** 31 - 1

const timerNames = ['setTimeout', 'setInterval', 'setImmediate']
// `getRandomValues` from node:crypto needs no trap, because it calls the global function, which is trapped.
const randomNames = ['randomBytes', 'randomFillSync', 'randomFill', 'randomInt', 'randomUUID']
const localeText = ['localeCompare', 'toLocaleUpperCase', 'toLocaleLowerCase']

// Each of these APIs would bypass the injected runtime and break determinism. Locale functions depend on the machine, while weak references
// and the two AbortSignal methods depend on the garbage collector.
const traps: readonly Trap[] = [
  ...named(Math, 'Math', ['random']),
  ...named(globalThis, 'globalThis', [...timerNames, 'WeakRef', 'FinalizationRegistry']),
  ...named(performance, 'performance', ['now', 'mark', 'measure']),
  ...named(process, 'process', ['hrtime', 'uptime']),
  ...named(globalThis.crypto, 'crypto', ['getRandomValues', 'randomUUID']),
  ...named(nodeCrypto, 'node:crypto', randomNames),
  ...named(nodeTimers, 'node:timers', timerNames),
  ...named(timersPromises, 'node:timers/promises', timerNames),
  ...named(timersPromises.scheduler, 'node:timers/promises.scheduler', ['wait', 'yield']),
  ...named(AbortSignal, 'AbortSignal', ['timeout', 'any']),
  ...named(String.prototype, 'String.prototype', localeText),
  ...named(Number.prototype, 'Number.prototype', ['toLocaleString']),
  ...named(BigInt.prototype, 'BigInt.prototype', ['toLocaleString']),
  ...named(Array.prototype, 'Array.prototype', ['toLocaleString']),
  ...named(Intl, 'Intl', ['Collator', 'DateTimeFormat', 'NumberFormat']),
]

/** The names of all APIs that throw during a simulation. */
export const guarded: readonly string[] = [
  'Date',
  'process.hrtime.bigint',
  ...traps.map(({ label }) => label),
]

/** Thrown when a simulation uses a real clock, random source or timer. */
export class DeterminismError extends Error {
  override readonly name = 'DeterminismError'
}

/** Installs every trap; returns a function that removes them all. Trapped calls are also reported to `onTrapped`. */
export function installGuards(onTrapped: (error: DeterminismError) => void = () => {}): () => void {
  const restorers = traps.map(({ target, property, label }) =>
    replace(target, property, trapped(label, onTrapped)),
  )
  restorers.push(replace(globalThis, 'Date', trappedDate(onTrapped)))
  // `process.hrtime` has just been replaced by a trap function, which needs a trapped `bigint` property too.
  restorers.push(replace(process.hrtime, 'bigint', trapped('process.hrtime.bigint', onTrapped)))
  restorers.push(replace(process, 'pid', SIMULATED_PID))
  syncBuiltinESMExports()
  return () => {
    for (const restore of restorers.toReversed()) restore()
    syncBuiltinESMExports()
  }
}

function named(target: object, name: string, properties: readonly string[]): Trap[] {
  return properties.map((property) => ({ target, property, label: `${name}.${property}` }))
}

function trapped(label: string, onTrapped: (error: DeterminismError) => void): () => never {
  // This cannot be an arrow function, because some of the trapped APIs are called as constructors.
  return function forbidden(): never {
    // Report the error as well as throwing it, so that the run fails even if the caller swallows the exception.
    const error = new DeterminismError(`${label} was used inside a simulation`)
    onTrapped(error)
    throw error
  }
}

/** Traps `Date()`, `new Date()` and `Date.now()`. `Date.parse` is harmless and stays available. */
function trappedDate(onTrapped: (error: DeterminismError) => void): typeof Date {
  const fail = trapped('Date', onTrapped)
  return new Proxy(Date, {
    apply: fail,
    construct: fail,
    get: (target, property, receiver): unknown =>
      property === 'now' ? fail : Reflect.get(target, property, receiver),
  })
}

/** Sets the property, and returns a function that restores it. */
export function replace(target: object, property: string, value: unknown): () => void {
  const original = Object.getOwnPropertyDescriptor(target, property)
  Object.defineProperty(target, property, { value, configurable: true, writable: true })
  return () => {
    if (original === undefined) Reflect.deleteProperty(target, property)
    else Object.defineProperty(target, property, original)
  }
}
