// The keys and writers of the `watch` workload. check/watch/ledger.ts relies on the values and TTLs chosen in this file.
import { QuorateError } from '@quorate/protocol'
import { cacheOf } from './cache-of.ts'
import type { Operation } from '../history/history.ts'
import { keysOf, registerShape } from '../history/plan.ts'
import type { Worker } from './worker.ts'
import { type Outcome, unanswered } from '../store/client.ts'

const SLOTS = 8
const SET_TTL_MS = [50, 1_000] as const
/** Longer than the time to live of any `set`, so that each `touch` is a renewal. */
const TOUCH_TTL_MS = 1_500

export const WATCH_PREFIX = 'watch:'

/**
 * Each family of keys hashes to the same slot as a key of the `combined` workload, because the simulated operators prefer to move those
 * slots.
 */
export const families: readonly string[] = keysOf(registerShape)
  .slice(0, SLOTS)
  .map((tag, index) => `${WATCH_PREFIX}${index % 2}:{${tag}}`)

const REGISTERS = ['a', 'b', 'c']

export const watchedKeys: readonly string[] = families.flatMap((family) =>
  [...REGISTERS, 'counter', 'brief'].map((name) => family + name),
)

export class WatchWriter {
  /** One `set` record per key of each transaction. Each is recorded as unknown before the call, because the client may crash. */
  readonly transacted: Operation[] = []
  #written = 0

  readonly step = (worker: Worker): Promise<unknown> => {
    const { run, random } = worker
    const family = random.pick(families)
    const [register, brief] = [family + random.pick(REGISTERS), `${family}brief`]
    this.#written += 1
    const argument = `${worker.name}.${this.#written}`
    const choices = [
      () => run({ f: 'set', key: register, argument }),
      () => run({ f: 'set', key: register, argument }),
      () => run({ f: 'del', key: random.chance(0.8) ? register : brief }),
      () => run({ f: 'incr', key: `${family}counter`, argument: 1 }),
      () => this.#transact(worker, family, argument),
      async () => {
        await run({ f: 'set', key: brief, argument, ttl: random.wholeBetween(...SET_TTL_MS) })
        if (random.chance(0.5)) await run({ f: 'touch', key: brief, ttl: TOUCH_TTL_MS })
      },
    ]
    return random.pick(choices)()
  }

  async #transact({ name, client, clock, random }: Worker, family: string, value: string): Promise<void> {
    // Sort the keys, because a transaction assigns versions in key order.
    const keys = random
      .shuffle(REGISTERS)
      .slice(0, random.wholeBetween(2, REGISTERS.length))
      .toSorted()
      .map((register) => family + register)
    const call = {
      process: name,
      f: 'set',
      argument: value,
      expectedVersion: null,
      callMs: clock.nowMs(),
    } as const
    const first = this.transacted.length
    const enter = (outcomeAt: (index: number) => Outcome): void => {
      for (const [index, key] of keys.entries()) {
        const outcome = outcomeAt(index)
        const returnMs = outcome.type === 'info' ? null : clock.nowMs()
        this.transacted[first + index] = { ...call, key, ...outcome, returnMs }
      }
    }
    enter(() => unanswered('info', 'CLIENT_CRASHED'))
    try {
      const { version } = await cacheOf(client).transact(keys.map((key) => ({ op: 'set', key, value })))
      const answer = { type: 'ok', applied: true, position: null, shard: null, error: null } as const
      enter((index) => ({ ...answer, seen: { value, version: version - (keys.length - 1 - index) } }))
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      enter(() => unanswered(error.outcome === 'not-done' ? 'fail' : 'info', error.code))
    }
  }
}
