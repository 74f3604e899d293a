// The clients of one emulated cluster, in a child process. Each has one operation in flight, and their load goes on between commands.
import { everyKeyOnce, type NextKey, randomKeys } from '../../load/keys.ts'
import { connectQuorate, type QuorateDestination, type Target } from '../../load/target.ts'
import type { Load } from './results.ts'

const KEYS = 10_000
const VALUE_BYTES = 128
const FILL_OUTSTANDING = 256

export type SteadyCommand =
  | { readonly do: 'connect'; readonly destination: QuorateDestination; readonly clients: number }
  | { readonly do: 'load'; readonly load: Load | null }
  | { readonly do: 'count' }

/** The operations since the process started. */
export interface OperationCounts {
  /** In emulated time. */
  readonly atMs: number
  readonly completed: number
  readonly failed: number
}

export class SteadyClients {
  readonly #targets: Target[] = []
  readonly #randomKey = randomKeys(KEYS, 1)
  /** Null tells the clients to stop. */
  #load: Load | null = null
  #running: Promise<void>[] = []
  #completed = 0
  #failed = 0

  async execute(command: SteadyCommand): Promise<OperationCounts> {
    if (command.do === 'connect') await this.#connect(command.destination, command.clients)
    if (command.do === 'load') await this.#changeLoad(command.load)
    return { atMs: performance.now(), completed: this.#completed, failed: this.#failed }
  }

  async #connect(destination: QuorateDestination, clients: number): Promise<void> {
    const first = await connectQuorate(destination)
    await this.#run(first, 'writes', FILL_OUTSTANDING, everyKeyOnce(KEYS))
    this.#targets.push(first)
    while (this.#targets.length < clients) this.#targets.push(await connectQuorate(destination))
  }

  async #changeLoad(load: Load | null): Promise<void> {
    this.#load = null
    await Promise.all(this.#running)
    this.#load = load
    const nextKey: NextKey = () => (this.#load === null ? null : this.#randomKey())
    this.#running = load === null ? [] : this.#targets.map((target) => this.#run(target, load, 1, nextKey))
  }

  #run(target: Target, load: Load, outstanding: number, nextKey: NextKey): Promise<void> {
    return target({
      kind: load === 'mix' ? 'mix' : 'write',
      outstanding,
      valueBytes: VALUE_BYTES,
      nextKey,
      completed: () => (this.#completed += 1),
      failed: () => (this.#failed += 1),
    })
  }
}
