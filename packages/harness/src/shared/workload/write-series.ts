// The calls of the workload `write-order`: one client's writes, none of which waits for the one before.
import type { Cache, OperationEvent } from '@quorate/client'
import { limits, programLimits, QuorateError } from '@quorate/protocol'
import { idIn, type OrderedWrite, textOfWrite, ttlOfWrite } from '../check/write-order.ts'
import { cacheOf } from './cache-of.ts'
import type { Worker } from './worker.ts'

export const ORDERED_PREFIX = 'ordered:'
/** A value of this length is sent as a large program. */
export const LARGE_LENGTH: number = limits.valueBytes + 1_024
/** A value of this length is an ordinary command, which takes a while to send and fills the quota of pinned entries. */
const LONG_LENGTH = 300_000
/** A push of this length does not fit into an ordinary program, and is sent again as a large one. */
const LARGE_PUSH_LENGTH = programLimits.bodyBytes + 1_024

const SHORT_TIMEOUT_PROBABILITY = 0.1
const ABORT_PROBABILITY = 0.2
/** From less than a round trip to more than an election. */
const GIVE_UP_MS = [1, 1_500] as const

/** What the clients have in common during a run. */
export interface SeriesRun {
  /** The writes of each key, in the order of their calls. */
  readonly writes: Map<string, OrderedWrite[]>
  readonly writers: Map<Worker, SeriesWriter>
  lastId: number
}

interface CallOptions {
  readonly observer: (event: OperationEvent) => void
  readonly timeout?: number
  readonly signal?: AbortSignal
}

interface Call {
  readonly cache: Cache
  readonly id: number
  readonly key: string
  /** Another key of the same slot. */
  readonly neighbour: string
  /** A key of another slot. */
  readonly distant: string
  readonly counter: string
  readonly list: string
  readonly tag: string
  /** The version of the key's latest acknowledged write, which is often outdated. */
  readonly version: number
  readonly options: CallOptions
}

interface Form {
  readonly weight: number
  readonly effects: Partial<
    Record<'key' | 'neighbour' | 'distant' | 'counter' | 'list', OrderedWrite['effect']>
  >
  /** `tagged` writes a value with the client's tag, and `refusable` may find a quota or a size limit reached even in a healthy cluster. */
  readonly trait?: 'tagged' | 'invalidates' | 'refusable'
  readonly send: (call: Call) => Promise<unknown>
}

const padded = (id: number, length: number): string => textOfWrite(id).padEnd(length, '.')

const setWith = (weight: number, own: (call: Call) => object, length = 0): Form => ({
  weight,
  effects: { key: 'set' },
  send: (call) => call.cache.set(call.key, padded(call.id, length), { ...call.options, ...own(call) }),
})

const withTtl = ({ id }: Call): object => ({ ttl: ttlOfWrite(id) })
const withTag = (call: Call): object => ({ ...withTtl(call), tags: [call.tag] })
const withPin = (call: Call): object => ({ ...withTtl(call), evict: false })

const plainSet = setWith(60, () => ({}))
const taggedSet: Form = { ...setWith(30, withTag), trait: 'tagged' }

const pushWith = (weight: number, length = 0): Form => ({
  weight,
  effects: { list: 'push' },
  send: ({ cache, list, id, options }) => cache.list<string>(list).push(padded(id, length), options),
})

const plainPush = pushWith(400)

const listForms: Readonly<Record<string, Form>> = {
  push: plainPush,
  'long push': { ...pushWith(6, LONG_LENGTH), trait: 'refusable' },
  'large push': { ...pushWith(1, LARGE_PUSH_LENGTH), trait: 'refusable' },
  'del of the list': {
    weight: 50,
    effects: { list: 'del' },
    send: ({ cache, list, options }) => cache.del(list, options),
  },
  'touch of the list': {
    weight: 15,
    effects: { list: 'touch' },
    send: ({ cache, list, id, options }) => cache.touch(list, ttlOfWrite(id), options),
  },
  'delMany of the list and a key': {
    weight: 10,
    effects: { list: 'del', distant: 'del' },
    send: ({ cache, list, distant, options }) => cache.delMany([list, distant], options),
  },
}

