// The names of the client's options and events. known-names-check.ts compares them with the types.

/** The options of all calls. option-rules.ts says which of them each call accepts. */
export const CALL_OPTION_NAMES = [
  'ttl',
  'tags',
  'timeout',
  'signal',
  'observer',
  'allowLarge',
  'allowStale',
  'attempts',
  'awayAfter',
  'basis',
  'bytes',
  'classes',
  'codec',
  'consistency',
  'cost',
  'current',
  'cursor',
  'evict',
  'force',
  'frozen',
  'holder',
  'ifAbsent',
  'ifPresent',
  'ifVersion',
  'keepLoading',
  'key',
  'lease',
  'limit',
  'lost',
  'max',
  'maxAge',
  'near',
  'onProgress',
  'onUnreadable',
  'op',
  'prefix',
  'renewals',
  'retryInvalidations',
  'since',
  'slots',
  'stale',
  'staleIfError',
  'staleWhileRevalidate',
  'tagScope',
  'value',
  'whenAway',
  'window',
] as const

/** The options of ordered ranges. A call on single keys ignores them, because records that programs pass as options have such fields. */
export const RANGE_OPTION_NAMES = ['after', 'before', 'reverse'] as const

export type CallOption = (typeof CALL_OPTION_NAMES | typeof RANGE_OPTION_NAMES)[number]

export const CONNECT_OPTION_NAMES = [
  'bytes',
  'classes',
  'codec',
  'consistency',
  'lazy',
  'nearCacheBytes',
  'observer',
  'retryInvalidations',
  'runtime',
  'tagScope',
  'timeout',
  'tls',
  'token',
] as const

export const KEYSPACE_OPTION_NAMES = [
  'ttl',
  'tags',
  'bytes',
  'classes',
  'codec',
  'consistency',
  'frozen',
  'near',
  'retryInvalidations',
  'tagScope',
] as const

export const EVENT_NAMES = [
  'away',
  'back',
  'close',
  'error',
  'leader',
  'ready',
  'reconnecting',
  'replaced',
  'topology',
] as const

export const CALL_OPTIONS: ReadonlySet<string> = new Set(CALL_OPTION_NAMES)
export const CONNECT_OPTIONS: ReadonlySet<string> = new Set(CONNECT_OPTION_NAMES)
export const KEYSPACE_OPTIONS: ReadonlySet<string> = new Set(KEYSPACE_OPTION_NAMES)
export const EVENTS: ReadonlySet<string> = new Set(EVENT_NAMES)
