// The steps of the `tags` workload: all ways to read, write and invalidate tagged entries, and to lose or restore their stored form.
import type { Keyspace, LoadContext, OperationEvent } from '@quorate/client'
import { slotOf, tagStatePrefix } from '@quorate/protocol'
import type { LoadedRows, TagChecker, TaggedRead } from '../check/tags.ts'
import { cacheOf } from './cache-of.ts'
import { INHERITING_PAGES, loadInheritingPage } from './inheriting-pages.ts'
import { keysOf, registerShape } from '../history/plan.ts'
import { storedBytes } from './stored-bytes.ts'
import type { Worker } from './worker.ts'

/** Two tags share a family, one has its own, and one has no separator. */
export const TAGS: readonly string[] = ['user:1', 'user:2', 'path/a', 'news']
export const PREFIX = 'tagged:'

/** The fault `slots` prefers the slots of these keys, and `slots-and-back` moves a shard's lower slots. So both move the tag state. */
const [movedKey] = keysOf(registerShape).toSorted(
  (one, other) => slotOf(Buffer.from(one)) - slotOf(Buffer.from(other)),
)
const tagScope = `{${movedKey}}${PREFIX}`
const STATE_KEYS = [
  'head',
  ...['user', 'path', ''].map((family) => `family/${family}`),
  ...TAGS.flatMap((tag) => [`tag/${tag}`, `hard/${tag}`]),
].map((name) => tagStatePrefix(tagScope) + name)

const PAGES = ['page-1', 'page-2']
/** Each tag has an entry of the same name, from which pages are built. */
const KEYS = [...TAGS, ...PAGES, ...INHERITING_PAGES]
const call = { timeout: 2_000 }
const fill = { ...call, lease: 1_000 }
const TTLS_MS = [1_000, 60_000, 600_000]
const LOAD_MS_MEAN = 30
const SAVED_MAX = 32

/** The state that all workers share. */
export interface TagRun {
  readonly checker: TagChecker
  /** The stored bytes of earlier entries, as a backup holds them. */
  readonly saved: (readonly [key: string, bytes: Uint8Array])[]
  /** The slot epochs in which an invalidation was acknowledged. Each move of the slot with the tag state starts a new epoch. */
  readonly epochs: Set<number>
  /** How many workers have started. Every second one turns `retryInvalidations` off. */
  workers: number
  /** The failed invalidations that a client has kept. */
  kept: number
  restores: number
  deletions: number
}

export class TagSteps {
  readonly #run: TagRun
  readonly #worker: Worker
  readonly #entries: Keyspace<LoadedRows>
  readonly #raw: Keyspace<Uint8Array>
  readonly #retries: boolean

