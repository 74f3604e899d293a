// A pinned database under `volatile-lru` that is written far beyond its quota.
//
// The clients write strings, lists and locks to database 17. In the simulator, a key must be missing exactly if its eviction was reported.
// No lock or key without a time to live may be evicted, and no page may leak.
import { QuorateError, slotOf } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  type Argv,
  callProgram,
  inBursts,
  paceOf,
  programsSimulated,
  storedKey,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

const DATABASE = 17
/** The only keys that may be evicted. The simulator reports the eviction of any other key as a violation. */
const CACHED = 'cached-'
const LOCK = 'lock-'
const LASTING = 'lasting-'
const HOUR_MS = 3_600_000
const ELEMENT = '.'.repeat(40)
const ELEMENTS = 8
/** The keys that cannot be evicted are written again and again under this many names each, so that they never fill the database. */
const LASTING_NAMES = 2
const READ_KEYS = 16

const planChange = { redis: { policies: { [DATABASE]: 'volatile-lru' }, lockPrefixes: [LOCK] } } as const

const isCachedKey = (key: string): boolean => key.startsWith(storedKey(DATABASE, CACHED).toString())

export const evictingDatabase: Workload = {
  name: 'evicting-database',
  about:
    'volatile-lru in a full Redis database: a key disappears only by a reported eviction that the policy allows',
  needs: ['quorate'],
  simulated: {
    ...programsSimulated,
    programSlots: [slotOf(storedKey(DATABASE, ''))],
    extraShardBytes: 6_000,
    planChange,
    keyPrefixes: [CACHED, LOCK, LASTING],
    toleratesEviction: isCachedKey,
  },
  start: async (context) => {
    const database = new EvictingDatabase(context)
    const step = inBursts((worker) => database.step(worker))
    const clients = await context.repeat('evicting-database', step, paceOf(context))
    return {
      stop: () => clients.stop(),
      judge: () => clients.once((worker) => database.judge(worker)),
      lacks: () => requireCoverage(database.confirmed.size > 0, 'evicting-database', 'no key was written'),
      tally: () => ({
        'database keys written': database.confirmed.size,
        'database keys evicted': database.evicted().size,
      }),
    }
  },
}

class EvictingDatabase {
  /** The names whose write was confirmed. A cached key is written only once. */
  readonly confirmed = new Set<string>()
  readonly #context: WorkloadContext
  #cachedKeys = 0
  #hasPolicy: boolean

  constructor(context: WorkloadContext) {
    this.#context = context
    // The simulator has already changed the plan.
    this.#hasPolicy = !context.keepsTime
  }

  async step(worker: Worker): Promise<void> {
    if (!this.#hasPolicy) return this.#setPolicy(worker)
    const { random } = worker
    const kind = random.pick(['string', 'string', 'list', 'list', 'lock', 'lasting'] as const)
    const name =
      kind === 'lock' || kind === 'lasting'
        ? `${kind === 'lock' ? LOCK : LASTING}${random.below(LASTING_NAMES)}`
        : `${CACHED}${(this.#cachedKeys += 1)}`
    const commands: Argv[] = [
      kind === 'list'
        ? ['RPUSH', name, ...Array.from({ length: ELEMENTS }, () => ELEMENT)]
        : ['SET', name, ELEMENT],
      ...(kind === 'lasting' ? [] : [['PEXPIRE', name, HOUR_MS]]),
    ]
    const { operation } = await callProgram(worker, { f: 'set', key: name }, { database: DATABASE, commands })
    if (operation.type === 'ok') this.confirmed.add(name)
  }

  /** Returns the names whose eviction has been reported so far. */
  evicted(): Set<string> {
    const { length } = storedKey(DATABASE, '')
    const keys = (this.#context.evictions ?? []).map(({ key }) => key)
    return new Set(keys.filter((key) => isCachedKey(key)).map((key) => key.slice(length)))
  }

  async judge(worker: Worker): Promise<Violation[]> {
    const violations: Violation[] = []
    const names = [...this.confirmed]
    for (let at = 0; at < names.length; at += READ_KEYS) {
      const found = await Promise.all(
        names.slice(at, at + READ_KEYS).map((name) => this.#check(worker, name)),
      )
      for (const message of found)
        if (message !== null) violations.push({ checker: 'evicting-database', message, operations: [] })
    }
    const cached = Array.from({ length: this.#cachedKeys }, (_, at) => `${CACHED}${at + 1}`)
    const clear = (): Promise<unknown> =>
      callProgram(
        worker,
        { f: 'del', key: CACHED },
        { database: DATABASE, commands: [['DEL', CACHED, ...cached]] },
      )
    return [...violations, ...(await checkLeaks(worker, async () => void (await clear())))]
  }

  /** Returns what is wrong with the key, or null. Only the simulator reports evictions, so elsewhere any cached key may be missing. */
  async #check(worker: Worker, name: string): Promise<string | null> {
    const wasEvicted = this.evicted().has(name)
    const read = { database: DATABASE, commands: [['EXISTS', name]], isReadOnly: true }
    const exists = await untilAnswered(
      worker,
      async () => (await callProgram(worker, { f: 'get', key: name }, read)).reply,
    )
    if (exists === 1) return wasEvicted ? `${name} exists after its eviction` : null
    const mayBeMissing = this.#context.keepsTime ? name.startsWith(CACHED) : this.evicted().has(name)
    return mayBeMissing ? null : `${name} is missing, but was not evicted`
  }

  async #setPolicy({ client }: Worker): Promise<void> {
    try {
      await cacheOf(client).admin.apply(planChange)
      this.#hasPolicy = true
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
    }
  }
}
