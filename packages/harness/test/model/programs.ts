// Draws the programs of the property. To add a call or an option, add it here, to model.ts and to client-calls.ts.
import * as fc from 'fast-check'
import {
  type Fields,
  LONG,
  merged,
  object,
  of,
  oneOf,
  operationFields,
  sometimes,
  ttl,
  weighted,
  yes,
} from './arbitraries.ts'
import { collectionCalls } from './collection-programs.ts'
import {
  type Call,
  COLLECTION_TYPES,
  type CollectionType,
  KEYS,
  LARGE,
  type Options,
  PREFIX,
  type Program,
  TICK_MS,
} from './program.ts'

const [X = '', Y = '', OTHER = ''] = KEYS
// Most calls use one key, so that they meet.
const key = of(X, X, X, X, X, X, Y, Y, OTHER)
const keyInSlot = of(X, X, Y)
const oneKey = key.map((one) => [one])
const someKeys = of([X], [X, Y], [Y, X], [X, OTHER], [X, Y, OTHER])
const small = of<unknown[]>(10, 20, 30, 40, 50, 'p', 'q', 'r', 's')
const value = weighted<unknown>([300, small], [1, fc.constant(LARGE)])
const staleMs = of(TICK_MS, 2 * TICK_MS)
const tag = of('tag:1', 'tag:1', 'tag:2')
const tags = of(['tag:1'], ['tag:1'], ['tag:2'], ['tag:1', 'tag:2'])
/** The runner puts in the real value. */
const latest = fc.constant('latest')

const operation = oneOf(8, operationFields)
const reading = merged(
  operation,
  oneOf(3, { tags, consistency: of('lease', 'lease', 'stale', 'linearizable') }),
).map((options: Options) =>
  options.consistency === 'stale' && options.timeout === undefined ? { ...options, maxAge: LONG } : options,
)
const condition = oneOf(3, { ifAbsent: yes, ifPresent: yes, ifVersion: latest })
const ifVersion = oneOf(4, { ifVersion: latest })
const storing = object({ ttl: sometimes(2, ttl), evict: sometimes(8, of(false, true)) })
const tagging = sometimes(3, merged(object({ tags }), oneOf(2, { allowStale: yes, since: latest })))
const loading = merged(
  operation,
  object({
    ttl: weighted([1, fc.constant(undefined)], [2, ttl]),
    tags: sometimes(3, tags),
    staleWhileRevalidate: sometimes(3, staleMs),
    staleIfError: sometimes(4, staleMs),
  }),
  oneOf(4, {
    lease: of(LONG),
    whenAway: of('fail', 'load'),
    awayAfter: of(LONG / 3),
    consistency: of('lease'),
    keepLoading: of(LONG),
    allowLarge: yes,
  }),
).map(({ staleWhileRevalidate, staleIfError, ...rest }: Options) =>
  rest.ttl === undefined
    ? rest
    : {
        ...rest,
        ...(staleWhileRevalidate && { staleWhileRevalidate }),
        ...(staleIfError && { staleIfError }),
      },
)
const locking = oneOf(4, { ttl: of(LONG / 2), holder: of('me'), signal: of('idle') })
const bounds = object({ after: sometimes(4, keyInSlot), before: sometimes(4, of(Y, Y, X)) })
const onUnreadable = oneOf(8, { onUnreadable: yes })

const keyspace = merged(
  object({ ttl: sometimes(2, ttl) }),
  oneOf(3, { tags, tagScope: of('scope:'), codec: of('raw'), classes: of({}) }),
  oneOf(4, {
    bytes: of('buffer'),
    consistency: of('lease'),
    near: of(false),
    frozen: yes,
    retryInvalidations: of(false),
  }),
)

const pauses = sometimes(2, yes)
const ending = (returned: fc.Arbitrary<unknown>): fc.Arbitrary<object> =>
  weighted<object>(
    [6, object({ returns: returned })],
    [1, fc.constant({})],
    [1, fc.constant({ throws: true })],
  )
