// Random histories: what clients and a host may do to a shard, in any order.
import type {
  TransactionChange,
  Command,
  Condition,
  MoveStep,
  Section,
  SessionId,
  Value,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { foundFor, GROUP } from './replica.ts'

export type Step =
  | {
      readonly do: 'entry'
      readonly elapsed: number
      readonly sections: readonly Section[] | null
      readonly type: 'commands'
    }
  | {
      readonly do: 'entry'
      readonly elapsed: number
      readonly sections: readonly []
      readonly type: 'noop' | 'configuration'
    }
  /** Repeats a section of an earlier log entry. */
  | { readonly do: 'again'; readonly elapsed: number; readonly which: number }
  | { readonly do: 'freeze' }
  | { readonly do: 'write'; readonly count: number }
  | { readonly do: 'release' }
  | { readonly do: 'restart' }
  /** Reads at a log time ahead of the clock. */
  | { readonly do: 'read'; readonly keys: readonly Uint8Array[]; readonly ahead: number }
  | { readonly do: 'fetch'; readonly which: number }
  | { readonly do: 'complete'; readonly which: number }
  /** Asks the store for the next deadlines; the answer comes later. */
  | { readonly do: 'lookAhead' }
  | { readonly do: 'lookedAhead' }
  /** The host sets the size limit, chooses victims and evicts them. */
  | { readonly do: 'evict'; readonly limit: number; readonly count: number }
  /** The loader begins and completes pages in turns. */
  | { readonly do: 'load'; readonly halves: number; readonly rowsMax: number }
  /** The shard's memory quota changes. */
  | { readonly do: 'quota'; readonly bytes: number }
  /** A step of a move, in time, late or again. */
  | {
      readonly do: 'slots'
      /** `doubt`: the shard was recovered. */
      readonly what: MoveStep | 'stage' | 'purge' | 'doubt'
      readonly which: 'newest' | 'next' | 'older'
      readonly keys: readonly Uint8Array[]
      /** Distances from the log clock, of the staged entries in order; without one an entry has no deadline. */
      readonly deadlines: readonly number[]
      /** The seal of an `accept` is that of the entries here. */
      readonly fits: boolean
      /** False: in a log entry with another section, which no leader makes. */
      readonly isAlone: boolean
    }

export const keys: readonly Uint8Array[] = ['a', 'b', 'user:{1}', '{1}', 'lost'].map((text) =>
  new TextEncoder().encode(text),
)
const rawKey = Uint8Array.of(0, 255, 128)
export const allKeys: readonly Uint8Array[] = [...keys, rawKey]
/** A key whose slot `foundSome` does not found. */
export const unservedKey: Uint8Array = new TextEncoder().encode('stranger')

const key = fc.constantFrom(...allKeys, ...allKeys, unservedKey)

const value: fc.Arbitrary<Value> = fc.oneof(
  fc.record({ type: fc.constant('bytes' as const), bytes: fc.uint8Array({ maxLength: 6 }) }),
  fc.record({
    type: fc.constant('integer' as const),
    integer: fc.constantFrom(0, 1, -7, Number.MAX_SAFE_INTEGER),
  }),
  fc.constant<Value>({ type: 'bytes', bytes: new Uint8Array(1500).fill(7) }),
)

const condition: fc.Arbitrary<Condition> = fc.oneof(
  { weight: 3, arbitrary: fc.constant<Condition>({ type: 'always' }) },
  fc.constantFrom<Condition>({ type: 'ifAbsent' }, { type: 'ifPresent' }),
  // Low versions are frequent, so that some exist.
  fc.record({ type: fc.constant('ifVersion' as const), version: fc.oneof(fc.nat(12), fc.nat(60)) }),
)

const notAfter = fc.oneof({ weight: 5, arbitrary: fc.constant(Number.MAX_SAFE_INTEGER) }, fc.nat(4_000))
const sequence = fc.oneof({ weight: 6, arbitrary: fc.nat(8) }, fc.integer({ min: 1_020, max: 1_035 }))

const ttl = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: 1, max: 1_500 }) },
  fc.constantFrom(1, 500, 400_000),
)

/** The keys above that are in one slot, and one that is there alone, in their order. */
const sameSlotKeys = ['user:{1}', '{1}', '{1}b']
  .map((text) => new TextEncoder().encode(text))
  .toSorted((one, other) => Buffer.compare(one, other))

const entryClass = fc.constantFrom(undefined, 'loaded' as const, 'kept' as const)
const evict = fc.constantFrom(undefined, undefined, false as const)

