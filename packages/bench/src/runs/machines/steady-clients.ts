// The clients of one emulated cluster, in a child process. Each has one operation in flight, and their load goes on between commands.
import type { QuorateDestination } from '../../load/cache-client.ts'
import { everyKeyOnce, type NextKey, randomKeys } from '../../load/keys.ts'
import { connectQuorate, type Target, type TargetLoad } from '../../load/target.ts'
import type { Load } from './results.ts'

const KEYS = 6_000
const VALUE_BYTES = 128
/** With this many random keys for each shard, a client reaches 95 % of the shards. */
const READS_PER_SHARD = 3

export type SteadyCommand =
  | { readonly do: 'connect'; readonly destination: QuorateDestination; readonly clients: number }
  | { readonly do: 'load'; readonly load: Load | null }
  | { readonly do: 'findLeaders'; readonly shards: number }
  | { readonly do: 'count' }

/** The operations since the process started. The time is emulated. */
export interface OperationCounts {
  readonly atMs: number
  readonly completed: number
  readonly failed: number
}

export class SteadyClients {
  #targets: readonly Target[] = []
  readonly #randomKey = randomKeys(KEYS, 1)
  /** Null tells the clients to stop. */
  #load: Load | null = null
  #running: Promise<void> = Promise.resolve()
  #completed = 0
  #failed = 0

  async execute(command: SteadyCommand): Promise<OperationCounts> {
    if (command.do === 'connect') await this.#connect(command.destination, command.clients)
    if (command.do === 'findLeaders') await this.#findLeaders(command.shards)
    if (command.do === 'load') await this.#changeLoad(command.load)
    return { atMs: performance.now(), completed: this.#completed, failed: this.#failed }
  }

  /** All clients take part in writing the keys, so that each opens its sessions. */
  async #connect(destination: QuorateDestination, clients: number): Promise<void> {
    this.#targets = await Promise.all(Array.from({ length: clients }, () => connectQuorate(destination)))
    await this.#runAll('write', Math.ceil(KEYS / clients), everyKeyOnce(KEYS))
  }

  /** A round is so short that one redirect for each client and shard would lower its rate. */
  async #findLeaders(shards: number): Promise<void> {
    const reads = READS_PER_SHARD * shards
    await this.#runAll('read', reads, everyKeyOnce(reads * this.#targets.length))
  }

  async #changeLoad(load: Load | null): Promise<void> {
    this.#load = null
    await this.#running
    this.#load = load
    const nextKey: NextKey = () => (this.#load === null ? null : this.#randomKey())
    this.#running = this.#runAll(load === 'mix' ? 'mix' : 'write', 1, nextKey)
  }

  async #runAll(kind: TargetLoad['kind'], outstanding: number, nextKey: NextKey): Promise<void> {
    const work: TargetLoad = {
      kind,
      outstanding,
      valueBytes: VALUE_BYTES,
      nextKey,
      completed: () => (this.#completed += 1),
      failed: () => (this.#failed += 1),
    }
    // Without the offsets, a short round of the mix would have only reads.
    await Promise.all(this.#targets.map((target, mixOffset) => target({ ...work, mixOffset })))
  }
}
