// A replica that applies splices, many of them in place, against one that gets each resulting value as a put.
import {
  COLLECTION_HEADER_BYTES,
  encodeLockValue,
  encodeOwnerRecord,
  type LoggedEffect,
  ownerKey,
  pageKey,
  pinnedDatabases,
  slotOf,
  type SpliceRange,
  writeCollectionHeader,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { afterAll, expect, it, vi } from 'vitest'
import { DatabaseCounts } from '../../src/databases/database-counts.ts'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { RecordArena } from '../../src/entries/record-arena.ts'
import { S3Fifo } from '../../src/eviction/s3-fifo.ts'
import { commandsEntry, foundFor, GROUP, StateTestReplica } from '../support/replica.ts'

const [{ prefix, slot }] = pinnedDatabases
const id = new Uint8Array(8).fill(7)
const lock = encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'a host' })
const keyOf = (name: string): Buffer => Buffer.concat([prefix, Buffer.from(name)])
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

function head(pageBytes: number): Buffer {
  const bytes = Buffer.alloc(COLLECTION_HEADER_BYTES + 60, 'members')
  writeCollectionHeader(bytes, { type: 'hash', id, length: 3, pageBytes })
  return bytes
}

/** The pages of a large value hold any bytes, also those of a head. */
const rows = [
  { key: keyOf('small'), first: head(0) },
  { key: keyOf('paged'), first: head(4_096) },
  { key: pageKey(slot, id, 1), first: Buffer.alloc(120, '\0page') },
  { key: pageKey(slot, id, 2), first: head(4_096) },
  { key: ownerKey(slot, id), first: encodeOwnerRecord({ key: keyOf('paged'), isDead: false, keepUntil: 0 }) },
  { key: keyOf('lock'), first: lock },
]

const retention = fc.record({
  expiresAt: fc.constantFrom(0, 5_000),
  pinned: fc.boolean(),
  entryClass: fc.constantFrom(undefined, 'kept' as const),
})
const range = fc.record({
  gap: fc.oneof(fc.nat(60), fc.constantFrom(0, 14, 23, 31)),
  removed: fc.oneof({ weight: 8, arbitrary: fc.nat(8) }, { weight: 1, arbitrary: fc.constant(200) }),
  growth: fc.constantFrom(0, 0, 0, -3, 2, 9),
  byte: fc.constantFrom(0, 0x41, 0xff),
})
const write = fc.record({
  row: fc.constantFrom(0, 2, ...rows.keys()),
  op: fc.constantFrom('splice', 'splice', 'splice', 'splice', 'splice', 'splice', 'put', 'delete'),
  ranges: fc.array(range, { minLength: 1, maxLength: 2 }),
  newRetention: fc.oneof({ weight: 6, arbitrary: fc.constant(null) }, { weight: 1, arbitrary: retention }),
})
type Write = typeof write extends fc.Arbitrary<infer One> ? One : never
type Retention = NonNullable<Write['newRetention']>
const step = fc.oneof(
  { weight: 5, arbitrary: fc.array(write, { minLength: 1, maxLength: 8 }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom('checkpoint', 'checkpoint', 'restart', 'settle', 'settle', 'flush'),
  },
)

function splice(old: Uint8Array, drawn: Write['ranges']): { ranges: SpliceRange[]; bytes: Buffer } {
  const ranges: SpliceRange[] = []
  const parts: Uint8Array[] = []
  let end = 0
  for (const { gap, growth, byte, ...wanted } of drawn) {
    const offset = Math.min(end + gap, old.length)
    const removed = Math.min(wanted.removed, old.length - offset)
    const inserted = Buffer.alloc(Math.max(0, Math.min(removed, 8) + growth), byte)
    ranges.push({ offset, removed, inserted })
    parts.push(old.subarray(end, offset), inserted)
    end = offset + removed
  }
  return { ranges, bytes: Buffer.concat([...parts, old.subarray(end)]) }
}

/** Keeps the values, and returns each write twice: as it is logged, and without a splice. */
class Writer {
  readonly stored = new Map<number, { bytes: Uint8Array; retention: Retention }>()
  readonly #firstRetention: Retention

  constructor(firstRetention: Retention) {
    this.#firstRetention = firstRetention
  }

  effectsOf({ row, op, ranges: drawn, newRetention }: Write): [LoggedEffect, LoggedEffect] {
    const { key, first } = rows[row]
    const old = this.stored.get(row)
    if (op === 'delete') {
      this.stored.delete(row)
      return [
        { op, key },
        { op, key },
      ]
    }
    const kept = newRetention ?? old?.retention ?? this.#firstRetention
    const { ranges, bytes } =
      op === 'put' || old === undefined ? { ranges: null, bytes: first } : splice(old.bytes, drawn)
    this.stored.set(row, { bytes, retention: kept })
    const put: LoggedEffect = { op: 'put', key, value: { type: 'bytes', bytes }, ...kept }
    return [ranges === null ? put : { op: 'splice', key, ranges, ...kept }, put]
  }
}

function replicaWith(hotBytesMax: number, isReported: boolean): StateTestReplica {
  const replica = Object.assign(new StateTestReplica(hotBytesMax), { isReported })
  replica.append(commandsEntry(1, foundFor([prefix], 1)))
  return replica
}

/** Counts, policies and marks of use are local to a replica and have no readers of their own, so their calls are compared. */
const spies = [
  vi.spyOn(S3Fifo.prototype, 'used'),
  vi.spyOn(RecordArena.prototype, 'setVisited'),
  vi.spyOn(DatabaseCounts.prototype, 'change'),
  vi.spyOn(DatabaseCounts.prototype, 'released'),
]

/** Among effects, only a splice in place calls `put` to replace a record. The general path calls `putHashed`. */
const tablePut = vi.spyOn(EntryTable.prototype, 'put')
let splicesInPlace = 0

afterAll(() => void vi.restoreAllMocks())

/** Applies the effects, and returns everything that they may have changed. */
function apply(replica: StateTestReplica, effects: readonly LoggedEffect[]): string {
  const { state } = replica
  const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) } as const
  const programs = [{ attempt: null, slot: slotOf(prefix), result, effects }]
  for (const spy of [...spies, tablePut]) spy.mockClear()
  replica.append(commandsEntry(1, { kind: 'effects', group: GROUP, base: state.appliedIndex, programs }))
  splicesInPlace += tablePut.mock.calls.filter(([replaced]) => replaced !== 0).length
  const { stats, lastVersion, changes, pageChanges, lockChanges, garbageCandidates, earliestDeadline } = state
  const reader = state.programRows()
  return shown({
    calls: spies.map(({ mock }) => mock.calls.map((args) => [...args])),
    entries: rows.map(({ key }) => reader.peek(key)),
    totals: [stats, lastVersion, earliestDeadline, state.slotContent(slot), state.flushes.of(slot)],
    kept: [state.eviction.keptBytes, state.eviction.keptBytesIn(slot)],
    reports: [changes, pageChanges, lockChanges, garbageCandidates],
  })
}