const loader = merged(
  oneOf(3, { gets: of(Y), tag, setTtl: of(0, 0.5 * TICK_MS, 1.5 * TICK_MS) }),
  object({ pauses }),
  ending(weighted<unknown>([100, small], [1, fc.constant(LARGE)])),
)
const transactionCall = weighted<object>(
  [4, object({ op: of('get', 'get', 'getEntry'), key: keyInSlot })],
  [3, merged(object({ op: of('set'), key: keyInSlot, value: small }), storing)],
  [1, object({ op: of('del'), key: keyInSlot })],
  [1, object({ op: of('touch'), key: keyInSlot, ttl })],
  [1, object({ op: of('incr'), key: keyInSlot, ttl: sometimes(3, ttl) })],
)
const transactionCalls = weighted<object[]>(
  [15, fc.array(transactionCall, { minLength: 1, maxLength: 3 })],
  [
    1,
    keyInSlot.map((one) => [
      { op: 'get', key: one },
      { op: 'plainSet', key: one, value: 10 },
    ]),
  ],
)
const changeOf = (at: string): fc.Arbitrary<object> =>
  merged(
    fc.constant({ key: at }),
    condition,
    fc.oneof(
      merged(object({ op: of('set'), value: small }), storing),
      object({ op: of('replace'), value: small }),
      object({ op: of('touch'), ttl }),
      object({ op: of('del', 'persist', 'check') }),
    ),
  )
const changes = weighted<object[]>([1, fc.tuple(changeOf(X))], [1, fc.tuple(changeOf(X), changeOf(Y))])

const call = (
  method: string,
  fields: Fields,
  ...options: fc.Arbitrary<object | undefined>[]
): fc.Arbitrary<object> => fc.record({ ...fields, method: fc.constant(method), options: merged(...options) })

/** The first call is the simplest, because a failing program shrinks towards it. */
const clientCall = weighted(
  [8, call('get', { keys: oneKey }, reading)],
  [14, call('set', { keys: oneKey, operand: value }, operation, condition, storing, tagging)],
  [5, call('getEntry', { keys: oneKey }, reading, oneOf(3, { allowStale: yes }))],
  [2, call('has', { keys: oneKey }, reading)],
  [2, call('getMany', { keys: someKeys }, reading, onUnreadable)],
  [
    2,
    call(
      'scan',
      {},
      operation,
      onUnreadable,
      oneOf(5, { limit: of(KEYS.length), slots: of([0, 16_383]) }),
      bounds,
    ),
  ],
  [4, call('del', { keys: oneKey }, operation, ifVersion)],
  [3, call('touch', { keys: oneKey, operand: ttl }, operation, ifVersion)],
  [2, call('persist', { keys: oneKey }, operation, ifVersion)],
  [4, call('incr', { keys: oneKey, operand: of(1, 2) }, operation, oneOf(3, { ttl }))],
  [
    2,
    call(
      'limit',
      { keys: oneKey },
      operation,
      object({ max: of(1, 2), window: ttl }),
      oneOf(3, { cost: of(0, 2), whenAway: of('allow') }),
    ),
  ],
  [2, call('setMany', { keys: someKeys, operand: small }, operation, storing, tagging)],
  [1, call('delMany', { keys: someKeys }, operation)],
  [3, call('transact', { operand: changes }, operation)],
  [2, call('clear', {}, operation)],
  [12, call('getOrSet', { keys: oneKey, fn: loader }, loading)],
  [
    4,
    call(
      'update',
      { keys: oneKey, fn: merged(object({ pauses }), ending(small)) },
      operation,
      storing,
      oneOf(4, { attempts: of(1) }),
    ),
  ],
  [
    4,
    call(
      'transaction',
      { fn: object({ calls: transactionCalls, pauses, throws: sometimes(10, yes) }) },
      operation,
    ),
  ],
  [7, call('invalidate', { operand: tags }, operation, oneOf(3, { stale: yes }))],
  [1, call('invalidateAll', {}, operation)],
  [2, call('moment', {}, operation)],
  [
    2,
    call(
      'lock',
      { keys: oneKey, operand: sometimes(2, of('held')), fn: object({ pauses, returns: small }) },
      locking,
      oneOf(3, { timeout: of(0) }),
    ),
  ],
  [1, call('lead', { keys: oneKey, fn: object({ pauses }) }, locking)],
  [
    1,
    call(
      'watch',
      { keys: of([], [X]) },
      onUnreadable,
      oneOf(2, { current: yes }),
      oneOf(3, { renewals: yes, cursor: latest, signal: of('idle') }),
    ),
  ],
  [1, call('settled', {})],
  [1, call('close', {}, oneOf(2, { timeout: of(0, LONG) }))],
)

