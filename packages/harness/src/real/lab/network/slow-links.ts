// The slow links of all active faults. If several faults affect a link, its data passes through each fault's queue in turn.
import type { Link } from '../../../shared/lab/network.ts'
import { type LinkShaping, DelayQueue } from './queue.ts'

const now = (): number => performance.now()

export interface Delays {
  /** Returns the longest delay of any item so far, in ms. */
  longestMs(): number
  end(): void
}

export interface SlowLinksOptions<Item> {
  /** If true, a full queue drops new items, like a router. Otherwise it keeps them, and `pass` returns false to signal backpressure. */
  readonly isLossy: boolean
  readonly arrive: (item: Item) => void
}

export class SlowLinks<Item> {
  readonly #options: SlowLinksOptions<Item>
  /** Each fault's queues, keyed by link. */
  readonly #faults: ReadonlyMap<string, DelayQueue<Item>>[] = []

  constructor(options: SlowLinksOptions<Item>) {
    this.#options = options
  }

  add(links: readonly Link[], shaping: LinkShaping): Delays {
    const queues = new Map<string, DelayQueue<Item>>()
    for (const link of links) {
      const key = keyOf(link)
      const arrive = (item: Item, bytes: number): void =>
        void this.#pass(key, item, bytes, this.#faults.indexOf(queues) + 1)
      queues.set(key, new DelayQueue({ shaping, random: Math.random, now, arrive }))
    }
    this.#faults.push(queues)
    return {
      longestMs: () => Math.max(...[...queues.values()].map(({ longestMs }) => longestMs)),
      end: () => {
        for (const queue of queues.values()) queue.flush()
        this.#faults.splice(this.#faults.indexOf(queues), 1)
      },
    }
  }

  /** Sends an item over the link. Returns false if the link's queue is full. */
  pass(link: Link, item: Item, bytes: number): boolean {
    return this.#pass(keyOf(link), item, bytes, 0)
  }

  #pass(key: string, item: Item, bytes: number, from: number): boolean {
    const queue = this.#faults
      .slice(from)
      .map((queues) => queues.get(key))
      .find((one) => one !== undefined)
    if (queue === undefined) {
      this.#options.arrive(item)
      return true
    }
    if (queue.isFull && this.#options.isLossy) return false
    queue.push(item, bytes)
    return !queue.isFull
  }
}

const keyOf = ({ from, to }: Link): string => `${from} ${to}`
