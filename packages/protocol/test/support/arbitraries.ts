// Random values of everything that the wire format carries.
import type { Configuration } from '@quorate/raft'
import * as fc from 'fast-check'
import type {
  Answer,
  TransactionChange,
  Command,
  Condition,
  MoveSection,
  Position,
  PurgeSection,
  Result,
  Section,
  SessionId,
  ShardMap,
  SlotDigest,
  StagedEntry,
  StageSection,
  Value,
} from '../../src/index.ts'
import { keyKinds } from '../../src/scan/key-scan.ts'
import { limits } from '../../src/index.ts'

export const U32_MAX = 0xffff_ffff

export const natural = fc.oneof(
  fc.nat(1000),
  fc.maxSafeNat(),
  fc.constantFrom(0, Number.MAX_SAFE_INTEGER, U32_MAX, U32_MAX + 1),
)
export const positive = natural.map((value) => Math.max(value, 1))
const integer = fc
  .oneof(fc.integer(), fc.maxSafeInteger(), fc.constantFrom(0, Number.MIN_SAFE_INTEGER))
  .map((value) => value + 0)
export const group = fc.oneof(fc.nat(9), fc.constantFrom(U32_MAX))
export const bytes = (maxLength: number) => fc.uint8Array({ maxLength })
export const identity = fc
  .uint8Array({ minLength: 16, maxLength: 16 })
  .map((id) => Buffer.from(id).toString('hex'))
const oddNames = ['__proto__', 'constructor', 'n1', 'ö', '😀', '\u{feff}x']
export const name = fc.oneof(
  fc.constantFrom(...oddNames),
  fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }),
)
export const message = fc.oneof(fc.constant(''), name)

export const lockClaim = fc.record({
  id: fc.stringMatching(/^[0-9a-f]{32}$/),
  ttl: fc.integer({ min: limits.lockTtlMsMin, max: limits.lockTtlMsMax }),
  holder: fc.constantFrom('', 'web-1:4711', 'größer', 'x'.repeat(limits.lockHolderBytes)),
})

const keyStrings = ['__proto__', 'constructor', 'a', '{user1000}.following', '\u0000']
export const key: fc.Arbitrary<Uint8Array> = fc.oneof(
  fc.constantFrom(...keyStrings).map((text) => new TextEncoder().encode(text)),
  fc.uint8Array({ minLength: 1, maxLength: 40 }),
  fc.constant(new Uint8Array(limits.shortKeyBytes).fill(0x61)),
)

export const value: fc.Arbitrary<Value> = fc.oneof(
  fc
    .oneof(bytes(40), fc.constantFrom(new Uint8Array(100).fill(1), new Uint8Array(1200).fill(2)))
    .map((content) => ({ type: 'bytes' as const, bytes: content })),
  integer.map((content) => ({ type: 'integer' as const, integer: content })),
)

const flag = fc.constantFrom(undefined, true as const)
export const entryClass = fc.constantFrom(undefined, 'loaded' as const, 'kept' as const)
const evict = fc.constantFrom(undefined, false as const)

const condition: fc.Arbitrary<Condition> = fc.oneof(
  fc.constantFrom<Condition>({ type: 'always' }, { type: 'ifAbsent' }, { type: 'ifPresent' }),
  fc.record({ type: fc.constant('ifVersion' as const), version: natural }),
)

const ttl = fc.oneof(fc.integer({ min: 1, max: 1000 }), fc.constantFrom(1, limits.ttlMs))
const ttl0 = fc.oneof(ttl, fc.constant(0))

/** Changes of keys in one slot, ascending, as a transaction has them. */
const changes: fc.Arbitrary<readonly TransactionChange[]> = fc
  .uniqueArray(bytes(4), { minLength: 1, maxLength: 5, selector: (end) => Buffer.from(end).toString('hex') })
  .chain((ends) =>
    fc.tuple(
      ...ends
        .map((end) => Buffer.concat([Buffer.from('{tag}'), end]))
        .toSorted((one, other) => Buffer.compare(one, other))
        .map((own) => changeOf(new Uint8Array(own))),
    ),
  )

