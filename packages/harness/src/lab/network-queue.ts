// When what travels over a slow link arrives. It keeps its order, as a stream needs it.
import type { Impairment } from './network.ts'

/** More than this is not waiting before a narrow link: a router has no room for it, and drops it. */
const QUEUED_MS_MAX = 500

export type LinkShaping = Pick<Impairment, 'delayMs' | 'jitterMs' | 'bytesPerSecond'>

export interface QueueOptions<Item> {
  readonly shaping: LinkShaping
  readonly random: () => number
  readonly now: () => number
  readonly arrive: (item: Item, bytes: number) => void
}

interface Waiting<Item> {
  readonly item: Item
  readonly bytes: number
  readonly fromMs: number
  readonly atMs: number
}

export class DelayQueue<Item> {
  readonly #options: QueueOptions<Item>
  readonly #waiting: Waiting<Item>[] = []
  #timer: NodeJS.Timeout | null = null
  /** Until then the link sends what has come before. */
  #busyUntilMs = 0
  #lastAtMs = 0
  /** The longest time that anything which has arrived had needed. */
  longestMs = 0

  constructor(options: QueueOptions<Item>) {
    this.#options = options
  }

  /** How long what comes now has to wait before it is sent, ms. */
  get backlogMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#options.now())
  }

  get isFull(): boolean {
    return this.backlogMs > QUEUED_MS_MAX
  }

  push(item: Item, bytes: number): void {
    const { shaping, random, now } = this.#options
    const { delayMs = 0, jitterMs = 0, bytesPerSecond = Infinity } = shaping
    const nowMs = now()
    this.#busyUntilMs = nowMs + this.backlogMs + (bytes / bytesPerSecond) * 1_000
    this.#lastAtMs = Math.max(this.#lastAtMs, this.#busyUntilMs + delayMs + random() * jitterMs)
    this.#waiting.push({ item, bytes, fromMs: nowMs, atMs: this.#lastAtMs })
    this.#timer ??= this.#arm()
  }

  /** Lets everything arrive at once. */
  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    for (const { item, bytes } of this.#waiting.splice(0)) this.#options.arrive(item, bytes)
  }

  #arm(): NodeJS.Timeout | null {
    const [first] = this.#waiting
    return first === undefined
      ? null
      : setTimeout(() => this.#deliver(), Math.ceil(first.atMs - this.#options.now()))
  }

  #deliver(): void {
    const nowMs = this.#options.now()
    const later = this.#waiting.findIndex(({ atMs }) => atMs > nowMs)
    const due = this.#waiting.splice(0, later === -1 ? this.#waiting.length : later)
    for (const { item, bytes, fromMs } of due) {
      this.longestMs = Math.max(this.longestMs, nowMs - fromMs)
      this.#options.arrive(item, bytes)
    }
    this.#timer = this.#arm()
  }
}
