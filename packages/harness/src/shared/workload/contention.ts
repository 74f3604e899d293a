// Programs that contend for a few keys with everything else that a shard's log can hold: native writes, sweeps, evictions, locks and
// closing sessions. The nodes stand far apart, so most programs arrive while such entries are unapplied.
//
// The simulator judges what the programs have read (check/program-reads.ts). The workload itself checks the versions that programs report,
// that collections are read whole, and that no page leaks.
import { QuorateError, type RawClient } from '@quorate/protocol'
import type { Violation } from '../check/violation.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { cacheOf } from './cache-of.ts'
import { DISPOSABLE_PREFIXES, DisposableCollections, isDisposableKey } from './disposable-collections.ts'
import { checkLeaks } from './hidden-rows.ts'
import {
  type Argv,
  callProgram,
  evalOf,
  HOT_TAGS,
  inBursts,
  type ProgramCall,
  programOf,
  programsSimulated,
  runNatively,
} from './program-calls.ts'
import { nativeKeyOf } from './tenant.ts'
import type { Worker } from './worker.ts'
import { requireCoverage, type Workload, type WorkloadContext } from './workload.ts'

const PREFIXES = HOT_TAGS.map((tag) => `{${tag}}contended-`)
const NAMES = ['text', 'counter', 'hash', 'zset', 'lock'] as const
type Keys = Readonly<Record<(typeof NAMES)[number], string>>
const KEYS_BY_SLOT = PREFIXES.map(
  (prefix) => Object.fromEntries(NAMES.map((name) => [name, prefix + name])) as Keys,
)

const THINK_MS = 100
/** About a round trip, so that some calls time out before their commit, and others after it. */
const SHORT_TIMEOUT_MS = [50, 160] as const
const TTL_MS_MAX = 120
/** A value over 64 bytes is logged as a splice. */
const TEXT_BYTES = 100
/** This many members take several of the simulator's pages. */
const MEMBERS = 24
/** Together these keys exceed the size limit of a shard. */
const FILLERS = 24
const FILLER_BYTES = 250
/** A large program waits for the whole log, so the run's share of large programs is cut to this part. */
const LARGE_SHARE = 0.4
/** A loop of this length yields at least once. */
const LONG_LOOP = 400_000
/** Each seed gives each kind of disturbance one of these weights, against `PROGRAMS_WEIGHT`. */
const WEIGHTS = [0, 1, 1, 4]
const PROGRAMS_WEIGHT = 16

/** Reads all keys, and later writes a value that depends on them. */
const SUMMARIZE = `local size = redis.call('EXISTS', unpack(KEYS)) + redis.call('STRLEN', KEYS[1])
  for _ = 1, tonumber(ARGV[1]) do end
  size = size + #redis.call('HGETALL', KEYS[3]) + #redis.call('ZRANGE', KEYS[4], 0, -1)
  redis.call('SETRANGE', KEYS[1], ${TEXT_BYTES}, size)
  return redis.call('INCR', KEYS[2])`

export const contention: Workload = {
  name: 'contention',
  about: 'programs beside native writes, expiry, eviction, locks and closing sessions on a few keys',
  needs: ['quorate'],
  hasShortTimeouts: true,
  simulated: {
    ...programsSimulated,
    needsDistance: true,
    extraShardBytes: 5_000,
    extraPinnedBytes: 20_000,
    toleratesEviction: (key) => isDisposableKey(key) || PREFIXES.some((prefix) => key.includes(prefix)),
    keyPrefixes: [...PREFIXES, ...DISPOSABLE_PREFIXES],
  },
  start: async (context) => {
    const steps = new ContentionSteps(context)
    const step = inBursts((worker) => steps.step(worker))
    // A client whose timeout is below the round trip opens no session, and a large program would wait a minute for one.
    const impatientStep = (worker: Worker): Promise<unknown> => step({ ...worker, largeProgramShare: 0 })
    const pace = { workers: 2, thinkMs: THINK_MS / context.slowdown }
    const timeoutMs = context.random.wholeBetween(...SHORT_TIMEOUT_MS)
    const [patient, impatient] = await Promise.all([
      context.repeat('contention', step, pace),
      context.repeat('impatient', impatientStep, { ...pace, count: 1, timeoutMs }),
    ])
    return {
      stop: async () => void (await Promise.all([patient.stop(), impatient.stop()])),
      judge: () => patient.once((worker) => steps.judge(worker)),
      lacks: () =>
        requireCoverage(
          steps.tally['contended programs answered'] > 0,
          'contention',
          'no program was answered',
        ),
      tally: () => steps.tally,
    }
  },
}

