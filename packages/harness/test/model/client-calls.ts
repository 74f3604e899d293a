// Makes one call of a program on the real client, and brings its result into the form of the model.
import {
  type Client,
  type Entry,
  type Keyspace,
  type LoadContext,
  resolveCodec,
  type Transaction,
  type Watch,
} from '@quorate/client'
import { decodeCollectionHeader } from '@quorate/protocol'
import { callCollection } from './collection-calls.ts'
import {
  type Call,
  type CallEvent,
  type Change,
  type CollectionType,
  isReadInTransaction,
  LARGE,
  LOCK,
  PREFIX,
  RATE_LIMIT,
  summaryOf,
  TICK_MS,
  type TransactionCall,
} from './program.ts'

/** What a running call tells the runner. */
export interface Reporter {
  emit(name: CallEvent['name'], value?: unknown): void
  /** Resolves when the program resumes the function. */
  pause(): Promise<void>
  /** Resolves when all other calls of the program have ended. */
  untilEnd(): Promise<void>
}

const LARGE_TEXT = 'x'.repeat(2 ** 20 + 1)
const real = (value: unknown): unknown => (value === LARGE ? LARGE_TEXT : value)
const thrown = (): Error => Object.assign(new Error('the function has failed'), { code: 'THROWN' })

/** A loader goes on after it has tried to read a collection. */
function unlessWrongType(error: Error & { code?: string }): string {
  if (error.code !== 'WRONG_TYPE') throw error
  return error.code
}

function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) {
    const head = decodeCollectionHeader(value)
    if (head !== null) return plain({ quorateCollection: head.type, length: head.length })
    try {
      return plain(resolveCodec('msgpack').decode(value))
    } catch {
      return `<${value.length} bytes>`
    }
  }
  if (typeof value === 'string') return value.length === LARGE_TEXT.length ? LARGE : value
  if (typeof value !== 'object' || value === null) return value
  if ('quorateLargeValue' in value) return LARGE
  if ('quorateCollection' in value) {
    const { quorateCollection: type, length } = value as { quorateCollection: string; length: number }
    return summaryOf(({ zset: 'sortedSet', set: 'stringSet' }[type] ?? type) as CollectionType, length)
  }
  return 'holder' in value ? LOCK : 'quorateLimit' in value ? RATE_LIMIT : value
}

const plainEntry = ({ value, version, ttl }: Entry): object => ({
  value: plain(value),
  version,
  ttl: ttl === undefined ? undefined : (Math.floor(ttl / TICK_MS) + 0.5) * TICK_MS,
})

function plainResult(result: unknown): unknown {
  if (typeof result !== 'object' || result === null) return result
  const { applied, version, value } = result as Record<string, unknown>
  return { applied, version, value: plain(value) }
}

function realOptions({ options }: Call, own: (key: string) => string): never {
  const { signal, after, before } = options
  return {
    ...options,
    ...(signal && { signal: signal === 'aborted' ? AbortSignal.abort() : new AbortController().signal }),
    ...(after && { after: own(after) }),
    ...(before && { before: own(before) }),
    ...('observer' in options && { observer: () => {} }),
    ...('onUnreadable' in options && { onUnreadable: () => {} }),
  } as never
}

