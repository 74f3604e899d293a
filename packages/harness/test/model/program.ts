// A program of the property as data, and the record of its run (README.md).

/** Time passes in ticks. Every duration of a program ends in the middle between two, so the milliseconds of a call decide nothing. */
export const TICK_MS = 1_000
/** The prefix of every keyspace. Its hash tag lets the keys share a transaction. */
export const PREFIX = '{k}'
export const PREFIXED_KEYS: readonly string[] = [`${PREFIX}x`, `${PREFIX}y`]
export const KEYS: readonly string[] = [...PREFIXED_KEYS, 'z']

/** These values stand for a value above 1 MiB, and for the records that `lock` and `limit` store. */
export const LARGE = '<large>'
export const LOCK = '<lock>'
export const RATE_LIMIT = '<rate limit>'
export const COLLECTION_TYPES = ['sortedSet', 'list', 'hash', 'stringSet'] as const
export type CollectionType = (typeof COLLECTION_TYPES)[number]
/** Returns the value that stands for a collection in scans, watches and failed conditions. */
export const summaryOf = (type: CollectionType, size: number): string => `<${type} of ${size}>`
export type Value = string | number
/** In the model, a version is a stored key and the number of its earlier writes. */
export type Version = `${string}#${number}`

/** The options of all calls and keyspaces that the model needs to know. */
export interface Options {
  readonly ttl?: number | undefined
  readonly evict?: boolean | undefined
  readonly ifAbsent?: true
  readonly ifPresent?: true
  /** The runner puts in the latest version of the key that the program has seen. */
  readonly ifVersion?: number
  readonly tags?: readonly string[]
  readonly tagScope?: string
  /** The runner puts in the result of the scope's latest `moment`. */
  readonly since?: string
  readonly allowStale?: true
  readonly stale?: true
  readonly staleWhileRevalidate?: number
  readonly staleIfError?: number
  readonly allowLarge?: true
  readonly consistency?: string
  readonly codec?: string
  readonly attempts?: number
  readonly max?: number
  readonly window?: number
  readonly cost?: number
  readonly current?: true
  readonly cursor?: string
  /** Like the keys of a call, the bounds of a scan include the keyspace's prefix. */
  readonly after?: string
  readonly before?: string
  readonly timeout?: number
  readonly signal?: 'aborted' | 'idle'
}

export interface Change extends Options {
  readonly op: 'set' | 'replace' | 'del' | 'touch' | 'persist' | 'check'
  readonly key: string
  readonly value?: Value
}

/** A call on a collection, with the options that open the collection. The method `iterate` stands for `for await`. */
export interface CollectionCall {
  readonly type: CollectionType
  readonly ttl?: number
  readonly codec?: 'text'
  readonly method: string
  readonly args: readonly unknown[]
  /** The method's own options, without those that every call has. */
  readonly options: { readonly reverse?: true; readonly limit?: number }
}

export const isCollectionRead = ({ method }: CollectionCall): boolean =>
  /^(size|iterate|score|rank|range|get|has)/.test(method)

/** A call inside a transaction. `plainSet` goes past `tx`, to the client itself. */
export interface TransactionCall extends Options {
  readonly op: 'get' | 'getEntry' | 'set' | 'del' | 'touch' | 'incr' | 'on' | 'plainSet'
  readonly key: string
  readonly value?: Value
  readonly on?: CollectionCall
}

export const isReadInTransaction = ({ op, on }: TransactionCall): boolean =>
  on ? isCollectionRead(on) : /get|incr/.test(op)

/** A loader, or the function of an update, a transaction or a lock. It does what its fields say, in this order. */
export interface UserFunction {
  readonly gets?: string
  readonly tag?: string
  readonly setTtl?: number
  readonly calls?: readonly TransactionCall[]
  /** The function stays open until the program resumes it. So does a lock without a function. */
  readonly pauses?: true
  readonly throws?: true
  readonly returns?: Value
}

/** The operand of `backup` and `export`, which stand for a round trip through a file. */
export interface Trip {
  /** Otherwise the entries return to their own cluster, after a wipe. */
  readonly isToOtherCluster: boolean
  /** The store in which a Keyv namespace goes along. */
  readonly keyvIn: 'cache' | 'database' | undefined
}

/** `c` and `d` connect after a round trip. */
export type ClientName = 'a' | 'b' | 'c' | 'd' | 'redis' | 'cli' | 'clock'

export interface Call {
  readonly client: ClientName
  /** Whether the call goes to `database(0)`, or to the plain Redis port instead of the cluster port. */
  readonly inDatabase?: boolean | undefined
  readonly keyspace?: Options
  readonly method: string
  /** Keys include the keyspace's prefix. */
  readonly keys: readonly string[]
  /** The argument after the keys, such as a value, a ttl, tags or changes. */
  readonly operand?: unknown
  /** Set for a call on a collection, whose `method` is a name such as `list.push`. */
  readonly on?: CollectionCall
  readonly fn?: UserFunction
  readonly options: Options
  readonly isAwaited: boolean
}

export interface Program {
  readonly hasNearCache: boolean
  /** `resume` lets the function that has been open longest go on, and `resumeLast` the newest. */
  readonly steps: readonly (Call | 'resume' | 'resumeLast' | 'tick')[]
}

/** Two positions in the order of all that happened in a run. */
export interface Span {
  readonly from: number
  readonly to: number
}

/** Something that the program saw of a call. */
export interface CallEvent {
  readonly at: number
  readonly name: 'entered' | 'left' | 'resolved' | 'rejected'
  readonly value?: unknown
}

/** A call as it ran. Its span ends when its promise settles. */
export interface RecordedCall extends Call {
  readonly from: number
  to: number
  readonly events: CallEvent[]
  /** The position by which the call's background work has ended. */
  quietAt: number
  isAwaited: boolean
}

/** Returns the stored name of a key, which differs between the two stores. */
export const storedKey = (call: Pick<Call, 'inDatabase'>, key: string): string =>
  call.inDatabase === true ? `0/${key}` : key

/** A Redis command has a list of operands only if it works on a collection. */
export const usesCollection = ({ client, operand, on, fn }: Call): boolean =>
  client === 'redis'
    ? Array.isArray(operand)
    : [{ on }, ...(fn?.calls ?? [])].some((one) => one.on !== undefined)

export const scopeOf = (call: Call): string => call.keyspace?.tagScope ?? ''
