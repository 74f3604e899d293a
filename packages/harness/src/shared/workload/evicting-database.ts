// A pinned database under `volatile-lru`, or the cache under `noeviction`, that is written far beyond its quota.
//
// The clients write strings, lists and locks. In the simulator, a key must be missing exactly if its eviction was reported, and no page may
// leak. The database may evict no lock or key without a time to live. The cache may evict nothing, and must accept writes once it is emptied.
import { type PlanChange, QuorateError, slotOf } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import { cacheOf } from './cache-of.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  type Argv,
  type CalledProgram,
  callProgram,
  inBursts,
  paceOf,
  programsSimulated,
  storedKey,
  untilAnswered,
} from './program-calls.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

/** The only keys that a database may evict. The simulator reports the eviction of any other key as a violation. */
const CACHED = 'cached-'
const LOCK = 'lock-'
const LASTING = 'lasting-'
const HOUR_MS = 3_600_000
const ELEMENT = '.'.repeat(40)
const ELEMENTS = 8
/** The keys that cannot be evicted are written again and again under this many names each, so that they never fill the database. */
const LASTING_NAMES = 2
const READ_KEYS = 16

interface FullStore {
  readonly name: string
  readonly about: string
  readonly database: number
  readonly planChange: PlanChange
  readonly evicts: boolean
  /** The hash tags over which the cached keys are spread. The simulator moves their slots often. */
  readonly tags: readonly string[]
}

export const evictingDatabase: Workload = workloadOf({
  name: 'evicting-database',
  about:
    'volatile-lru in a full Redis database: a key disappears only by a reported eviction that the policy allows',
  database: 17,
  planChange: { redis: { policies: { 17: 'volatile-lru' }, lockPrefixes: [LOCK] } },
  evicts: true,
  tags: [''],
})

export const refusingCache: Workload = workloadOf({
  name: 'refusing-cache',
  about: 'noeviction in a full cache: no key disappears, and deletions make room',
  database: 0,
  planChange: { redis: { cachePolicy: 'noeviction' } },
  evicts: false,
  tags: ['{k1}', '{k2}', '{k3}', '{k4}'],
})

function workloadOf(store: FullStore): Workload {
  const { name, about, database, planChange, evicts, tags } = store
  return {
    name,
    about,
    needs: ['quorate'],
    simulated: {
      ...programsSimulated,
      programSlots: tags.map((tag) => slotOf(storedKey(database, tag))),
      extraShardBytes: 6_000,
      needsLimit: !evicts,
      planChange,
      keyPrefixes: [CACHED, LOCK, LASTING],
      toleratesEviction: (key) => evicts && isCachedKey(database, key),
    },
    start: async (context) => {
      const load = new FullStoreLoad(store, context)
      const step = inBursts((worker) => load.step(worker))
      const clients = await context.repeat(name, step, paceOf(context))
      return {
        stop: () => clients.stop(),
        judge: () => clients.once((worker) => load.judge(worker)),
        lacks: () => requireCoverage(load.confirmed.size > 0, name, 'no key was written'),
        tally: () =>
          evicts
            ? { 'database keys written': load.confirmed.size, 'database keys evicted': load.evicted().size }
            : { 'cache keys written': load.confirmed.size, 'cache keys refused': load.refused },
      }
    },
  }
}

const isCachedKey = (database: number, key: string): boolean =>
  key.startsWith(storedKey(database, CACHED).toString())

class FullStoreLoad {
  /** The names whose write was confirmed. A cached key is written only once. */
  readonly confirmed = new Set<string>()
  refused = 0
  readonly #store: FullStore
  readonly #context: WorkloadContext
  readonly #cached: string[] = []
  #hasPolicy: boolean

  constructor(store: FullStore, context: WorkloadContext) {
    this.#store = store
    this.#context = context
    // The simulator has already changed the plan.
    this.#hasPolicy = !context.keepsTime
  }