function changeOf(own: Uint8Array): fc.Arbitrary<TransactionChange> {
  const common = { key: fc.constant(own), condition, asRead: flag }
  return fc.oneof(
    fc.record(
      { op: fc.constant('set' as const), ...common, value, ttl: ttl0, evict: fc.constant(false as const) },
      { requiredKeys: ['op', 'key', 'value', 'condition', 'ttl'] },
    ),
    fc.record({
      op: fc.constant('set' as const),
      ...common,
      value,
      ttl: fc.constant(0),
      keeps: fc.constant(true as const),
    }),
    fc.record({
      op: fc.constant('set' as const),
      ...common,
      value,
      ttl: ttl0,
      evict,
      entryClass,
      keeps: fc.constantFrom(true as const, 'deadline' as const, 'pin' as const),
    }),
    fc.record({ op: fc.constant('touch' as const), ...common, ttl, entryClass }),
    fc.record({ op: fc.constant('del' as const), ...common, ifLoaded: flag }),
    fc.record({ op: fc.constantFrom('persist' as const, 'check' as const), ...common }),
  )
}

const plainCommandAt = (base: number): fc.Arbitrary<Command> => {
  const common = { sequence: fc.nat(5000).map((step) => base + step), notAfter: natural, key }
  return fc.oneof(
    fc.record(
      {
        op: fc.constant('set' as const),
        ...common,
        value,
        condition,
        ttl: ttl0,
        evict: fc.constant(false as const),
        entryClass,
      },
      { requiredKeys: ['op', 'sequence', 'notAfter', 'key', 'value', 'condition', 'ttl'] },
    ),
    fc.record({ op: fc.constant('del' as const), ...common, condition, ifLoaded: flag }),
    fc.record({ op: fc.constant('touch' as const), ...common, condition, ttl, entryClass }),
    fc.record({ op: fc.constant('persist' as const), ...common, condition }),
    fc.record({ op: fc.constant('incr' as const), ...common, by: integer, evict }),
    fc.record({
      op: fc.constant('limit' as const),
      ...common,
      max: integer,
      windowMs: integer,
      cost: integer,
      evict,
    }),
    fc
      .record({ op: fc.constant('transact' as const), ...common, changes })
      .map((command) => ({ ...command, key: command.changes[0]?.key ?? command.key })),
  )
}

const commandAt = (base: number): fc.Arbitrary<Command> =>
  fc
    .tuple(plainCommandAt(base), fc.nat(3), fc.option(fc.integer({ min: 1, max: 1_023 }), { freq: 2 }))
    .map(([plain, mark, back]) => {
      const command =
        back === null || back >= plain.sequence ? plain : { ...plain, predecessor: plain.sequence - back }
      return { ...command, ...[{ settles: true as const }, { visibleOnly: true as const }][mark] }
    })

const session: fc.Arbitrary<SessionId> = fc.record({ group, version: natural })

export const clientSection: fc.Arbitrary<Section> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.constantFrom(0, 7, U32_MAX, Number.MAX_SAFE_INTEGER - 5000).chain((base) =>
      fc.record({
        kind: fc.constant('commands' as const),
        group,
        session,
        ackedUpTo: natural,
        commands: fc.array(commandAt(base), { minLength: 1, maxLength: 6 }),
      }),
    ),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('openSession' as const), group, notAfter: natural }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('closeSession' as const), group, session }) },
)

export const ascendingSlots = (minLength: number) =>
  fc
    .uniqueArray(fc.oneof(fc.nat(limits.slots - 1), fc.constantFrom(0, limits.slots - 1)), {
      minLength,
      maxLength: 6,
    })
    .map((slots) => slots.toSorted((a, b) => a - b))
const seal: fc.Arbitrary<SlotDigest> = fc.record({
  count: natural,
  low: fc.nat(U32_MAX),
  high: fc.nat(U32_MAX),
})
export const sealsOf = (slots: readonly number[]) =>
  fc.array(seal, { minLength: slots.length, maxLength: slots.length })

export const stagedEntry: fc.Arbitrary<StagedEntry> = fc.record({
  key,
  version: positive,
  value,
  expiresAt: natural,
  pinned: fc.boolean(),
  entryClass,
})

/** Sections that move slots. */
export const slotSection: fc.Arbitrary<MoveSection | StageSection | PurgeSection> = fc.oneof(
  fc.record({
    kind: fc.constant('move' as const),
    group,
    step: fc.constantFrom(
      'expect' as const,
      'freeze' as const,
      'drop' as const,
      'thaw' as const,
      'fence' as const,
    ),
    move: positive,
    slots: ascendingSlots(1),
    digests: fc.constant([]),
    lastVersion: fc.constant(0),
    clock: fc.constant(0),
  }),
  fc.record({
    kind: fc.constant('move' as const),
    group,
    step: fc.constant('own' as const),
    move: positive,
    slots: ascendingSlots(1),
    digests: fc.constant([]),
    lastVersion: natural,
    clock: fc.constant(0),
  }),
  ascendingSlots(1).chain((slots) =>
    fc.record({
      kind: fc.constant('move' as const),
      group,
      step: fc.constant('accept' as const),
      move: positive,
      slots: fc.constant(slots),
      digests: sealsOf(slots),
      lastVersion: natural,
      clock: natural.map((clock) => Math.min(clock, limits.logTimeMsMax)),
    }),
  ),
  fc
    .record({
      kind: fc.constant('stage' as const),
      group,
      move: positive,
      entries: fc.array(stagedEntry, { maxLength: 4 }),
      absent: fc.array(key, { maxLength: 3 }),
    })
    .filter(({ entries, absent }) => entries.length + absent.length > 0),
  fc.record({
    kind: fc.constant('purge' as const),
    group,
    move: positive,
    slots: ascendingSlots(1),
    keys: fc.array(key, { maxLength: 3 }),
  }),
)

