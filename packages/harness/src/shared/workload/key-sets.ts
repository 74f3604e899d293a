// The keys of a workload. Clients periodically switch to new keys, so that no key's history grows too long to check.
import { keysOf, OperationGenerator, type WorkloadShape } from '../history/plan.ts'
import type { Worker } from './worker.ts'
import type { WorkloadContext } from './workload.ts'

/**
 * How long a set of keys stays in use, before scaling by the clients' `slowdown`. Each unknown outcome adds orderings for the checker to
 * try, and no fault causes many unknown outcomes within one minute.
 */
const ROTATION_MS = 60_000

interface KeySet {
  readonly shape: WorkloadShape
  readonly keys: readonly string[]
  readonly sinceMs: number
  /** Keyed by client name. */
  readonly generators: Map<string, OperationGenerator>
}

export class KeySets {
  readonly #shape: WorkloadShape
  readonly #clock: WorkloadContext['clock']
  readonly #rotationMs: number
  readonly #sets: KeySet[] = []

  constructor(shape: WorkloadShape, { clock, slowdown }: Pick<WorkloadContext, 'clock' | 'slowdown'>) {
    this.#shape = shape
    this.#clock = clock
    this.#rotationMs = ROTATION_MS * slowdown
  }

  /** Returns all keys that were ever in use. */
  all(): string[] {
    return this.#sets.flatMap(({ keys }) => keys)
  }

  /** Returns the keys that are in use now. */
  current(): readonly string[] {
    return this.#newest().keys
  }

  /** Returns this client's operation generator for the current keys. */
  generatorOf({ name, random }: Pick<Worker, 'name' | 'random'>): OperationGenerator {
    const { shape, generators } = this.#newest()
    const generator = generators.get(name) ?? new OperationGenerator(name, shape, random)
    generators.set(name, generator)
    return generator
  }

  #newest(): KeySet {
    const last = this.#sets.at(-1)
    const nowMs = this.#clock.nowMs()
    if (last !== undefined && nowMs - last.sinceMs < this.#rotationMs) return last
    const { suffix = '' } = this.#shape
    const shape = { ...this.#shape, suffix: last === undefined ? suffix : `${suffix}-${this.#sets.length}` }
    const next = {
      shape,
      keys: keysOf(shape),
      sinceMs: nowMs,
      generators: new Map<string, OperationGenerator>(),
    }
    this.#sets.push(next)
    return next
  }
}