  async step(worker: Worker): Promise<void> {
    if (!this.#hasPolicy) return this.#setPolicy(worker)
    const { random } = worker
    const { database, tags } = this.#store
    const kind = random.pick(['string', 'string', 'list', 'list', 'lock', 'lasting'] as const)
    const name =
      kind === 'lock' || kind === 'lasting'
        ? `${kind === 'lock' ? LOCK : LASTING}${random.below(LASTING_NAMES)}`
        : `${CACHED}${tags[this.#cached.length % tags.length]}${this.#cached.length + 1}`
    if (name.startsWith(CACHED)) this.#cached.push(name)
    const commands: Argv[] = [
      kind === 'list'
        ? ['RPUSH', name, ...Array.from({ length: ELEMENTS }, () => ELEMENT)]
        : ['SET', name, ELEMENT],
      ...(kind === 'lasting' ? [] : [['PEXPIRE', name, HOUR_MS]]),
    ]
    const { operation } = await callProgram(worker, { f: 'set', key: name }, { database, commands })
    if (operation.type === 'ok') this.confirmed.add(name)
    if (operation.error === 'databaseFull') this.refused += 1
  }

  /** Returns the names whose eviction has been reported so far. */
  evicted(): Set<string> {
    const { database } = this.#store
    const { length } = storedKey(database, '')
    const keys = (this.#context.evictions ?? []).map(({ key }) => key)
    return new Set(keys.filter((key) => isCachedKey(database, key)).map((key) => key.slice(length)))
  }

  async judge(worker: Worker): Promise<Violation[]> {
    const { name: checker, database, evicts, tags } = this.#store
    const found: (string | null)[] = []
    const names = [...this.confirmed]
    for (let at = 0; at < names.length; at += READ_KEYS)
      found.push(
        ...(await Promise.all(names.slice(at, at + READ_KEYS).map((name) => this.#check(worker, name)))),
      )
    if (!evicts) found.push(...(this.#context.evictions ?? []).map(({ key }) => `${key} was evicted`))
    const send = (key: string, command: Argv): Promise<CalledProgram> =>
      callProgram(worker, { f: 'set', key }, { database, commands: [command] })
    const deleteAll = (key: string): Promise<unknown> =>
      send(key, ['DEL', key, ...this.#cached.filter((name) => name.startsWith(key))])
    const keys = tags.map((tag) => CACHED + tag)
    const clear = async (): Promise<void> => void (await Promise.all(keys.map(deleteAll)))
    const leaks = await checkLeaks(worker, clear)
    // Slot moves may have left one shard almost without a limit, so one accepted write is enough.
    const writes = await Promise.all(keys.map((key) => send(key, ['SET', key, ''])))
    if (writes.every(({ operation }) => operation.error === 'databaseFull'))
      found.push('the emptied store is still full')
    const violations = found
      .filter((message) => message !== null)
      .map((message) => ({ checker, message, operations: [] }))
    return [...violations, ...leaks]
  }

  /** Returns what is wrong with the key, or null. Only the simulator reports evictions, so elsewhere any cached key may be missing. */
  async #check(worker: Worker, name: string): Promise<string | null> {
    const wasEvicted = this.evicted().has(name)
    const read = { database: this.#store.database, commands: [['EXISTS', name]], isReadOnly: true }
    const exists = await untilAnswered(
      worker,
      async () => (await callProgram(worker, { f: 'get', key: name }, read)).reply,
    )
    if (exists === 1) return wasEvicted ? `${name} exists after its eviction` : null
    const mayBeMissing = this.#context.keepsTime
      ? this.#store.evicts && name.startsWith(CACHED)
      : this.evicted().has(name)
    return mayBeMissing ? null : `${name} is missing, but was not evicted`
  }

  async #setPolicy({ client }: Worker): Promise<void> {
    try {
      await cacheOf(client).admin.apply(this.#store.planChange)
      this.#hasPolicy = true
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
    }
  }
}
