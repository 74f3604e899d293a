// Draws the programs with a round trip: a random program, the trip, reads of what that program has used, and more random calls.
import * as fc from 'fast-check'
import {
  type Call,
  type CollectionCall,
  KEYS,
  LARGE,
  type Program,
  TICK_MS,
  type Trip,
  usesCollection,
} from './program.ts'
import { programs } from './programs.ts'

type Step = Program['steps'][number]

const isCall = (step: Step): step is Call => typeof step === 'object'

const iterationOf = (on: CollectionCall): CollectionCall => ({
  ...on,
  method: 'iterate',
  args: [],
  options: {},
})

/** Together these calls show each key's value or elements, deadline, tags and stale window, and whether a Redis client finds it. */
function readsOf(calls: readonly Call[]): Call[] {
  const reads = calls.flatMap(({ inDatabase, keyspace, keys, on }): Call[] => {
    const common = { inDatabase, options: {}, isAwaited: true }
    const { tagScope } = keyspace ?? {}
    const view = { ...common, client: 'c', ...(tagScope && { keyspace: { tagScope } }) } as const
    return [
      { ...common, client: 'redis', method: 'KEYS', keys: [] },
      { ...view, method: 'scan', keys: [] },
      ...(on ? [{ ...view, method: `${on.type}.iterate`, keys, on: iterationOf(on) }] : []),
      ...keys.map((key): Call => ({
        ...view,
        method: 'getEntry',
        keys: [key],
        options: { allowStale: true },
      })),
    ]
  })
  // A load that fails returns the stale value, if the entry has kept its window.
  const loads = calls
    .filter(({ options }) => options.staleWhileRevalidate ?? options.staleIfError)
    .map(({ inDatabase, keys }): Call => ({
      client: 'c',
      inDatabase,
      method: 'getOrSet',
      keys,
      fn: { throws: true },
      options: { ttl: 0.5 * TICK_MS, staleIfError: 2 * TICK_MS },
      isAwaited: true,
    }))
  return [...new Map([...reads, ...loads].map((call) => [JSON.stringify(call), call])).values()]
}

/** The trip closes `a` and `b`, so the later calls go to new clients. They mostly use the store of the earlier calls. */
function afterTrip({ steps }: Program, inDatabase: boolean): Step[] {
  const isFlipped = (steps.find(isCall)?.inDatabase ?? false) !== inDatabase
  return steps.map((step) => {
    if (!isCall(step)) return step
    const client = ({ a: 'c', b: 'd' } as const)[step.client as 'a'] ?? step.client
    // These calls have a form that depends on their store.
    const keepsStore = /^(close|settled|clear)$/.test(step.method)
    return { ...step, client, inDatabase: step.inDatabase !== (isFlipped && !keepsStore) }
  })
}

function withTrip({ hasNearCache, steps }: Program, method: string, trip: Trip, later?: Program): Program {
  const calls = steps.filter(isCall)
  const tripCall: Call = { client: 'cli', method, keys: [], operand: trip, options: {}, isAwaited: true }
  const rest = later === undefined ? [] : afterTrip(later, calls[0]?.inDatabase ?? false)
  return { hasNearCache, steps: [...steps, tripCall, ...readsOf(calls), ...rest] }
}

const trips = fc.record<Trip>({
  isToOtherCluster: fc.boolean(),
  keyvIn: fc.constantFrom(undefined, undefined, undefined, undefined, 'cache', 'database'),
})

/** An export fails if it meets a collection. */
const mayHaveCollections = ({ steps }: Program): boolean => steps.filter(isCall).some(usesCollection)

export const tripPrograms: fc.Arbitrary<Program> = fc
  .tuple(programs, fc.constantFrom('backup', 'export'), trips, programs)
  .map(([first, method, ...rest]) => withTrip(first, mayHaveCollections(first) ? 'backup' : method, ...rest))

const [X = '', Y = '', Z = ''] = KEYS
const ofA = { client: 'a', isAwaited: true } as const
/** These three values begin with the same mark, but only two have tags. Few random programs have a large value. */
const markedValues: Program = {
  hasNearCache: false,
  steps: [
    { ...ofA, method: 'set', keys: [X], operand: 'p', options: { tags: ['tag:1'] } },
    { ...ofA, method: 'set', keys: [Y], operand: LARGE, options: { tags: ['tag:1'] } },
    {
      ...ofA,
      method: 'getOrSet',
      keys: [Z],
      fn: { returns: 'q' },
      options: { ttl: 2.5 * TICK_MS, staleIfError: TICK_MS },
    },
  ],
}

/** Every run begins with these programs. */
export const tripExamples: readonly Program[] = ['backup', 'export'].map((method) =>
  withTrip(markedValues, method, { isToOtherCluster: true, keyvIn: 'database' }),
)