class ContentionSteps {
  readonly tally = {
    'contended programs answered': 0,
    'contended programs in doubt': 0,
    'contended WATCH held': 0,
    'version ranges checked': 0,
    'contended locks taken': 0,
    'sessions closed amid programs': 0,
  }
  readonly #context: WorkloadContext
  readonly #violations: Violation[] = []
  readonly #collections = new DisposableCollections()
  /** Each step occurs as often as its weight says. Without some kinds of disturbance, a seed reaches longer runs of the others. */
  readonly #steps: readonly ((worker: Worker, keys: Keys) => Promise<unknown>)[]

  constructor(context: WorkloadContext) {
    this.#context = context
    const disturbances: ((worker: Worker, keys: Keys) => Promise<unknown>)[] = [
      writeNatively,
      transact,
      (worker, keys) => this.#expire(worker, keys),
      (worker, keys) => this.#watch(worker, keys),
      (worker, keys) => this.#reportVersions(worker, keys),
      (worker, keys) => this.#lock(worker, keys),
      (worker, keys) =>
        worker.random.chance(0.25) ? this.#closeSession(worker, keys) : this.#change(worker, keys),
      (worker) => this.#collections.step(worker),
    ]
    this.#steps = [
      ...weighted(PROGRAMS_WEIGHT, (worker: Worker, keys: Keys) => this.#change(worker, keys)),
      ...weighted(context.evictions === undefined ? 0 : 4, fill),
      ...disturbances.flatMap((step) => weighted(context.random.pick(WEIGHTS), step)),
    ]
  }

  step(worker: Worker): Promise<unknown> {
    return worker.random.pick(this.#steps)(worker, worker.random.pick(KEYS_BY_SLOT))
  }

  async judge(worker: Worker): Promise<Violation[]> {
    const keys = KEYS_BY_SLOT.flatMap((one) => Object.values(one))
    const leaks = await checkLeaks(worker, async () => {
      await Promise.all([
        this.#collections.clear(worker),
        ...keys.map((key) => runNatively(worker, { f: 'del', key })),
      ])
    })
    return [...this.#violations, ...this.#collections.violations, ...leaks]
  }

  /** Returns whether the program ran. Any key may hold any type, so its commands may fail. */
  async #call(worker: Worker, key: string, call: ProgramCall): Promise<boolean> {
    const caller = { ...worker, largeProgramShare: worker.largeProgramShare * LARGE_SHARE }
    const { operation } = await callProgram(caller, { f: 'set', key }, { ...call, mayFail: true })
    if (operation.type === 'ok') this.tally['contended programs answered'] += 1
    if (operation.type === 'info') this.tally['contended programs in doubt'] += 1
    return operation.type === 'ok'
  }

  #change(worker: Worker, keys: Keys): Promise<boolean> {
    const { random } = worker
    const commands = Array.from({ length: random.chance(0.2) ? 3 : 1 }, () => drawCommand(random, keys))
    return this.#call(worker, keys.text, { commands })
  }

  #expire(worker: Worker, keys: Keys): Promise<unknown> {
    const { random } = worker
    const [key, ttl] = [anyOf(random, keys), random.wholeBetween(1, TTL_MS_MAX)]
    if (random.chance(0.3)) return runNatively(worker, { f: 'touch', key, ttl })
    return this.#call(worker, key, { commands: [['PEXPIRE', key, ttl]] })
  }

  async #watch(worker: Worker, { counter, text }: Keys): Promise<void> {
    const { seen } = await runNatively(worker, { f: 'get', key: counter })
    if (seen?.version == null) return
    const commands = [
      ['INCR', counter],
      ['APPEND', text, 'w'],
    ]
    if (await this.#call(worker, counter, { commands, watchedVersion: seen.version }))
      this.tally['contended WATCH held'] += 1
  }

  /** A wider range would make `NOLOOP` swallow the invalidations of other clients' changes (docs/correctness.md, rule 45). */
  async #reportVersions({ client, tenant }: Worker, { counter }: Keys): Promise<void> {
    const program = programOf(tenant, counter, { commands: [['INCR', counter]] })
    const raw = cacheOf(client) as unknown as RawClient
    const result = await unlessRefused(raw.runProgram({ ...program, reportsVersions: true }))
    if (result?.versions === undefined) return
    const { after, upTo } = result.versions
    this.tally['version ranges checked'] += 1
    if (upTo === after + 1 || upTo === after) return
    const message = `one INCR of ${counter} reported the versions above ${after} up to ${upTo}`
    this.#violations.push({ checker: 'contention', message, operations: [] })
  }

  async #lock(worker: Worker, keys: Keys): Promise<void> {
    const lock = await unlessRefused(
      cacheOf(worker.client).lock(nativeKeyOf(worker.tenant, keys.lock), { timeout: 0 }),
    )
    if (lock === null) return
    this.tally['contended locks taken'] += 1
    await Promise.all([lock.release(), this.#call(worker, keys.lock, { commands: [['PTTL', keys.lock]] })])
  }

  /** Closes a client of its own while that client's programs are on their way. */
  async #closeSession(worker: Worker, keys: Keys): Promise<void> {
    // No node may be reachable during a fault.
    const client = await this.#context.connect().catch(() => null)
    if (client === null) return
    const change = (): Promise<boolean> => this.#change({ ...worker, client }, keys)
    const hasSession = await change()
    const calls: Promise<boolean>[] = []
    for (let count = 0; count < 3; count += 1) {
      calls.push(change())
      await this.#context.clock.sleep(worker.random.between(0, 10))
    }
    await Promise.all([client.close(), ...calls])
    if (hasSession) this.tally['sessions closed amid programs'] += 1
  }
}

