// What the client means, as one program. README.md explains how a property compares it with the real client and node.
//
// Each method describes one call. `step` runs a function atomically, at some moment between the call and its result, and other calls may
// come between two steps. `either()` is true or false, because the manual allows both. `wait()` says that the step cannot happen yet.
// `emit` names something that the program sees before the call ends, such as the start of its loader.
import { collectionModel } from './collection-model.ts'
import { ANY, eachKey, either, emit, numberOf, refuse, step, wait } from './execution.ts'
import { LARGE, LOCK, PREFIXED_KEYS, KEYS, RATE_LIMIT } from './program.ts'
import type { Call, Change, Options, Span, TransactionCall, UserFunction, Value } from './program.ts'
import { historyOf, isTagged, loadsOf, noteLoads, now, stored, tagsAt, write } from './state.ts'
import { type Effect, type Entry, type Found, isInWindow, type Tag, unchecked } from './state.ts'
import type { Surroundings } from './surroundings.ts'
import { transactionModel } from './transaction-model.ts'

export class ClientModel {
  readonly #call: Call & Span
  readonly #around: Surroundings
  /** The call's options, with its keyspace's `ttl`, `tags` and `tagScope`. */
  readonly #options: Options & { readonly tags: readonly string[] }
  readonly #fn: UserFunction

  constructor(call: Call & Span, around: Surroundings) {
    const { keyspace, options } = call
    this.#call = call
    this.#around = around
    this.#options = { ...keyspace, ...options, tags: [...(keyspace?.tags ?? []), ...(options.tags ?? [])] }
    this.#fn = call.fn ?? {}
  }

  // Which entries exist. An entry that `get` misses is missing for every call.

  /** Only a call with `acceptedMs` finds a stale entry: after a soft invalidation, or for that long after its deadline. */
  #visible(entry: Entry | undefined, named = this.#options.tags, acceptedMs?: number): Found | undefined {
    if (!entry || now() >= entry.deadline + Math.min(acceptedMs ?? 0, entry.windowMs ?? 0)) return undefined
    const { tagging } = entry
    if (tagging ? tagging.scope !== this.#options.tagScope : named.length > 0) return undefined
    const added = named.filter((name) => !tagging?.tags.some((tag) => tag.name === name))
    const state = tagging ? this.#freshness([...tagging.tags, ...tagsAt(tagging, added, true)]) : 'fresh'
    const isStale = state === 'stale' || now() >= entry.deadline
    if (state === 'fresh') return { ...entry, isStale }
    const isServed = state === 'stale' && acceptedMs !== undefined && (tagging?.allowsStale || either())
    return isServed ? { ...entry, isStale } : undefined
  }