const change = (own: Uint8Array): fc.Arbitrary<TransactionChange | null> => {
  const common = { key: fc.constant(own), condition, asRead: fc.constantFrom(undefined, true as const) }
  return fc.oneof(
    fc.constant(null),
    fc.record({
      op: fc.constant('set' as const),
      ...common,
      value,
      ttl: fc.oneof(fc.constant(0), ttl),
      entryClass,
    }),
    fc.record({
      op: fc.constant('set' as const),
      ...common,
      value,
      ttl: fc.oneof(fc.constant(0), ttl),
      evict,
      entryClass,
      keeps: fc.constantFrom(true as const, 'deadline' as const, 'pin' as const),
    }),
    fc.record({ op: fc.constant('touch' as const), ...common, ttl, entryClass }),
    fc.record({ op: fc.constantFrom('del' as const, 'persist' as const, 'check' as const), ...common }),
  )
}

const transaction: fc.Arbitrary<Command> = fc
  .record({ sequence, notAfter, first: key, all: fc.tuple(...sameSlotKeys.map(change)) })
  .map(({ all, first, ...name }): Command => {
    const changes = all.filter((one) => one !== null)
    const [{ key: own } = { key: null }] = changes
    return own === null
      ? { op: 'del', condition: { type: 'always' }, key: first, ...name }
      : { op: 'transact', key: own, changes, ...name }
  })

const command: fc.Arbitrary<Command> = fc.oneof(
  transaction,
  {
    weight: 3,
    arbitrary: fc.record(
      {
        op: fc.constant('set' as const),
        sequence,
        notAfter,
        key,
        value,
        condition,
        ttl: fc.oneof(fc.constant(0), ttl),
        evict: fc.constant(false as const),
        entryClass,
      },
      { requiredKeys: ['op', 'sequence', 'notAfter', 'key', 'value', 'condition', 'ttl'] },
    ),
  },
  fc.record({ op: fc.constant('touch' as const), sequence, notAfter, key, condition, ttl, entryClass }),
  fc.record({ op: fc.constant('persist' as const), sequence, notAfter, key, condition }),
  fc.record(
    {
      op: fc.constant('del' as const),
      sequence,
      notAfter,
      key,
      condition,
      ifLoaded: fc.constant(true as const),
    },
    { requiredKeys: ['op', 'sequence', 'notAfter', 'key', 'condition'] },
  ),
  fc.record({
    op: fc.constant('limit' as const),
    sequence,
    notAfter,
    key,
    max: fc.nat(4),
    windowMs: ttl,
    cost: fc.nat(2),
    evict,
  }),
  fc.record({
    op: fc.constant('incr' as const),
    sequence,
    notAfter,
    key,
    evict,
    by: fc.constantFrom(1, 1, -1, 5, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER),
  }),
)

const markedCommand: fc.Arbitrary<Command> = fc
  .tuple(command, fc.nat(2), fc.integer({ min: -9, max: 3 }))
  .map(([plain, mark, back]) => {
    const one = back > 0 && back < plain.sequence ? { ...plain, predecessor: plain.sequence - back } : plain
    return mark === 0 ? { ...one, settles: true } : one
  })

const group = fc.oneof({ weight: 20, arbitrary: fc.constant(GROUP) }, fc.constant(GROUP + 1))
/** Runs begin with two sessions, of versions 1 and 2. */
const session: fc.Arbitrary<SessionId> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ group: fc.constant(GROUP), version: fc.constantFrom(1, 2) }) },
  fc.record({ group, version: fc.nat(15) }),
)

const section: fc.Arbitrary<Section> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({
      kind: fc.constant('commands' as const),
      group,
      session,
      ackedUpTo: fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, fc.nat(9)),
      commands: fc.array(markedCommand, { minLength: 1, maxLength: 5 }),
    }),
  },
  fc.record({ kind: fc.constant('openSession' as const), group, notAfter }),
  fc.record({ kind: fc.constant('closeSession' as const), group, session }),
  fc.nat(9).map((epoch) => foundSome(epoch)),
  fc.record({ kind: fc.constant('tick' as const), group }),
  fc.record({
    kind: fc.constant('lock' as const),
    group,
    key,
    epoch: fc.oneof({ weight: 4, arbitrary: fc.constant(4) }, fc.nat(9)),
    version: fc.oneof(fc.constant(0), fc.nat(12)),
    claim: fc.option(fc.constant({ id: 'ab'.repeat(16), ttl: 1_000, holder: 'a' }), { freq: 3 }),
    hasExpired: fc.boolean(),
  }),
  fc.record({ kind: fc.constant('mark' as const), group, isTracked: fc.boolean() }),
  fc.record({ kind: fc.constant('watched' as const), group, isWatched: fc.boolean() }),
  fc.record({ kind: fc.constant('noeviction' as const), group, planEpoch: fc.integer({ min: 1, max: 9 }) }),
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('sweep' as const),
      group,
      limit: fc.integer({ min: 1, max: 4 }),
    }),
  },
  fc.record({
    kind: fc.constant('evict' as const),
    group,
    // Some of these versions are those of entries, but most are not.
    victims: fc.array(fc.record({ key, version: fc.integer({ min: 1, max: 40 }) }), {
      minLength: 1,
      maxLength: 6,
    }),
  }),
)

