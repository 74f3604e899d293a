// Records the reads and writes of one key, and checks them for linearizability.
import { checkHistory, History, modelNamed, parseRecord, type Verdict } from '@quorate/linearizability'
import type { KeyClient } from './contender.ts'

const READ_TIMEOUT_MS = 1000

/** A completed operation. Times are in µs since the recorder was created. */
export interface Step {
  readonly f: 'get' | 'set'
  readonly value: string | null
  readonly call: number
  readonly return: number
}

/** Resolves with the result, or with undefined if the operation fails or takes longer than `ms`. */
export function within<T>(ms: number, operation: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(undefined), ms)
    void operation
      .catch(() => undefined)
      .then((result) => {
        clearTimeout(timer)
        resolve(result)
      })
  })
}

export class Recorder {
  readonly steps: Step[] = []
  readonly #key: string
  readonly #startMs = performance.now()

  constructor(key: string) {
    this.#key = key
  }

  /** Resolves with the value, or with undefined if the read fails or times out. A failed read proves nothing, so it is not recorded. */
  async read(client: KeyClient): Promise<string | null | undefined> {
    const call = this.#now()
    const value = await within(READ_TIMEOUT_MS, client.get(this.#key))
    if (value !== undefined) this.steps.push({ f: 'get', value, call, return: this.#now() })
    return value
  }

  /**
   * Rejects if the write is not acknowledged in time. A read can only be stale relative to an acknowledged write, so the run would prove
   * nothing.
   */
  async write(client: KeyClient, value: string, timeoutMs: number): Promise<void> {
    const call = this.#now()
    const written = client.set(this.#key, value)
    await within(timeoutMs, written)
    // The race yields `this` if the write is still pending, and rethrows the error if the write has failed.
    if ((await Promise.race([written, Promise.resolve(this)])) === this)
      throw new Error(`the write of "${value}" got no answer`)
    this.steps.push({ f: 'set', value, call, return: this.#now() })
  }

  #now(): number {
    return Math.round(1000 * (performance.now() - this.#startMs))
  }
}

/** Returns the checker's verdict and, for an illegal history, the smallest counterexample that the checker found. */
export function checkSteps(steps: readonly Step[]): {
  readonly verdict: Verdict
  readonly shortest: readonly Step[]
} {
  const model = modelNamed('register')
  if (model === undefined) throw new Error('the checker has no "register" model')
  const history = new History(model)
  for (const [at, { value, ...step }] of steps.entries()) {
    // Reads may overlap, so each operation is recorded as a separate process.
    const line = {
      ...step,
      process: at,
      type: 'ok',
      key: 'k',
      [step.f === 'set' ? 'value' : 'result']: value,
    }
    history.append(parseRecord(JSON.stringify(line), at + 1), at + 1)
  }
  const { verdict, keys } = checkHistory(history)
  const parts = keys.flatMap((key) => (key.verdict === 'illegal' ? key.evidence.parts : []))
  return { verdict, shortest: parts.flatMap(({ row }) => steps[history.row(row).line - 1] ?? []) }
}

const seconds = (us: number): string => (us / 1e6).toFixed(4).padStart(8)

export const describeStep = ({ f, value, call, return: end }: Step): string =>
  `${seconds(call)} to ${seconds(end)} s  ${f === 'set' ? 'writer sets' : 'reader gets'} ${JSON.stringify(value)}`