function drawCommand(random: SeededRandom, keys: Keys): Argv {
  const { text, counter, hash, zset } = keys
  const member = (): string => `member-${random.below(MEMBERS)}`.padEnd(20, '.')
  const pairs = (pair: () => Argv): Argv => Array.from({ length: random.wholeBetween(1, 4) }, pair).flat()
  return random.pick<() => Argv>([
    () => ['SET', text, textOf(random)],
    () => ['SETRANGE', text, random.below(TEXT_BYTES), random.below(1_000)],
    () => ['SET', text, textOf(random), 'PX', random.wholeBetween(1, TTL_MS_MAX)],
    () => ['APPEND', text, 'a'],
    () => ['INCR', counter],
    () => ['HSET', hash, ...pairs(() => [member(), random.below(1_000)])],
    () => ['HINCRBY', hash, member(), 1],
    () => ['ZADD', zset, ...pairs(() => [random.below(1_000), member()])],
    () =>
      random.pick<Argv>([
        ['HDEL', hash, member()],
        ['ZPOPMIN', zset],
        ['PERSIST', anyOf(random, keys)],
      ]),
    () => (random.chance(0.3) ? ['DEL', anyOf(random, keys)] : ['EXISTS', anyOf(random, keys)]),
    () => evalOf(SUMMARIZE, Object.values(keys), [random.chance(0.1) ? LONG_LOOP : 0]),
  ])()
}

function writeNatively(worker: Worker, keys: Keys): Promise<unknown> {
  const { random } = worker
  if (random.chance(0.3)) return runNatively(worker, { f: 'incr', key: keys.counter, argument: 1 })
  if (random.chance(0.5))
    return runNatively(worker, { f: random.pick(['del', 'persist'] as const), key: anyOf(random, keys) })
  return setBytes(worker, keys.text, textOf(random))
}

/** The first key of a transaction is not one that programs use. */
function transact({ client, random, tenant }: Worker, keys: Keys): Promise<unknown> {
  const native = (key: string): string => nativeKeyOf(tenant, key)
  return unlessRefused(
    cacheOf(client).transact([
      { op: 'set', key: native(`${keys.text}-first`), value: 1 },
      random.chance(0.5)
        ? { op: 'set', key: native(keys.text), value: bytesOf(textOf(random)) }
        : { op: 'del', key: native(anyOf(random, keys)) },
    ]),
  )
}

const fill = (worker: Worker, { text }: Keys): Promise<unknown> =>
  setBytes(worker, `${text}-filler-${worker.random.below(FILLERS)}`, '.'.repeat(FILLER_BYTES))

const setBytes = ({ client, tenant }: Worker, key: string, text: string): Promise<unknown> =>
  unlessRefused(cacheOf(client).set(nativeKeyOf(tenant, key), bytesOf(text)))

/** Two such texts differ in a few bytes, so even a blind SET is logged as a splice. */
const textOf = (random: SeededRandom): string =>
  `${'.'.repeat(random.below(TEXT_BYTES))}${random.below(1_000)}`.padEnd(TEXT_BYTES + random.below(20), '.')

const weighted = <Item>(weight: number, item: Item): Item[] => Array.from({ length: weight }, () => item)

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

const anyOf = (random: SeededRandom, keys: Keys): string => keys[random.pick(NAMES)]

const unlessRefused = <Result>(call: Promise<Result>): Promise<Result | null> =>
  call.catch((error: unknown) => {
    if (error instanceof QuorateError) return null
    throw error
  })