const elapsed = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: -50, max: 900 }) },
  fc.constantFrom(300_000, 600_000),
)

const entryStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({
      do: fc.constant('entry' as const),
      elapsed,
      sections: fc.array(section, { minLength: 1, maxLength: 3 }),
      type: fc.constant('commands' as const),
    }),
  },
  fc.record({
    do: fc.constant('entry' as const),
    elapsed,
    sections: fc.constant(null),
    type: fc.constant('commands' as const),
  }),
  fc.record({
    do: fc.constant('entry' as const),
    elapsed,
    sections: fc.constant<readonly []>([]),
    type: fc.constantFrom('noop' as const, 'configuration' as const),
  }),
)

const againStep: fc.Arbitrary<Step> = fc.record({
  do: fc.constant('again' as const),
  elapsed: fc.nat(200),
  which: fc.nat(20),
})

const hostStep: fc.Arbitrary<Step> = fc.oneof(
  fc.constantFrom<Step>({ do: 'freeze' }, { do: 'release' }, { do: 'restart' }),
  fc.constantFrom<Step>({ do: 'freeze' }, { do: 'release' }),
  fc.record({ do: fc.constant('write' as const), count: fc.integer({ min: 1, max: 6 }) }),
)

const evictStep: fc.Arbitrary<Step> = fc.record({
  do: fc.constant('evict' as const),
  limit: fc.constantFrom(0, 300, 3_000),
  count: fc.integer({ min: 1, max: 3 }),
})

const memoryStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constant('load' as const),
      halves: fc.constantFrom(1, 2, 2, 4, 20),
      rowsMax: fc.constantFrom(1, 2, 100),
    }),
  },
  fc.record({ do: fc.constant('quota' as const), bytes: fc.constantFrom(0, 70, 200, 400, 1_000_000) }),
)

const readStep: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    do: fc.constant('read' as const),
    keys: fc.array(key, { minLength: 1, maxLength: 3 }),
    ahead: fc.oneof(fc.constant(0), fc.integer({ min: -50, max: 900 })),
  }),
  fc.constantFrom<Step>({ do: 'lookAhead' }, { do: 'lookedAhead' }),
  fc.record({ do: fc.constant('fetch' as const), which: fc.nat(3) }),
  fc.record({ do: fc.constant('complete' as const), which: fc.nat(3) }),
)

/** Steps of moves of the slots of these keys. */
export const slotSteps = (of: readonly Uint8Array[]): fc.Arbitrary<Step> =>
  fc.record({
    do: fc.constant('slots' as const),
    what: fc.oneof(
      {
        weight: 9,
        arbitrary: fc.constantFrom(
          'expect',
          'stage',
          'stage',
          'accept',
          'accept',
          'drop',
          'freeze',
          'freeze',
          'thaw',
          'purge',
        ),
      },
      { weight: 1, arbitrary: fc.constantFrom('doubt', 'fence', 'own', 'own') },
    ),
    which: fc.constantFrom('newest', 'newest', 'newest', 'newest', 'next', 'older'),
    keys: fc.oneof(
      fc.constant(of),
      fc.shuffledSubarray([...of], { minLength: 1 }),
      fc.shuffledSubarray([...of], { minLength: 1, maxLength: 2 }),
    ),
    deadlines: fc.array(fc.constantFrom(-50, 5, 50, 100, 400, 1_500), { maxLength: 6 }),
    fits: fc.integer({ max: 2, min: 0 }).map((bad) => bad > 0),
    isAlone: fc.integer({ max: 19, min: 0 }).map((bad) => bad > 0),
  })

export const clientSteps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof({ weight: 3, arbitrary: entryStep }, againStep),
  { maxLength: 30, size: 'max' },
)

export const allSteps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: entryStep },
    { weight: 2, arbitrary: againStep },
    { weight: 4, arbitrary: hostStep },
    { weight: 5, arbitrary: readStep },
    { weight: 2, arbitrary: evictStep },
    { weight: 4, arbitrary: memoryStep },
  ),
  { maxLength: 60, size: 'max' },
)

/** Founds the slots of every key in `allKeys`, not that of the strange one. */
export const foundSome = (epoch: number): Section => foundFor(allKeys, epoch)

/** Puts up to two steps of moves behind each step. */
export function withMoves(
  steps: fc.Arbitrary<Step[]>,
  of: readonly Uint8Array[],
): fc.Arbitrary<readonly Step[]> {
  const moves = fc.iterator(fc.array(slotSteps(of), { maxLength: 2 }), { minLength: Infinity })
  return fc
    .tuple(steps, moves)
    .map(([list, between]) => list.flatMap((step) => [step, ...(between.next().value ?? [])]))
}
