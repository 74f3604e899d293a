// The work of one connection that runs in slices. The keys that a slice invalidates leave in one message.
import { TURN_BUDGET_US } from '@quorate/runtime'
import { BYTES_PER_US, KEY_COST_BYTES, type SlicedWork, type SliceQueue } from './slice-queue.ts'

/** Each step handles one key, and yields its length. */
export type KeySteps = Iterator<number>

export interface BacklogDeps {
  readonly slices: SliceQueue
  readonly send: (names: readonly string[]) => void
}

export class Backlog implements SlicedWork {
  readonly #deps: BacklogDeps
  /** The oldest comes first. */
  readonly #work: KeySteps[] = []
  /** The names that the running slice has collected. Null outside a slice. */
  #names: string[] | null = null

  constructor(deps: BacklogDeps) {
    this.#deps = deps
  }

  get hasWork(): boolean {
    return this.#work.length > 0
  }

  add(work: KeySteps): void {
    this.#work.push(work)
    this.#deps.slices.add(this)
  }

  runSlice(bytesMax: number): number {
    let bytes = 0
    this.#names = []
    for (let [work] = this.#work; work !== undefined && bytes < bytesMax; [work] = this.#work) {
      const step = work.next()
      if (step.done === true) this.#work.shift()
      else bytes += KEY_COST_BYTES + step.value
    }
    this.sendCollected()
    this.#names = null
    return bytes
  }

  /** Does all remaining work in this turn. */
  finish(): void {
    while (this.hasWork) this.runSlice(TURN_BUDGET_US * BYTES_PER_US)
  }

  clear(): void {
    this.#work.length = 0
  }

  /** Sends the name at the end of the running slice, or at once outside a slice. */
  send(name: string): void {
    if (this.#names === null) this.#deps.send([name])
    else this.#names.push(name)
  }

  sendCollected(): void {
    const names = this.#names?.splice(0) ?? []
    if (names.length > 0) this.#deps.send(names)
  }
}
