// Puts Node's global timers, clocks and `Math.random` on virtual time, because the Redis port calls them instead of an injected runtime.
import { syncBuiltinESMExports } from 'node:module'
import timersPromises from 'node:timers/promises'
import type { Timer } from '@quorate/runtime'
import { replace } from './guards.ts'
import { SeededRandom } from '../seeded-random.ts'
import type { SimulatedProcess } from './simulated-process.ts'
import type { World } from './world.ts'

type Callback = (...args: unknown[]) => void

/** The part of Node's `Timeout` that the port uses. */
class VirtualTimeout {
  readonly #arm: () => Timer
  #timer: Timer

  constructor(process: SimulatedProcess, delayMs: number, run: () => void, repeats: boolean) {
    this.#arm = () =>
      process.timers.after(Math.max(1, delayMs), () => {
        if (repeats) this.#timer = this.#arm()
        run()
      })
    this.#timer = this.#arm()
  }

  unref(): this {
    return this
  }

  refresh(): this {
    this.close()
    this.#timer = this.#arm()
    return this
  }

  close(): void {
    this.#timer.cancel()
  }
}

/**
 * Replaces the globals until the returned function is called. `current` returns the process whose event is running, so that a timer pauses
 * and dies with the process that set it.
 */
export function installVirtualGlobals(world: World, current: () => SimulatedProcess): () => void {
  const random = new SeededRandom(world.seed, 'globals')
  const immediates = new Set<() => void>()
  // The ports of all nodes share one list of replies to flush, which would stay blocked if its callback died with one node.
  const immediate = (run: () => void): void => {
    const process = current()
    const once = (): void => void (immediates.delete(once) && run())
    immediates.add(once)
    world.process.schedule(0, 'turn', () => {
      world.time.arrived(process, 'turn', 0)
      once()
    })
  }
  const timer =
    (repeats: boolean) =>
    (run: Callback, delayMs = 0, ...args: unknown[]): VirtualTimeout =>
      new VirtualTimeout(current(), delayMs, () => run(...args), repeats)
  const realClear = clearTimeout
  const clear = (timeout?: NodeJS.Timeout | VirtualTimeout): void =>
    timeout instanceof VirtualTimeout ? timeout.close() : realClear(timeout)
  const now = (): number => Math.floor(current().clock.wallMs())
  const restorers = [
    replace(globalThis, 'setTimeout', timer(false)),
    replace(globalThis, 'setInterval', timer(true)),
    replace(globalThis, 'setImmediate', immediate),
    replace(globalThis, 'clearTimeout', clear),
    replace(globalThis, 'clearInterval', clear),
    replace(timersPromises, 'setImmediate', () => new Promise<void>((resolve) => immediate(resolve))),
    replace(timersPromises, 'setTimeout', (ms: number) => new Promise((end) => void timer(false)(end, ms))),
    replace(performance, 'now', () => current().clock.monotonicMs()),
    replace(Math, 'random', () => random.next()),
    replace(
      globalThis,
      'Date',
      new Proxy(Date, { get: (to, name) => (name === 'now' ? now : Reflect.get(to, name)) }),
    ),
  ]
  syncBuiltinESMExports()
  return () => {
    // The next seed in this thread finds that list as this seed leaves it.
    for (const once of immediates) once()
    for (const restore of restorers.toReversed()) restore()
    syncBuiltinESMExports()
  }
}