  /** An invalidation ends the values whose loads began before it, for the calls that begin after it has resolved. Overlaps may go either way. */
  #freshness(tags: readonly Tag[]): 'fresh' | 'stale' | 'invalid' {
    let result: 'fresh' | 'stale' = 'fresh'
    for (const { names, isSoft, hasResolved, client, from, to } of this.#around.invalidations()) {
      const ends = (tag: Tag): boolean => names(tag.name) && from > (tag.setBy === client ? tag.from : tag.to)
      const mayEnd = (tag: Tag): boolean =>
        to > tag.from && (names(tag.name) || tag.mayBeNew || from < tag.to)
      if (!(hasResolved && tags.some(ends)) && !(tags.some(mayEnd) && either())) continue
      if (!isSoft || (tags.some((tag) => tag.mayBeNew) && either())) return 'invalid'
      result = 'stale'
    }
    return result
  }

  /** Returns the entry that a write finds. It exists even with another scope, or without the keyspace's tags, because others still read it. */
  #existing(key: string): Found | undefined {
    const entry = stored(key)
    const isForeign = entry?.tagging && entry.tagging.scope !== this.#options.tagScope
    if (isForeign && now() < entry.deadline) return entry
    const named = (entry?.tagging && this.#call.keyspace?.tags) ?? []
    return this.#visible(entry, named, this.#options.allowStale && 0)
  }

  // Reads

  /** A stale read shows any earlier state of the key, even an entry that has expired since. */
  #read(key: string): Found | undefined {
    const { consistency, tags, allowStale } = this.#options
    let entry = consistency === 'stale' ? historyOf(key).findLast(either) : stored(key)
    if (consistency === 'stale' && entry && either()) entry = { ...entry, deadline: Infinity }
    return this.#visible(entry, tags, allowStale && 0)
  }

  /** A call that asks for the value of a key refuses a collection. The codec `raw` returns the collection's head. */
  #decoded(entry: Found | undefined): Found | undefined {
    return entry?.collection && this.#options.codec !== 'raw' ? refuse('WRONG_TYPE') : entry
  }

  #shown({ value, version, deadline }: Entry): object {
    const ttl = deadline === Infinity ? undefined : deadline - now()
    return { value, version, ttl: this.#options.consistency === 'stale' ? ANY : ttl }
  }

  get = (key: string): unknown => step([key], () => this.#decoded(this.#read(key))?.value)
  has = (key: string): unknown => step([key], () => this.#read(key) !== undefined)

  getMany(): unknown {
    return eachKey(this.#call.keys, (key) => {
      const entry = this.#read(key)
      const isSkipped = entry?.collection && this.#options.codec !== 'raw' && this.#options.onUnreadable
      return isSkipped ? undefined : this.#decoded(entry)?.value
    })
  }

  getEntry(key: string): unknown {
    return step([key], () => {
      const entry = this.#decoded(this.#read(key))
      const tags = entry?.tagging && [...new Set(entry.tagging.tags.map(({ name }) => name))].toSorted()
      return entry && { ...this.#shown(entry), tags, stale: entry.isStale || undefined }
    })
  }

  scan(): unknown {
    const { after, before } = this.#options
    const keys = PREFIXED_KEYS.filter((key) => (!after || key > after) && (!before || key < before))
    return eachKey(keys, (key) => {
      const entry = this.#read(key)
      const evict = this.#call.inDatabase ? ANY : entry?.evict === true ? undefined : entry?.evict
      return entry && { ...this.#shown(entry), evict }
    })
  }

  /** The result is the copy that the events have built when the program ends. Without `current`, it has only the changes, or a gap. */
  watch(key?: string): unknown {
    const keys = key === undefined ? PREFIXED_KEYS : [key]
    const before = step([], () => keys.map((one) => stored(one)?.value))
    emit('entered')
    emit('left')
    if (this.#around.isClosing()) return ANY
    if (!this.#options.current && this.#around.hasFlush() && either()) return 'gap'
    const copied = (one: string, index: number): unknown => {
      // A watch shows a large value whatever its tags.
      const value = stored(one)?.value === LARGE && either() ? LARGE : this.#visible(stored(one))?.value
      return !this.#options.current && value === before[index] && either() ? undefined : value
    }
    return step([], () => Object.fromEntries(keys.map((one, index) => [one, copied(one, index)])))
  }

  // Writes

  /** Returns the key's version after the effect. An unconditional `del` also removes what is stored but missing. */
  #apply(key: string, entry: Entry | undefined, effect: Effect): unknown {
    const { op, value = '', ttl, evict, tagging, ifAbsent } = effect
    const deadline = now() + (ttl ?? Infinity)
    if (op === 'del' && !ifAbsent) return write(key, undefined)
    if (op === 'set') return write(key, { value, deadline, evict, tagging })
    if (op === 'replace') {
      const kept = entry?.deadline ?? now() + (this.#options.ttl ?? Infinity)
      return write(key, { value, deadline: ttl ? deadline : kept, evict: evict ?? entry?.evict })
    }
    if (!entry || op === 'check' || (entry.deadline === deadline && either())) return entry?.version
    return write(key, { ...entry, deadline, windowMs: 0 })
  }

  /** A failed condition reports the current entry. Without a condition, `del`, `touch` and `persist` report whether they found one. */
  #change(key: string, effect: Effect): unknown {
    const entry = this.#existing(key)
    if (holds(entry, this.#options)) {
      // The answer to a deletion has too little of a large value to tell whether that was missing.
      const wasFound =
        entry !== undefined || (effect.op === 'del' && stored(key)?.value === LARGE && either())
      const version = this.#apply(key, entry, effect)
      return effect.op === 'set' || this.#options.ifVersion ? { applied: true, version } : wasFound
    }
    if (outdates(entry, { ...this.#options, op: effect.op })) write(key, undefined)
    const value = this.#visible(entry)?.value
    const isOmitted = entry?.value === LARGE || effect.value === LARGE
    return { applied: false, version: entry?.version ?? 0, value: isOmitted ? ANY : value }
  }

  /** An entry's tags count from the moment `since`, or else from its write. */
  #set(key: string, value: Value): unknown {
    const { ttl, evict, tags: names, since, allowStale = false, tagScope: scope } = this.#options
    const { from, to } = since === undefined ? this.#call : this.#around.moment(since)
    const tags = tagsAt({ from, to }, names, since !== undefined, since ? undefined : this.#call.client)
    const tagging = tags.length > 0 ? { scope, from, to, tags, allowsStale: allowStale } : undefined
    return this.#change(key, { op: 'set', value, ttl, evict, tagging })
  }

  set = (key: string, value: Value): unknown => step([key], () => this.#set(key, value))
  setMany = (_: string, value: Value): unknown => eachKey(this.#call.keys, (key) => this.#set(key, value))
  del = (key: string): unknown => step([key], () => this.#change(key, { op: 'del' }))
  delMany = (): unknown => eachKey(this.#call.keys, (key) => this.#change(key, { op: 'del' }))
  touch = (key: string, ttl: number): unknown => step([key], () => this.#change(key, { op: 'touch', ttl }))
  persist = (key: string): unknown => step([key], () => this.#change(key, { op: 'persist' }))

  /** The reads of a keyspace with tags would never find a value that is written without them, and no invalidation ends a collection. */
  #refuseInTaggedKeyspace(): void {
    if (this.#call.keyspace?.tags) refuse('ARGUMENT_INVALID')
  }

  transact(_: string, changes: readonly Change[]): unknown {
    if (changes.some(({ op }) => op === 'set' || op === 'replace')) this.#refuseInTaggedKeyspace()
    return step(this.#call.keys, () => {
      const entries = changes.map(({ key }) => this.#existing(key))
      const applied = changes.every((change, at) => holds(entries[at], change))
      for (const [at, one] of applied ? changes.entries() : [])
        this.#apply(one.key, entries[at], one.op === 'set' ? { ttl: this.#options.ttl, ...one } : one)
      for (const [at, one] of changes.entries()) if (outdates(entries[at], one)) write(one.key, undefined)
      return { applied, version: ANY }
    })
  }

  /** Only a new counter gets the `ttl`. */
  #add(key: string, by: number, ttl = this.#options.ttl): number {
    const entry = this.#existing(key)
    const { value = 0, deadline = now() + (ttl ?? Infinity), evict, tagging } = entry ?? {}
    if (typeof value !== 'number' || tagging) return refuse('NOT_A_NUMBER')
    write(key, { value: value + by, deadline, evict })
    return value + by
  }

  /** Counting deletes a missing entry that is tagged or large in a step of its own, which only a Redis client can notice. */
  #count(key: string, count: () => unknown): unknown {
    const mayGo = (): boolean => isTagged(key) || stored(key)?.value === LARGE
    if (either()) step([], () => (mayGo() && !this.#existing(key) ? write(key, undefined) : wait()))
    return step([key], count)
  }

  incr(key: string, by: number): unknown {
    this.#refuseInTaggedKeyspace()
    return this.#count(key, () => this.#add(key, by))
  }

  limit(key: string): unknown {
    const { max = 0, window = 0, cost = 1 } = this.#options
    return this.#count(key, () => {
      const { value = RATE_LIMIT, counted: all = [], evict } = this.#existing(key) ?? {}
      if (value !== RATE_LIMIT) refuse('VALUE_INVALID')
      const counted = all.filter((until) => until > now())
      const allowed = cost === 0 || counted.length + cost <= max
      if (allowed) counted.push(...Array.from({ length: cost }, () => now() + window))
      if (allowed && cost > 0) write(key, { value, counted, deadline: Math.max(...counted), evict })
      return { allowed, remaining: Math.max(0, max - counted.length) }
    })
  }

  /** A keyspace is cleared key by key. A database is cleared at one moment, after a count that may include what reads miss. Locks stay. */
  clear(): unknown {
    const isCleared = (key: string): boolean => stored(key)?.value !== LOCK
    if (this.#call.keyspace) {
      const remove = (key: string): unknown => isCleared(key) && this.#change(key, { op: 'del' })
      return Object.values(eachKey(PREFIXED_KEYS, remove)).filter(Boolean).length
    }
    const counts = (key: string): unknown =>
      isCleared(key) && stored(key) && (this.#existing(key) || either())
    const count = step(KEYS, () => KEYS.filter(counts).length)
    step([], () => KEYS.filter(isCleared).map((key) => write(key, undefined)))
    return count
  }

  // Calls with a function. Other calls go on while the function runs.

  /** `update` and transactions refuse a collection, and an entry with tags, invalidated or not. */
  #untagged(key: string): Entry | undefined {
    return isTagged(key) ? refuse('ARGUMENT_INVALID') : this.#decoded(this.#existing(key))
  }

  update(key: string): unknown {
    const { ttl, evict, attempts } = this.#options
    const { returns: value, throws } = this.#fn
    this.#refuseInTaggedKeyspace()
    for (let attempt = 1; ; attempt += 1) {
      const [seen, writes] = step([key], () => [this.#untagged(key), historyOf(key).length] as const)
      emit('entered', seen?.value)
      emit('left')
      if (throws) refuse('THROWN')
      if (value === undefined) return { applied: false, version: seen?.version ?? 0, value: seen?.value }
      const version = step([key], () => {
        const mayConflict = historyOf(key).length > writes || loadsOf(key).wasBusy
        if (this.#existing(key)?.version !== seen?.version || (mayConflict && either())) return undefined
        return this.#apply(key, seen, { op: 'replace', value, ttl, evict })
      })
      if (version !== undefined) return { applied: true, version, value }
      if (attempt === attempts) refuse('CONFLICT')
    }
  }

  /** Carries out one call of a transaction's function. */
  #inTransaction({ op, key, on, ...rest }: TransactionCall): unknown {
    if (on) return collectionModel(key, on, this.#options.ttl)
    if (op === 'set' || op === 'del' || op === 'touch') {
      const effect = op === 'set' ? ({ op: 'replace', ttl: this.#options.ttl } as const) : { op }
      return this.#apply(key, unchecked(key) ?? this.#existing(key), { ...effect, ...rest })
    }
    if (op === 'incr') return unchecked(key) ? refuse('NOT_A_NUMBER') : this.#add(key, 1, rest.ttl)
    const value = unchecked(key)?.value === LARGE ? LARGE : this.#untagged(key)?.value
    return value === LARGE ? refuse('VALUE_TOO_LARGE') : value
  }

  transaction = (): unknown => transactionModel(this.#call, this.#around, (one) => this.#inTransaction(one))

  getOrSet(key: string): unknown {
    const { staleWhileRevalidate, staleIfError } = this.#options
    const [hit, old] = step([key], () => {
      if (stored(key)?.value === LOCK && this.#existing(key)) refuse('WRONG_TYPE')
      if (this.#visible(stored(key), [])?.collection) refuse('WRONG_TYPE')
      return [
        this.#cached(key, staleWhileRevalidate),
        staleIfError && this.#cached(key, staleIfError),
      ] as const
    })
    if (hit) return hit.isStale ? this.#serveAndReload(key, hit) : hit.value
    // A call may share a load of its client, but only one that started after the call.
    const shared = this.#around.laterLoaders().find(either)
    // An aborted call whose own loader still runs takes that value too.
    if (shared && this.#around.mayBeAborted && either())
      return [emit('entered'), emit('resolved', shared.returns), emit('left')]
    const newer = shared ? undefined : this.#load(key)
    const { returns, throws } = shared ?? this.#fn
    if (!throws) return newer ?? returns
    return (old && step([], () => valueIn(this.#cached(key, staleIfError)))) || refuse('THROWN')
  }

  get #windowMs(): number {
    return Math.max(this.#options.staleWhileRevalidate ?? 0, this.#options.staleIfError ?? 0)
  }

  /** If an entry has no stale window, a call with one takes the end of the entry's `ttl` for it. */
  #cached(key: string, acceptedMs?: number): Found | undefined {
    const [entry, windowMs] = [stored(key), this.#windowMs]
    const windowed =
      !entry || entry.windowMs ? entry : { ...entry, deadline: entry.deadline - windowMs, windowMs }
    return this.#visible(windowed, this.#options.tags, acceptedMs)
  }

  /** Returns the key's value if that has replaced the loader's. */
  #load(key: string): Value | undefined {
    const replacesStale = step([], () => {
      if (this.#cached(key) && !loadsOf(key).hadFutile) wait()
      // An entry that no stale window protects, such as one without the call's tags, may go when the load begins.
      const hasWindow = stored(key)?.windowMs && this.#freshness(stored(key)?.tagging?.tags ?? []) === 'fresh'
      const isKept = this.#cached(key, Infinity) && (this.#windowMs > 0 || hasWindow)
      if (stored(key) && !isKept && either()) write(key, undefined)
      return this.#beginLoad(key) && isInWindow(stored(key))
    })
    const tags = this.#runLoader()
    // If the loader has found nothing, the call does not wait for the old value's deletion.
    if (this.#fn.returns === undefined && !this.#fn.throws) emit('resolved')
    return this.#endLoad(key, tags, replacesStale)
  }

  #serveAndReload(key: string, stale: Entry): void {
    emit('resolved', stale.value)
    const reloads = step([], () => {
      const { running, hadFutile } = loadsOf(key)
      const isLeftToOthers = (running.length > 0 || hadFutile) && either()
      return stored(key)?.version === stale.version && !isLeftToOthers && this.#beginLoad(key)
    })
    if (reloads) this.#endLoad(key, this.#runLoader(), true)
  }

  /** One loader of a key runs at a time. Once a load has stored nothing, others may run beside it, and need not store their values. */
  #beginLoad(key: string): true {
    const { running, hadFutile } = loadsOf(key)
    if (running.length > 0 && !hadFutile && !(stored(key) && this.#around.hasOtherStaleWindow())) wait()
    if (!hadFutile || either()) noteLoads(key, { running: [...running, this.#call.from], wasBusy: true })
    return true
  }

  /** Returns the value's tags: those of the call, those that the loader adds, and those of the entries that it reads. */
  #runLoader(): Tag[] {
    const { gets, tag } = this.#fn
    const start = { from: this.#call.from, to: emit('entered') }
    const row = gets
      ? step([], () => this.#visible(stored(gets), this.#call.keyspace?.tags ?? []))
      : undefined
    emit('left', row?.collection ? 'WRONG_TYPE' : row?.value)
    const own = [...tagsAt(start, this.#options.tags, false), ...tagsAt(start, tag ? [tag] : [], true)]
    if (!row?.tagging) return own
    const from = Math.min(start.from, row.tagging.from)
    return [...own, ...row.tagging.tags].map((one) => ({ ...one, from, mayBeNew: true }))
  }

  /** Stores the value, unless the key was written or deleted during the load. Unless the loader has failed, the old value goes. */
  #store(key: string, tags: Tag[], replacesStale: boolean): unknown {
    const { returns: value, throws, setTtl: ttl = this.#options.ttl ?? Infinity } = this.#fn
    const [{ running }, windowMs] = [loadsOf(key), this.#windowMs]
    const mayWrite = running.includes(this.#call.from) && !throws && !(this.#around.mayBeAborted && either())
    noteLoads(key, { running: running.filter((load) => load !== this.#call.from) })
    const tagging = tags[0] && { ...tags[0], scope: this.#options.tagScope, tags, allowsStale: windowMs > 0 }
    // A value may go unstored if the stale one that it was to replace has ended during the load.
    if (replacesStale && !isInWindow(stored(key)) && either()) return noteLoads(key, { hadFutile: true })
    if (mayWrite && value !== undefined && ttl > 0 && (value !== LARGE || this.#options.allowLarge))
      return write(key, { value, deadline: now() + ttl, windowMs, tagging })
    if (mayWrite) write(key, undefined)
    return noteLoads(key, { hadFutile: true })
  }

  /** Deletes the stored value again if it was invalidated during the load. A call whose value lost may return the key's newer value. */
  #endLoad(key: string, tags: Tag[], replacesStale: boolean): Value | undefined {
    const find = (): Value | undefined => (either() ? valueIn(this.#visible(stored(key))) : undefined)
    const [version, newer] = step([], () => [this.#store(key, tags, replacesStale), find()] as const)
    if (version === undefined) return this.#fn.returns && newer
    step([], () => {
      const state = this.#freshness(tags)
      if (state === 'fresh' || (state === 'stale' && either())) return
      if (stored(key)?.version === version) write(key, undefined)
      noteLoads(key, { hadFutile: true })
    })
  }

  // Locks. A lock is an entry, and its token is the version. A write or deletion of the key breaks the lock.

  #acquire(key: string): unknown {
    const entry = this.#existing(key)
    // A name that is in use for an entry may be refused even while reads miss that entry.
    const isInUse = loadsOf(key).wasBusy || (stored(key) && stored(key)?.value !== LOCK)
    if (entry ? entry.value !== LOCK : isInUse && either()) refuse('NOT_A_LOCK')
    if (entry) return this.#options.timeout === 0 ? refuse('LOCK_HELD') : wait()
    return write(key, { value: LOCK, deadline: Infinity, evict: false, holder: this.#call.from })
  }

  /** `close` ends a wait at once. It releases a lock without a function at once too, and any other only when its function has ended. */
  lock(key: string, kind?: 'held' | 'lead'): unknown {
    const isEnded = (): boolean => this.#around.isClosing() && either()
    const isWaitEnded = isEnded()
    if (isWaitEnded) emit(kind === 'lead' ? 'resolved' : 'rejected', kind === 'lead' ? undefined : 'CLOSED')
    // A request that was on its way may still hold the lock for a moment.
    if (isWaitEnded && !either()) return undefined
    let token = step([], () => this.#acquire(key))
    // A write can break the lock before its holder has heard of it.
    if (either()) token = step([], () => (stored(key)?.version === token ? wait() : this.#acquire(key)))
    const release = (): boolean =>
      step([], () => {
        const { holder, version } = stored(key) ?? {}
        if (holder === this.#call.from) write(key, undefined)
        return version === token
      })
    if (isWaitEnded) return release()
    emit('entered', { token })
    const isReleased = kind === 'held' && isEnded() && release()
    emit('left')
    if (isEnded()) emit(kind ? 'resolved' : 'rejected', kind ? undefined : 'LOCK_LOST')
    const wasHeld = isReleased || release()
    if (kind) return undefined
    return (wasHeld && !isEnded()) || either() ? this.#fn.returns : refuse('LOCK_LOST')
  }

  lead = (key: string): unknown => this.lock(key, 'lead')

  // These calls change no entry. `#freshness` finds the invalidations and moments among the program's calls.

  invalidate = (): void => {}
  invalidateAll = (): void => {}
  moment = (): unknown => ANY
  settled = (): void => {}

  /** Earlier calls finish, unless the `timeout` is 0. Each may then end after any step, and leaves its load behind. */
  close(): void {
    if (this.#options.timeout !== 0) return
    step([], () => {
      for (const key of KEYS)
        for (const inDatabase of [false, true]) noteLoads(key, { hadFutile: true, wasBusy: true }, inDatabase)
    })
  }

  /** Carries out the call. After `close`, a new call is refused, although it may still run while a `close` with a `timeout` waits. */
  carryOut(): unknown {
    const { method, keys, operand, on, options, from } = this.#call
    const isLate = this.#around.closes.some(
      (close) => close.from < from && (!close.options.timeout || close.to < from || either()),
    )
    const codes = [
      ...(isLate && !['close', 'settled', 'watch'].includes(method) ? ['CLOSED'] : []),
      ...(options.signal === 'aborted' ? ['ABORTED'] : []),
    ]
    if (codes.length > 0)
      return refuse(codes.length > 1 || this.#call.keyspace?.tags ? ANY : (codes[0] ?? ''))
    if (!on) return (this[method as 'set'] as (key?: string, operand?: unknown) => unknown)(keys[0], operand)
    this.#refuseInTaggedKeyspace()
    return step(keys, () => collectionModel(keys[0] ?? '', on, this.#options.ttl))
  }
}

const valueIn = (entry: Entry | undefined): Value | undefined =>
  entry?.collection ? undefined : entry?.value

function holds(entry: Entry | undefined, { ifAbsent, ifPresent, ifVersion }: Options): boolean {
  if (entry === undefined) return !ifPresent && !ifVersion
  return !ifAbsent && (!ifVersion || numberOf(entry.version) === ifVersion)
}

/** A write with `ifPresent` that finds nothing still ends a load and removes a stale value, whose data is old. */
const outdates = (entry: Entry | undefined, { op, ifPresent }: Options & Pick<Change, 'op'>): boolean =>
  entry === undefined && ifPresent === true && ['set', 'replace', 'del'].includes(op)