const keyForms: Readonly<Record<string, Form>> = {
  set: plainSet,
  'set with ttl': setWith(30, withTtl),
  'set ifAbsent': setWith(10, () => ({ ifAbsent: true })),
  'set ifPresent': setWith(10, () => ({ ifPresent: true })),
  'set ifVersion': setWith(10, ({ version }) => ({ ifVersion: version })),
  'tagged set': taggedSet,
  'long pinned set': { ...setWith(5, withPin, LONG_LENGTH), trait: 'refusable' },
  'large set': setWith(1, withTtl, LARGE_LENGTH),
  'large tagged set': { ...setWith(1, withTag, LARGE_LENGTH), trait: 'tagged' },
  del: { weight: 30, effects: { key: 'del' }, send: ({ cache, key, options }) => cache.del(key, options) },
  'del ifVersion': {
    weight: 6,
    effects: { key: 'del' },
    send: ({ cache, key, version, options }) => cache.del(key, { ...options, ifVersion: version }),
  },
  touch: {
    weight: 16,
    effects: { key: 'touch' },
    send: ({ cache, key, id, options }) => cache.touch(key, ttlOfWrite(id), options),
  },
  persist: {
    weight: 10,
    effects: { key: 'persist' },
    send: ({ cache, key, options }) => cache.persist(key, options),
  },
  setMany: {
    weight: 10,
    effects: { key: 'set', distant: 'set' },
    send: ({ cache, key, distant, id, options }) =>
      cache.setMany(
        [key, distant].map((one) => [one, textOfWrite(id)] as const),
        options,
      ),
  },
  'tagged setMany': {
    weight: 6,
    effects: { key: 'set', distant: 'set' },
    trait: 'tagged',
    send: ({ cache, key, distant, id, tag, options }) =>
      cache.setMany(
        [key, distant].map((one) => [one, textOfWrite(id)] as const),
        { ...options, tags: [tag] },
      ),
  },
  delMany: {
    weight: 6,
    effects: { key: 'del', distant: 'del' },
    send: ({ cache, key, distant, options }) => cache.delMany([key, distant], options),
  },
  'transact of two sets': {
    weight: 10,
    effects: { key: 'set', neighbour: 'set' },
    send: ({ cache, key, neighbour, id, options }) =>
      cache.transact(
        [key, neighbour].map((one) => ({ op: 'set', key: one, value: textOfWrite(id) }) as const),
        options,
      ),
  },
  'transact of a del and a set': {
    weight: 6,
    effects: { key: 'del', neighbour: 'set' },
    send: ({ cache, key, neighbour, id, options }) =>
      cache.transact(
        [
          { op: 'del', key },
          { op: 'set', key: neighbour, value: textOfWrite(id) },
        ],
        options,
      ),
  },
  'transact of a set and the counter': {
    weight: 14,
    effects: { key: 'set', counter: 'set' },
    send: ({ cache, key, counter, id, options }) =>
      cache.transact(
        [
          { op: 'set', key, value: textOfWrite(id) },
          { op: 'set', key: counter, value: id },
        ],
        options,
      ),
  },
  invalidate: {
    weight: 16,
    effects: {},
    trait: 'invalidates',
    send: ({ cache, tag, options }) => cache.invalidate(tag, options),
  },
  incr: {
    weight: 20,
    effects: { counter: 'incr' },
    send: ({ cache, counter, id, options }) => cache.incr(counter, id, options),
  },
  'incr with ttl': {
    weight: 6,
    effects: { counter: 'incr' },
    send: (call) => call.cache.incr(call.counter, call.id, { ...call.options, ...withTtl(call) }),
  },
  'set of the counter': {
    weight: 14,
    effects: { counter: 'set' },
    send: ({ cache, counter, id, options }) => cache.set(counter, id, options),
  },
  'del of the counter': {
    weight: 6,
    effects: { counter: 'del' },
    send: ({ cache, counter, options }) => cache.del(counter, options),
  },
}

/** A kind of call, such as a tagged `set`. */
export interface WriteForm extends Form {
  readonly name: string
}

const named = (forms: Readonly<Record<string, Form>>): WriteForm[] =>
  Object.entries(forms).map(([name, form]) => ({ name, ...form }))

const weighted = (forms: readonly WriteForm[]): WriteForm[] =>
  forms.flatMap((form) => Array.from({ length: form.weight }, () => form))

export const writeForms: readonly WriteForm[] = named({ ...keyForms, ...listForms })
export const plainWrite: WriteForm = { name: 'set', ...plainSet }
export const pushWrite: WriteForm = { name: 'push', ...plainPush }
export const taggedWrite: WriteForm = { name: 'tagged set', ...taggedSet }

/** The calls of one series. */
export interface SeriesKind {
  /** Each form as often as its weight says. */
  readonly forms: readonly WriteForm[]
  /** The form of a burst. */
  readonly usual: WriteForm
  /** The probability for each write that a fault of the client's connections begins just before it. */
  readonly linkFaultProbability: number
}

export const seriesKinds: readonly SeriesKind[] = [
  { forms: weighted(named(keyForms)), usual: plainWrite, linkFaultProbability: 0.04 },
  // Only a bundle that is held up can outlast the deadline of one of its pushes.
  { forms: weighted(named(listForms)), usual: pushWrite, linkFaultProbability: 0.15 },
  { forms: weighted(writeForms), usual: plainWrite, linkFaultProbability: 0.04 },
]

/** The keys of a call. */
export type Target = Pick<Call, 'key' | 'neighbour' | 'distant' | 'counter' | 'list'>

export class SeriesWriter {
  readonly worker: Worker
  /** Four keys in two slots, each with the keys that its calls may also write. No other client writes them. */
  readonly targets: readonly Target[]
  readonly #run: SeriesRun
  readonly #tagged = new Set<number>()
  /** The id of the latest `invalidate` that has resolved. */
  #invalidatedAt = 0