const redisCall = weighted(
  [3, call('GET', { keys: oneKey })],
  [
    3,
    call(
      'SET',
      { keys: oneKey, operand: of(60, 70) },
      oneOf(2, { ifAbsent: yes, ifPresent: yes }),
      oneOf(2, { ttl }),
    ),
  ],
  [2, call('PEXPIRE', { keys: oneKey, operand: ttl })],
  ...['DEL', 'EXISTS', 'INCR', 'WATCH'].map((name): [number, fc.Arbitrary<object>] => [
    2,
    call(name, { keys: oneKey }),
  ]),
  [2, call('KEYS', {})],
  [1, call('FLUSHDB', {})],
)

/** `inDatabase` is relative to the program's choice here, so that most calls of a program use one store. */
const common = { isAwaited: of(true, true, false), inDatabase: sometimes(12, yes) }
const byClient = (drawn: fc.Arbitrary<object>): fc.Arbitrary<object> =>
  merged(drawn, fc.record({ ...common, client: of('a', 'a', 'b'), keyspace: sometimes(4, keyspace) }))
const byRedis = (drawn: fc.Arbitrary<object>): fc.Arbitrary<object> =>
  merged(drawn, fc.record({ ...common, client: of('redis') }))
const step = weighted<unknown>(
  [18, byClient(clientCall)],
  [3, byRedis(redisCall)],
  [2, fc.constant('tick')],
  [2, of('resume', 'resumeLast')],
)

const ofClient = (
  method: string,
  fields: Fields,
  ...options: fc.Arbitrary<object | undefined>[]
): fc.Arbitrary<object> =>
  merged(call(method, fields, ...options), fc.record({ client: of('a', 'b'), isAwaited: yes }))
const atX = { keys: fc.constant([X]) }
const staleWindow = fc.oneof(object({ staleWhileRevalidate: staleMs }), object({ staleIfError: staleMs }))
const loadWithWindow = ofClient(
  'getOrSet',
  { ...atX, fn: object({ returns: weighted<unknown>([30, small], [1, of(LARGE)]) }) },
  object({ ttl: of(0.5 * TICK_MS), tags: sometimes(3, tags), allowLarge: sometimes(2, yes) }),
  staleWindow,
)
const taggedSet = ofClient(
  'set',
  { ...atX, operand: small },
  object({ tags: of(['tag:1']), ttl: sometimes(3, ttl), allowStale: sometimes(2, yes) }),
)
const invalidation = ofClient('invalidate', { operand: of(['tag:1']) }, oneOf(3, { stale: yes }))

const openLock = call('lock', { ...atX, operand: sometimes(3, of('held')), fn: object({ pauses: yes }) })
const nestedLoad = call('getOrSet', { ...atX, fn: object({ gets: of(Y), returns: small }) })
/** These calls give their keyspace's `ttl` only to a new entry. */
const creation = fc.oneof(
  ofClient('incr', { ...atX, operand: of(1) }),
  ofClient('transact', { operand: fc.tuple(object({ op: of('replace'), key: of(X), value: small })) }),
)
const getX = call('get', atX)
const setX = call('set', { ...atX, operand: small })
const closeOfA = call('close', {}, oneOf(3, { timeout: of(0, LONG) }))
const ofA = (drawn: fc.Arbitrary<object>, isAwaited: boolean): fc.Arbitrary<object> =>
  merged(drawn, fc.constant({ client: 'a', isAwaited }))

/** Features disagree after these sequences, which single random calls would rarely form. */
const opening = weighted<unknown[]>(
  [4, fc.tuple(ofClient('set', { ...atX, operand: small }, storing))],
  [4, fc.tuple(taggedSet)],
  [4, fc.tuple(taggedSet, invalidation)],
  [4, fc.tuple(loadWithWindow, fc.constant('tick'))],
  [4, fc.tuple(ofClient('getOrSet', { ...atX, fn: merged(loader, object({ pauses: yes })) }, loading))],
  [3, fc.tuple(ofA(clientCall, false), ofA(clientCall, false))],
  [1, fc.tuple(ofA(openLock, true))],
  [1, fc.tuple(ofA(openLock, true), ofA(closeOfA, true), ofClient('has', atX))],
  [1, fc.tuple(ofA(clientCall, false), ofA(closeOfA, true))],
  [2, fc.tuple(ofA(getX, false), ofA(setX, true))],
  // The first read fills the near cache, if there is one.
  [2, fc.tuple(ofA(getX, true), ofA(setX, false), ofA(getX, true))],
  [1, fc.tuple(ofA(nestedLoad, false), ofA(closeOfA, true))],
  [2, fc.tuple(merged(creation, object({ keyspace: object({ ttl }) })), ofClient('getEntry', atX))],
)

