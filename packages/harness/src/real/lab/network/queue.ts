// Schedules the arrival of data on a slow link. The order is preserved, as a stream requires.
import type { Impairment } from '../../../shared/lab/network.ts'

/** The maximum backlog of a bandwidth-limited link. Beyond it the queue is full, like a router buffer that starts dropping packets. */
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
  /** The time until which the link is busy sending earlier items. */
  #busyUntilMs = 0
  #lastAtMs = 0
  /** The longest delay of any item delivered so far. */
  longestMs = 0

  constructor(options: QueueOptions<Item>) {
    this.#options = options
  }

  /** How long a new item must wait before it is sent, in ms. */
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

  /** Delivers all queued items immediately. */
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