  /** `hashTags` name the two slots. */
  constructor(run: SeriesRun, worker: Worker, hashTags: readonly string[]) {
    this.#run = run
    this.worker = worker
    const keyOf = (slot: number, name: string | number): string =>
      `${ORDERED_PREFIX}{${hashTags[slot]}}${worker.name}.${name}`
    this.targets = [0, 1].flatMap((slot) =>
      [0, 1].map((number) => ({
        key: keyOf(slot, number),
        neighbour: keyOf(slot, 1 - number),
        distant: keyOf(1 - slot, number),
        counter: keyOf(slot, 'counter'),
        list: keyOf(slot, `list${number}`),
      })),
    )
  }

  /** Makes the call at once, and resolves with its error, or null. With `mayGiveUp`, it may have a short timeout or be aborted. */
  async write(form: WriteForm, target: Target, mayGiveUp: boolean): Promise<QuorateError | null> {
    const { name, effects, trait, send } = form
    const { client, clock, host, name: owner } = this.worker
    const id = (this.#run.lastId += 1)
    const version = this.#writesOf(target.key).findLast(({ answer }) => answer !== null)?.answer?.version
    const writes = new Map<string, OrderedWrite>()
    for (const [role, effect] of Object.entries(effects) as [keyof Target, OrderedWrite['effect']][]) {
      const write: OrderedWrite = {
        id,
        effect,
        form: name,
        callMs: clock.nowMs(),
        outcome: 'unknown',
        code: null,
        answer: null,
      }
      writes.set(target[role], write)
      this.#writesOf(target[role]).push(write)
    }
    if (trait === 'tagged') this.#tagged.add(id)
    const observer = (event: OperationEvent): void => observe(writes, event)
    const options = { observer, ...(mayGiveUp ? this.#impatience() : {}) }
    const push = effects.list === 'push' ? writes.get(target.list) : undefined
    const hasKeptRunning = host?.watchPauses()
    try {
      const result = await send({
        cache: cacheOf(client),
        id,
        ...target,
        tag: ORDERED_PREFIX + owner,
        version: version || 1,
        options,
      })
      if (push !== undefined) push.size = Number(result)
    } catch (error) {
      // No fault explains an invalid argument or value.
      if (!(error instanceof QuorateError) || error.code.endsWith('_INVALID')) throw error
      // A call that fails before it is sent has no event, and the event of a push says only that its program has run.
      for (const write of writes.values())
        if (write === push || (write.answer === null && write.code === null))
          Object.assign(write, { outcome: error.outcome, code: error.code, answer: null })
      // A pause extends deadlines, and a host that may no longer sleep has had a wrong clock.
      const hasKeptTime = hasKeptRunning?.() === true && host?.allowsClockFault('sleep') === true
      if (push !== undefined && hasKeptTime && options.timeout !== undefined)
        push.deadlineMs = push.callMs + options.timeout
      return error
    }
    if (trait === 'invalidates') this.#invalidatedAt = Math.max(this.#invalidatedAt, id)
    return null
  }

  /** Reads the key. Resolves with a description of its value if the client has since invalidated that value's tag. */
  async findInvalidated(key: string): Promise<string | null> {
    const { run, client } = this.worker
    const invalidatedAt = this.#invalidatedAt
    const { seen } = await run({ f: 'get', key }, async () => {
      const outcome = await client.execute({ f: 'get', key, argument: null, expectedVersion: null })
      // The history must not keep a large value.
      return { ...outcome, seen: outcome.seen && { ...outcome.seen, value: idIn(outcome.seen.value) } }
    })
    const id = Number(seen?.value)
    if (!this.#tagged.has(id) || id > invalidatedAt) return null
    return `${key}: the tagged write ${id} is still there after the later invalidate ${invalidatedAt} of its client`
  }

  #writesOf(key: string): OrderedWrite[] {
    const writes = this.#run.writes.get(key) ?? []
    this.#run.writes.set(key, writes)
    return writes
  }

  #impatience(): Omit<CallOptions, 'observer'> {
    const { random, clock } = this.worker
    if (random.chance(SHORT_TIMEOUT_PROBABILITY)) return { timeout: random.wholeOfAnyScale(...GIVE_UP_MS) }
    if (!random.chance(ABORT_PROBABILITY)) return {}
    const controller = new AbortController()
    void clock.sleep(random.wholeOfAnyScale(...GIVE_UP_MS) - 1).then(() => controller.abort())
    return { signal: controller.signal }
  }
}

/** Notes how a write has ended. A transaction has one event for all its keys, and `setMany` has one for each key. */
function observe(writes: ReadonlyMap<string, OrderedWrite>, event: OperationEvent): void {
  const { op, key, outcome, code, position, result } = event
  if (op === 'get') return
  const mayHaveChanged = result?.type !== 'lost' && !(result?.type === 'deleted' && !result.existed)
  const answer = position && { version: position.version, mayHaveChanged }
  const name = Buffer.from(key).toString()
  if (!writes.has(name)) return
  for (const [written, write] of writes) {
    if (op !== 'transact' && written !== name) continue
    // A `set` with `ifPresent` removes an invalidated entry instead, and that deletion must keep the order.
    const effect = write.form === 'set ifPresent' ? op : write.effect
    Object.assign(write, { effect, outcome, code, answer })
  }
}
