// The slow links of all faults that last. What travels over a link goes through the queue of each fault that it has, one after another.
import type { Link } from './network.ts'
import { type LinkShaping, DelayQueue } from './network-queue.ts'

const now = (): number => performance.now()

export interface Delays {
  /** Returns the longest time that anything has needed so far, ms. */
  longestMs(): number
  end(): void
}

export interface SlowLinksOptions<Item> {
  /** A full queue drops what comes, like a router; otherwise `pass` tells the sender to pause. */
  readonly isLossy: boolean
  readonly arrive: (item: Item) => void
}

export class SlowLinks<Item> {
  readonly #options: SlowLinksOptions<Item>
  /** For each fault its queues, by link. */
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

  /** Returns false if a queue on the way is full. */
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