const shown = (value: unknown): string =>
  JSON.stringify(
    value,
    function (this: Record<string, unknown>, name, converted: unknown) {
      const original = this[name]
      return original instanceof Uint8Array ? hex(original) : converted
    },
    1,
  )

it('a splice in place has the effects of putting its result, also across checkpoints', async () => {
  const steps = fc.array(step, { minLength: 20, maxLength: 40 })
  await fc.assert(
    fc.property(
      fc.constantFrom(0, 1_000_000),
      fc.boolean(),
      retention,
      steps,
      (hotBytes, isReported, first, all) => {
        const replicas = [replicaWith(hotBytes, isReported), replicaWith(hotBytes, isReported)]
        const writer = new Writer(first)
        const applyBoth = (pairs: readonly (readonly LoggedEffect[])[]): void => {
          const [spliced, put] = replicas.map((replica, side) =>
            apply(
              replica,
              pairs.map((pair) => pair[side]),
            ),
          )
          expect(spliced).toBe(put)
        }
        for (const one of all) {
          if (Array.isArray(one)) applyBoth(one.map((drawn) => writer.effectsOf(drawn)))
          else if (one === 'flush') applyBoth([replicas.map(() => ({ op: 'flush', key: prefix }))])
          else
            for (const replica of replicas)
              if (one !== 'checkpoint') replica[one]()
              else if (replica.checkpointOpen) replica.release()
              else replica.freeze()
          expect(shown(replicas[0].storedRows)).toBe(shown(replicas[1].storedRows))
        }
      },
    ),
    { numRuns: 50 },
  )
  expect(splicesInPlace).toBeGreaterThan(100)
})

it('a splice that reaches beyond its page stops the replica', () => {
  const replica = replicaWith(0, false)
  const { key, first } = rows[2]
  const fields = { key, expiresAt: 0, pinned: false }
  apply(replica, [{ op: 'put', value: { type: 'bytes', bytes: first }, ...fields }])
  const ranges = [{ offset: first.length - 1, removed: 2, inserted: Buffer.alloc(0) }]
  expect(() => apply(replica, [{ op: 'splice', ranges, ...fields }])).toThrow(
    'a splice does not fit its entry',
  )
})

it('a splice that turns a head into a lock is reported as a lock', () => {
  const replica = replicaWith(0, false)
  const { key, first } = rows[0]
  const fields = { key, expiresAt: 0, pinned: true }
  apply(replica, [{ op: 'put', value: { type: 'bytes', bytes: first }, ...fields }])
  apply(replica, [
    { op: 'splice', ranges: [{ offset: 0, removed: first.length, inserted: lock }], ...fields },
  ])
  expect(replica.state.lockChanges.map((change) => change.lock?.claim.holder)).toEqual(['a host'])
})