  constructor(run: TagRun, worker: Worker) {
    this.#run = run
    this.#worker = worker
    run.workers += 1
    this.#retries = run.workers % 2 === 0
    this.#entries = cacheOf(worker.client).keyspace(PREFIX, {
      tagScope,
      ...(!this.#retries && { retryInvalidations: false }),
    })
    this.#raw = cacheOf(worker.client).keyspace(PREFIX, { codec: storedBytes })
  }

  async get(): Promise<void> {
    const { random } = this.#worker
    const key = random.pick(KEYS)
    const tags = random.chance(0.2) ? [random.pick(TAGS)] : undefined
    const allowStale = random.chance(0.2) || undefined
    const consistency = random.pick(['linearizable', 'lease', 'lease', 'stale'] as const)
    const description = `${consistency} get of ${key}`
    const checkFresh = this.#beginRead({ description, tags })
    const checkStale = this.#beginRead({ description, tags, allowStale })
    const entry = await this.#entries.getEntry(key, { ...call, tags, allowStale, consistency })
    const check = entry?.stale === true ? checkStale : checkFresh
    check(entry?.value)
  }

  async getMany(): Promise<void> {
    const check = this.#beginRead({ description: 'getMany' })
    for (const value of (await this.#entries.getMany(KEYS, call)).values()) check(value)
  }

  async scan(): Promise<void> {
    const check = this.#beginRead({ description: 'scan' })
    for await (const { value } of this.#entries.scan('', call)) check(value)
  }

  /** Loads a row, whose tag the call either names or leaves to the loader. */
  loadRow(): Promise<LoadedRows> {
    const { random } = this.#worker
    const key = random.pick(TAGS)
    return this.#getOrSet(key, random.chance(0.5) ? [key] : undefined, () => this.#run.checker.load([key]))
  }

  loadPage(): Promise<LoadedRows> {
    return this.#getOrSet(this.#worker.random.pick(PAGES), undefined, async () => {
      // A read inside a loader must be fresh, even with `staleWhileRevalidate`.
      const check = this.#beginRead({ description: 'getOrSet inside a loader', isRecheck: true })
      const row = await this.loadRow()
      check(row)
      return this.#run.checker.loadFrom(row)
    })
  }

  loadInheritingPage(): Promise<LoadedRows> {
    return loadInheritingPage({
      worker: this.#worker,
      checker: this.#run.checker,
      entries: this.#entries,
      rows: TAGS,
      options: fill,
      loadRow: () => this.loadRow(),
      beginRead: (read) => this.#beginRead(read),
    })
  }

  async setSince(): Promise<void> {
    const { random, clock } = this.#worker
    const key = random.pick(TAGS)
    const since = await this.#entries.moment(call)
    const value = this.#run.checker.load([key, random.pick(TAGS)])
    await clock.sleep(random.exponential(LOAD_MS_MEAN))
    const check = this.#beginRead({ description: `conditional set of ${key}` })
    const result = await this.#entries.set(key, value, {
      ...call,
      tags: value.tags,
      since,
      allowStale: random.chance(0.5),
      ...(random.chance(0.3) && { ifAbsent: true }),
    })
    if (!result.applied) check(result.value)
  }

  async invalidate(): Promise<void> {
    const { random } = this.#worker
    const tags = random.shuffle([...TAGS]).slice(0, random.chance(0.2) ? 2 : 1)
    const stale = random.chance(0.4)
    const observer = ({ position }: OperationEvent): void => {
      if (position !== null) this.#run.epochs.add(position.epoch)
    }
    const acknowledge = this.#run.checker.commit(tags, stale ? 'soft' : 'hard')
    await this.#settle(this.#entries.invalidate(tags, { ...call, stale, observer }), acknowledge)
  }

  async invalidateAll(): Promise<void> {
    const acknowledge = this.#run.checker.commit(TAGS, 'hard')
    await this.#settle(this.#entries.invalidateAll(call), acknowledge)
  }

  async deleteState(): Promise<void> {
    const { run, random } = this.#worker
    const { type, applied } = await run({ f: 'del', key: random.pick(STATE_KEYS) })
    if (type === 'ok' && applied) this.#run.deletions += 1
  }

  /** Imitates a backup and a restore: saves one entry's bytes, and writes a random saved entry back. */
  async restore(): Promise<void> {
    const [{ random }, { saved }] = [this.#worker, this.#run]
    const key = random.pick(KEYS)
    const bytes = await this.#raw.get(key, call)
    if (bytes === undefined) return
    if (saved.push([key, bytes]) > SAVED_MAX) saved.shift()
    await this.#raw.set(...random.pick(saved), call)
    this.#run.restores += 1
  }

  async #settle(invalidation: Promise<void>, acknowledge: (keeper?: object) => void): Promise<void> {
    try {
      await invalidation
      acknowledge()
    } catch (error) {
      if (this.#retries) {
        this.#run.kept += 1
        acknowledge(this.#worker.client)
      }
      throw error
    }
  }

  async #getOrSet(
    key: string,
    tags: readonly string[] | undefined,
    load: () => LoadedRows | Promise<LoadedRows>,
  ): Promise<LoadedRows> {
    const { random, clock } = this.#worker
    const allowStale = random.chance(0.5)
    const loader = async ({ tag }: LoadContext): Promise<LoadedRows> => {
      const rows = await load()
      await clock.sleep(random.exponential(LOAD_MS_MEAN))
      if (tags === undefined) tag(rows.tags)
      return rows
    }
    const options = {
      ...fill,
      tags,
      ttl: random.pick(TTLS_MS),
      staleWhileRevalidate: allowStale ? 500 : undefined,
    }
    const check = this.#beginRead({ description: `getOrSet of ${key}`, tags, allowStale })
    const value = await this.#entries.getOrSet(key, loader, options)
    check(value)
    return value
  }

  #beginRead(read: TaggedRead): (value: LoadedRows | undefined) => void {
    const { name, clock, client } = this.#worker
    const description = `${name}'s ${read.description} at ${clock.nowMs().toFixed(2)} ms`
    return this.#run.checker.beginRead({ ...read, description, reader: client })
  }
}