export async function callClient(client: Client, call: Call, reporter: Reporter): Promise<unknown> {
  const store = call.inDatabase === true ? client.database(0) : client
  const view = (
    call.keyspace === undefined ? store : store.keyspace(PREFIX, call.keyspace as never)
  ) as Keyspace<unknown>
  const prefix = call.keyspace === undefined ? '' : PREFIX
  const own = (key: string): string => key.slice(prefix.length)
  const { operand, fn = {} } = call
  const [options, keys] = [realOptions(call, own), call.keys.map(own)]
  const [key = ''] = keys
  if (call.on) return callCollection(view, key, call.on, { options })
  const byKey = (map: Map<string, unknown>, shape: (value: unknown) => unknown): object =>
    Object.fromEntries([...map].map(([one, value]) => [prefix + one, shape(value)]))

  let hasPaused = false
  /** Runs the rest of a function after `entered`. Only its first run pauses. */
  const leave = async (seen?: unknown): Promise<unknown> => {
    if (fn.pauses && !hasPaused) {
      hasPaused = true
      await reporter.pause()
    }
    reporter.emit('left', seen)
    if (fn.throws) throw thrown()
    return real(fn.returns)
  }
  const load = async (): Promise<unknown> => {
    reporter.emit('entered')
    return leave(
      fn.gets === undefined
        ? undefined
        : await view.get(own(fn.gets), { consistency: 'linearizable' }).then(plain, unlessWrongType),
    )
  }
  // The client looks for the word `tag` in a loader's source, so the other loaders must not have it.
  const loader = fn.tag
    ? ({ tag }: LoadContext) => (tag(fn.tag ?? ''), load())
    : ({ setTtl }: LoadContext) => (fn.setTtl === undefined || setTtl(fn.setTtl), load())
  const work = ({ token }: { token: number }): Promise<unknown> => (
    reporter.emit('entered', { token }),
    leave()
  )

  const callOf = (tx: Transaction, { op, key: name, value, on, ...rest }: TransactionCall): unknown => {
    if (op === 'on') return on && callCollection(view, own(name), on, { tx })
    if (op === 'plainSet') return view.set(own(name), value)
    const operands = {
      get: [],
      getEntry: [],
      del: [],
      set: [value, rest],
      touch: [rest.ttl],
      incr: [1, rest],
    }[op]
    return Reflect.apply(Reflect.get(tx, op) as () => unknown, tx, [
      ...(prefix ? [view] : []),
      own(name),
      ...operands,
    ])
  }
  const transaction = async (tx: Transaction): Promise<unknown> => {
    reporter.emit('entered')
    const results = []
    try {
      for (const one of fn.calls ?? []) {
        const result = await callOf(tx, one)
        if (isReadInTransaction(one))
          results.push(plain(one.op === 'getEntry' ? (result as Entry | undefined)?.value : result))
      }
    } catch (error) {
      if ((error as { code?: string }).code === 'CONFLICT') reporter.emit('left', 'CONFLICT')
      throw error
    }
    return leave(results)
  }

  const methods: Record<string, () => Promise<unknown>> = {
    get: () => view.get(key, options).then(plain),
    has: () => view.has(key, options),
    getEntry: () =>
      view
        .getEntry(key, options)
        .then((entry) => entry && { ...plainEntry(entry), tags: entry.tags?.toSorted(), stale: entry.stale }),
    getMany: async () => byKey(await view.getMany(keys, options), plain),
    scan: async () => {
      const entries = await Array.fromAsync(view.scan(own(PREFIX), options))
      return Object.fromEntries(
        entries.map((entry) => [prefix + entry.key, { ...plainEntry(entry), evict: entry.evict }]),
      )
    },
    set: () => view.set(key, real(operand), options).then(plainResult),
    setMany: async () =>
      byKey(
        await view.setMany(
          keys.map((one) => [one, operand]),
          options,
        ),
        plainResult,
      ),
    del: () => view.del(key, options).then(plainResult),
    delMany: async () => byKey(await view.delMany(keys, options), plainResult),
    touch: () => view.touch(key, operand as number, options).then(plainResult),
    persist: () => view.persist(key, options).then(plainResult),
    incr: () => view.incr(key, operand as number, options),
    limit: () => view.limit(key, options).then(({ allowed, remaining }) => ({ allowed, remaining })),
    transact: () =>
      view.transact((operand as Change[]).map((one) => ({ ...one, key: own(one.key) })) as never, options),
    clear: () => view.clear(options),
    update: () =>
      view
        .update(key, (value) => (reporter.emit('entered', plain(value)), leave()), options)
        .then(plainResult),
    getOrSet: () => view.getOrSet(key, loader, options).then(plain),
    transaction: () => store.transaction(transaction, options),
    invalidate: () => view.invalidate(operand as string[], options),
    invalidateAll: () => view.invalidateAll(options),
    moment: () => view.moment(options),
    lock: async () => {
      if (operand !== 'held') return view.lock(key, options, work)
      const lock = await view.lock(key, options)
      await work(lock)
      return lock.release()
    },
    lead: () => {
      const resign = new AbortController()
      return view.lead(key, (context) => work(context).then(() => resign.abort()), {
        ...(options as object),
        signal: resign.signal,
      })
    },
    watch: () =>
      copyByWatch(
        (given) => view.watch(keys.length > 0 ? { key } : { prefix: own(PREFIX) }, given),
        options,
        prefix,
        reporter,
      ),
    settled: () => client.settled(),
    close: () => client.close(options),
  }
  return methods[call.method]?.()
}

/** Keeps a copy of the watched entries until the program ends. After a gap, only a watch with `current` can restore it. */
async function copyByWatch(
  open: (options: object) => Watch,
  { cursor, ...options }: { cursor?: string; current?: true },
  prefix: string,
  reporter: Reporter,
): Promise<unknown> {
  const copy = new Map<string, unknown>()
  const versions = new Map<string, number>()
  let watch: Watch | undefined
  let problem: string | undefined
  const follow = async (): Promise<void> => {
    watch = open(options)
    if (cursor !== undefined && !options.current) {
      await watch.ready
      const resumed = open({ ...options, cursor: watch.cursor })
      await watch.return()
      watch = resumed
    }
    await watch.ready
  }
  const read = async (): Promise<void> => {
    for await (const event of watch ?? []) {
      if (event.type === 'gap' && !options.current) problem = 'gap'
      if (event.type === 'gap') [copy, versions].forEach((map) => map.clear())
      if (event.type !== 'set' && event.type !== 'gone') continue
      if (event.version < (versions.get(event.key) ?? 0)) problem = 'the versions of a key went back'
      versions.set(event.key, event.version)
      copy.set(prefix + event.key, event.type === 'set' ? plain(event.value) : undefined)
    }
  }
  const note = (error: unknown): void => void (problem = String(error))
  await follow().catch(note)
  reporter.emit('entered')
  const reading = read().catch(note)
  await reporter.untilEnd()
  reporter.emit('left')
  await watch?.return()
  await reading
  return problem ?? Object.fromEntries(copy)
}