export const section: fc.Arbitrary<Section> = fc.oneof(
  { weight: 6, arbitrary: clientSection },
  { weight: 4, arbitrary: slotSection },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('found' as const),
      group,
      epoch: natural,
      slots: fc.nat(255).map((byte) => new Uint8Array(2048).fill(byte)),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('tick' as const), group }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('lock' as const),
      group,
      key,
      epoch: natural,
      version: natural,
      claim: fc.option(lockClaim),
      hasExpired: fc.boolean(),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.oneof(
      fc.record({ kind: fc.constant('mark' as const), group, isTracked: fc.boolean() }),
      fc.record({ kind: fc.constant('watched' as const), group, isWatched: fc.boolean() }),
      fc.record({ kind: fc.constant('noeviction' as const), group, planEpoch: fc.integer({ min: 1 }) }),
    ),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('sweep' as const),
      group,
      limit: fc.integer({ min: 1, max: limits.sweepEntries }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('evict' as const),
      group,
      victims: fc.array(fc.record({ key, version: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }) }), {
        minLength: 1,
        maxLength: 6,
      }),
    }),
  },
)

const position: fc.Arbitrary<Position> = fc.record({
  epoch: fc.oneof(fc.nat(2), natural),
  version: natural,
  t: fc.oneof(fc.nat(2), natural),
})

const result: fc.Arbitrary<Result> = fc.oneof(
  fc.record({ type: fc.constant('written' as const), version: natural }),
  fc.record({ type: fc.constant('touched' as const), version: natural }),
  fc.record({ type: fc.constant('unchanged' as const), version: positive }),
  fc.record({
    type: fc.constant('lost' as const),
    version: natural,
    value: fc.option(value),
    valueOmitted: fc.constant(false),
  }),
  fc.record({
    type: fc.constant('lost' as const),
    version: natural,
    value: fc.constant(null),
    valueOmitted: fc.constant(true),
  }),
  fc.record({ type: fc.constant('deleted' as const), existed: fc.boolean() }),
  fc.constant({ type: 'deleted', existed: true, isPlaceholder: true } as const),
  natural.map((version) => ({ type: 'touched', version, isPlaceholder: true }) as const),
  fc.record({ type: fc.constant('counted' as const), version: natural, integer }),
  fc.record({
    type: fc.constant('limited' as const),
    allowed: fc.boolean(),
    remaining: natural,
    resetMs: natural,
  }),
  fc.constantFrom<Result>({ type: 'wrongType' }, { type: 'undecided' }),
  fc.record({ type: fc.constant('deleted' as const), existed: fc.constant(true), header: value }),
  fc.constantFrom<Result>({ type: 'notANumber' }, { type: 'overflow' }, { type: 'done' }, { type: 'absent' }),
  fc.record({ type: fc.constant('sessionOpened' as const), session }),
  fc.record({ type: fc.constant('entry' as const), version: natural, value, expiresAt: natural }),
  fc.record({
    type: fc.constant('page' as const),
    entries: fc.array(
      fc.record(
        { key, version: positive, value, expiresAt: natural, pinned: fc.constant(true as const) },
        { requiredKeys: ['key', 'version', 'value', 'expiresAt'] },
      ),
      { maxLength: 4 },
    ),
    next: fc.option(fc.record({ slot: fc.nat(limits.slots - 1), after: bytes(9) })),
  }),
  fc.record({
    type: fc.constant('keys' as const),
    keys: fc.array(fc.record({ key, kind: fc.constantFrom(...keyKinds), isExpiring: fc.boolean() }), {
      maxLength: 4,
    }),
    examined: fc.nat(),
    next: fc.option(fc.record({ slot: fc.nat(limits.slots - 1), after: bytes(9) })),
  }),
  fc.record({
    type: fc.constant('counts' as const),
    databases: fc.option(
      fc.array(fc.record({ database: fc.nat(31), keys: natural, expiring: natural, isExact: fc.boolean() }), {
        maxLength: 32,
      }),
    ),
    next: fc.option(fc.record({ slot: fc.nat(limits.slots - 1), after: bytes(9) })),
  }),
  ascendingSlots(0).chain((holds) =>
    fc.record({
      type: fc.constant('slots' as const),
      holds: fc.constant(holds),
      digests: fc.oneof(fc.constant([]), sealsOf(holds)),
    }),
  ),
)

