// Redis clients of every node increment the same two counters, by scripts and by transactions. Every increment must be atomic,
// happen once, and follow all that were confirmed before it began.
import { Redis } from 'ioredis'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../lab/machine.ts'
import { PINNED_DATABASE, storedKey } from './program-calls.ts'
import { sendLargeCalls } from './redis-large-calls.ts'

const KEYS = ['{counters}left', '{counters}right'] as const
const SCRIPT = "return { redis.call('incr', KEYS[1]), redis.call('incr', KEYS[2]) }"
/** Leaves most of the CPU to the nodes. */
const PAUSE_MS = 60

export class RedisCounters {
  /** The names under which the cluster stores the counters. */
  readonly keys: readonly string[] = KEYS.map((key) => storedKey(PINNED_DATABASE, key).toString())
  readonly #clients = new Map<string, { readonly stop: AbortController; readonly ended: Promise<void> }>()
  readonly #completed = new Map<string, number>()
  readonly #confirmed = new Set<number>()
  readonly #hasLargeCalls: boolean
  #highest = 0
  #failure: Error | null = null

  /** With `hasLargeCalls`, each client also sends large calls between its increments. */
  constructor(hasLargeCalls: boolean) {
    this.#hasLargeCalls = hasLargeCalls
  }

  connect(node: Machine): void {
    const stop = new AbortController()
    const ended = this.#work(node, stop.signal).catch((cause: unknown) => {
      this.#failure ??= new Error(`the Redis client of ${node.name} failed: ${String(cause)}`, { cause })
    })
    this.#clients.set(node.name, { stop, ended })
  }

  /** Lets the client finish its command, so that no outcome is unknown when its node stops. */
  async disconnect({ name }: Machine): Promise<void> {
    const client = this.#clients.get(name)
    client?.stop.abort()
    await client?.ended
  }

  /** Returns the number of increments through this node. Throws if any client has failed. */
  completed({ name }: Machine): number {
    if (this.#failure !== null) throw this.#failure
    return this.#completed.get(name) ?? 0
  }

  /** Returns the number of increments, or throws if the counters differ from it. All clients must be disconnected. */
  verify(): number {
    if (this.#failure !== null) throw this.#failure
    const { size } = this.#confirmed
    if (size !== this.#highest) throw new Error(`${size} Redis increments made the counters ${this.#highest}`)
    return size
  }

  async #work(node: Machine, signal: AbortSignal): Promise<void> {
    const redis = new Redis(`redis://${node.address('redis').listen}`, {
      autoResendUnfulfilledCommands: false,
      commandTimeout: 60_000,
    })
    // The port may open after the node is served, so the client keeps dialling. A command that fails rejects by itself.
    redis.on('error', () => {})
    try {
      for (let round = 0; !signal.aborted; round += 1) {
        if (this.#hasLargeCalls) await sendLargeCalls(redis, node.name, round)
        let before = this.#highest
        for (const [left, right] of await incrementTwice(redis)) {
          if (typeof left !== 'number' || left !== right || left <= before || this.#confirmed.has(left))
            throw new Error(`an increment after ${before} returned ${String(left)} and ${String(right)}`)
          before = left
          this.#confirmed.add(left)
          this.#highest = Math.max(this.#highest, left)
          this.#completed.set(node.name, this.completed(node) + 1)
        }
        await sleep(PAUSE_MS)
      }
    } finally {
      redis.disconnect()
    }
  }
}

/** Both calls arrive together, so the port sends them in one bundle. */
async function incrementTwice(redis: Redis): Promise<unknown[][]> {
  const pipeline = redis.pipeline().eval(SCRIPT, KEYS.length, ...KEYS)
  const replies = (await pipeline.call('MULTI').incr(KEYS[0]).incr(KEYS[1]).call('EXEC').exec()) ?? []
  return [replies[0], replies.at(-1)].map((one) => [one?.[0] ?? one?.[1]].flat())
}