/** A program consists of such sequences of steps. */
type Sequences = Record<'first' | 'next', fc.Arbitrary<unknown[]>>

const withoutCollections: Sequences = {
  first: weighted<unknown[]>([1, fc.constant([])], [4, opening]),
  next: weighted<unknown[]>([12, fc.tuple(step)], [1, opening]),
}

function withCollections(type: CollectionType): Sequences {
  const { call: anyCall, callAtX, fillX, showX, redisCall: command, inTransaction } = collectionCalls(type)
  const calls = fc.array(weighted([3, inTransaction], [1, transactionCall]), { minLength: 1, maxLength: 4 })
  const transaction = call(
    'transaction',
    { fn: object({ calls, pauses, throws: sometimes(20, yes) }) },
    operation,
  )
  const show = ofA(showX, true)
  // Another client changes the collection while a function is open.
  const race = fc.tuple(
    ofA(call('transaction', { fn: object({ calls, pauses: yes }) }), true),
    merged(weighted([1, fillX], [1, callAtX]), fc.constant({ client: 'b', isAwaited: true })),
    fc.constant('resume'),
    show,
  )
  const inOneTurn = fc.array(ofA(weighted([6, callAtX], [1, clientCall]), false), {
    minLength: 2,
    maxLength: 4,
  })
  const ownStep = weighted<unknown>([8, byClient(anyCall)], [3, byClient(transaction)], [2, byRedis(command)])
  return {
    first: weighted<unknown[]>([2, fc.tuple(byClient(fillX))], [1, opening]),
    next: weighted<unknown[]>(
      [14, fc.tuple(ownStep)],
      [14, fc.tuple(step)],
      [1, race],
      [1, fc.tuple(inOneTurn, weighted([5, show], [1, ofA(closeOfA, true)])).map((parts) => parts.flat())],
      [1, fc.tuple(byClient(fillX), ofClient('scan', {}))],
      [1, opening],
    ),
  }
}

const READS = /^(get|getEntry|has|getMany|scan|watch)$/

/** Completes a drawn call, and drops the settings that it cannot have. */
function completed(drawn: Call, isProgramInDatabase: boolean): Call {
  const { method, operand, fn } = drawn
  const listed = (method === 'transact' ? operand : fn?.calls) as { key: string }[] | undefined
  const keys = listed?.map((one) => one.key) ?? drawn.keys ?? []
  const isOfClient = method === 'close' || method === 'settled'
  const inDatabase = !isOfClient && isProgramInDatabase !== (drawn.inDatabase ?? false)
  const { keyspace: own, ...rest } = drawn
  const fits =
    !isOfClient &&
    keys.every((one) => one.startsWith(PREFIX)) &&
    (own?.codec !== 'raw' || READS.test(method) || 'on' in drawn)
  const fitting = (fits ? own : undefined) ?? (method === 'clear' && !inDatabase ? {} : undefined)
  return { ...rest, keys, inDatabase, ...(fitting && { keyspace: fitting }) }
}

const programsOf = (sequences: Sequences): fc.Arbitrary<Program> =>
  fc
    .record({
      first: sequences.first,
      rest: fc.array(sequences.next, { maxLength: 9, size: 'max' }),
      inDatabase: of(false, false, true),
      hasNearCache: of(false, false, true),
    })
    .map(({ first, rest, inDatabase, hasNearCache }) => ({
      hasNearCache,
      steps: [first, ...rest]
        .flat()
        .map((one) => (typeof one === 'string' ? (one as 'tick') : completed(one as Call, inDatabase))),
    }))

export const programs: fc.Arbitrary<Program> = fc.oneof(
  { weight: 6, arbitrary: programsOf(withoutCollections) },
  ...COLLECTION_TYPES.map((type) => ({ weight: 1, arbitrary: programsOf(withCollections(type)) })),
)