const refusals = [
  'MOVED',
  'SESSION_EXPIRED',
  'SESSION_WINDOW',
  'STALE',
  'LATE',
  'UNKNOWN_COMMAND',
  'SESSIONS_FULL',
  'OUT_OF_ORDER',
] as const
export const answer: fc.Arbitrary<Answer> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ type: fc.constant('applied' as const), position, result }) },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('refused' as const),
      code: fc.constantFrom(...refusals),
      position,
    }),
  },
)

export const configuration: fc.Arbitrary<Configuration> = fc
  .uniqueArray(positive, { maxLength: 9 })
  .chain((ids) =>
    fc.tuple(fc.constant(ids.toSorted((a, b) => a - b)), fc.array(fc.nat(4), { minLength: 9, maxLength: 9 })),
  )
  .map(([ids, roles]) => {
    const having = (...wanted: number[]) => ids.filter((_, at) => wanted.includes(roles[at] ?? 0))
    // 0 voter, 1 voter on both sides, 2 outgoing, 3 outgoing and next learner, 4 learner.
    const voters = having(0, 1)
    const joint = voters.length > 0
    return {
      voters,
      outgoing: joint ? having(1, 2, 3) : [],
      learners: joint ? having(4) : having(2, 3, 4),
      learnersNext: joint ? having(3) : [],
    }
  })

export const shardMap: fc.Arbitrary<ShardMap> = fc
  .record({
    clusterId: identity,
    epoch: natural,
    nodes: fc.uniqueArray(fc.record({ dirId: identity, name, peerAddress: name, clientAddress: name }), {
      maxLength: 4,
      selector: (node) => node.name,
    }),
    groups: fc.uniqueArray(
      fc.record({
        group,
        foundedAt: natural,
        incarnations: fc.uniqueArray(fc.integer({ min: 1, max: 1_000 }), { maxLength: 4 }),
        founders: fc.uniqueArray(fc.integer({ min: 1, max: 1_000 }), { maxLength: 4 }),
        change: fc.option(
          fc.record({ id: positive, cancelled: fc.boolean(), term: natural, keep: fc.nat(4) }),
        ),
      }),
      {
        maxLength: 4,
        selector: (entry) => entry.group,
      },
    ),
    removed: fc.uniqueArray(identity, { maxLength: 3 }),
    leaves: fc.nat(2),
    cuts: fc.array(fc.nat(limits.slots), { maxLength: 6 }),
  })
  .map(({ clusterId, epoch, nodes, groups, removed, leaves, cuts }) => {
    const ascending = (list: number[]): number[] => list.toSorted((a, b) => a - b)
    const slots = new Uint32Array(limits.slots)
    for (const [at, cut] of cuts.entries()) slots.fill(groups[at]?.group ?? 0, cut)
    return {
      clusterId,
      epoch,
      nodes,
      nextIncarnation: 1_001,
      bytesMax: epoch,
      leaving: nodes.slice(0, leaves).map((node) => node.dirId),
      removed: removed.filter((dirId) => nodes.every((node) => node.dirId !== dirId)),
      groups: groups
        .toSorted((a, b) => a.group - b.group)
        .map((entry) => {
          const incarnations = entry.incarnations.slice(0, nodes.length)
          const { change } = entry
          const target = ascending(incarnations).slice(0, change?.keep ?? 0)
          return {
            group: entry.group,
            foundedAt: entry.foundedAt,
            founders: ascending(entry.founders),
            change:
              change === null || target.length === 0
                ? null
                : { id: change.id, target, cancelled: change.cancelled, term: change.term },
            replicas: incarnations.map((incarnation, at) => ({ incarnation, node: nodes[at]?.dirId ?? '' })),
          }
        }),
      slots,
    }
  })

export const protocolRange = fc
  .tuple(positive, positive)
  .map(([a, b]) => ({ protocolMin: Math.min(a, b), protocolMax: Math.max(a, b) }))
export const features = fc.nat(U32_MAX)
