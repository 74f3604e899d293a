// What a backup takes out of a checkpoint is what the shard served at that moment, whatever its history and the pages.
import { limits, slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BadStateError, type CheckpointRow, FrozenEntries, rowKind } from '../src/index.ts'
import { commandsEntry, foundAll, foundFor, GROUP, StateTestReplica } from './support/replica.ts'
import { ShardScenarioRun } from './support/run-scenario.ts'
import { allKeys, allSteps } from './support/scenario.ts'

const all = new Uint8Array(limits.slots / 8).fill(0xff)
const bitsOf = (slots: readonly number[]): Uint8Array => {
  const bits = new Uint8Array(limits.slots / 8)
  for (const slot of slots) bits[slot >> 3] = (bits[slot >> 3] ?? 0) | (1 << (slot & 7))
  return bits
}

const compared = (left: CheckpointRow, right: Pick<CheckpointRow, 'kind' | 'slot' | 'key'>): number =>
  left.kind - right.kind || left.slot - right.slot || Buffer.compare(left.key, right.key)

/** Copies a stored checkpoint as a node does, and reports how many rows it has read. */
function copy({ storedRows, storedMachine }: StateTestReplica, wanted: Uint8Array, pageRows: number) {
  const left = storedRows.toSorted(compared)
  const frozen = new FrozenEntries(storedMachine ?? new Uint8Array(0), wanted)
  const entries = []
  let read = 0
  while (!frozen.isDone) {
    const page = left.splice(0, pageRows)
    read += page.length
    entries.push(...frozen.take(page))
    const last = page.at(-1)
    const place = last === undefined ? null : frozen.nextSeek(last)
    if (place === null) continue
    expect(last === undefined ? 1 : compared(last, place)).toBeLessThan(0)
    left.splice(0, left.filter((row) => compared(row, place) < 0).length)
  }
  return { frozen, entries, read }
}

test('a backup copy of a shard holds exactly its live entries, with their versions, deadlines and pins', async () => {
  const wantedKeys = fc.option(fc.subarray([...allKeys]), { nil: allKeys })
  await fc.assert(
    fc.property(allSteps, fc.integer({ min: 1, max: 9 }), wantedKeys, (steps, pageRows, keys) => {
      const run = new ShardScenarioRun(0)
      for (const step of steps) run.step(step)
      if (run.replica.checkpointOpen) run.replica.release()
      run.replica.checkpoint()
      const { model } = run
      const slots = new Set(keys.map(slotOf))
      const { frozen, entries } = copy(run.replica, bitsOf([...slots]), pageRows)
      const expected = model
        .entriesOf('served')
        .filter(([name]) => slots.has(slotOf(Buffer.from(name, 'hex'))))
      expect(frozen.count).toBe(expected.length)
      expect([frozen.clock, frozen.lastVersion]).toEqual([model.clock, model.lastVersion])
      const seen = entries.map(({ key, version, expiresAt, pinned }) => [
        Buffer.from(key).toString('hex'),
        { version, deadline: expiresAt, pinned },
      ])
      const alive = expected.filter(([, { deadline }]) => deadline === 0 || deadline > model.clock)
      expect(Object.fromEntries(seen)).toEqual(
        Object.fromEntries(
          alive.map(([name, { version, deadline, pinned }]) => [name, { version, deadline, pinned }]),
        ),
      )
      expect(seen).toHaveLength(alive.length)
    }),
    { numRuns: 60 },
  )
})

test('a backup copy of an empty shard is empty, and a copy of one slot skips the entries of other slots', () => {
  const replica = new StateTestReplica(0)
  replica.append(commandsEntry(1, foundAll(5)))
  replica.checkpoint()
  expect(copy(replica, all, 10).entries).toEqual([])
  replica.append(commandsEntry(1, { kind: 'openSession', group: GROUP, notAfter: 9 }))
  const keys = Array.from({ length: 500 }, (_, at) => new TextEncoder().encode(`k${at}`))
  const commands = keys.map((key, at) => ({
    op: 'set' as const,
    sequence: at + 1,
    notAfter: 9,
    key,
    value: { type: 'integer' as const, integer: at },
    condition: { type: 'always' as const },
    ttl: 0,
  }))
  const session = { group: GROUP, version: 1 }
  replica.append(commandsEntry(1, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }))
  replica.checkpoint()
  expect(copy(replica, all, 10).entries).toHaveLength(500)
  const slotRows = replica.storedRows.filter(({ kind }) => kind < rowKind.entry).length
  const { entries, read } = copy(replica, bitsOf([slotOf(keys[7] ?? new Uint8Array(1))]), 10)
  expect(entries.map(({ key }) => Buffer.from(key).toString())).toEqual(['k7'])
  expect(read).toBeLessThan(slotRows + 30)
})

test('a malformed row ends a backup copy with BadStateError', () => {
  const replica = new StateTestReplica(0)
  replica.append(commandsEntry(1, foundAll(5)))
  replica.checkpoint()
  const frozen = new FrozenEntries(replica.storedMachine ?? all, all)
  frozen.take(replica.storedRows)
  const key = new TextEncoder().encode('k')
  const row = { kind: rowKind.entry, slot: slotOf(key), key, value: Uint8Array.of(9, 9) }
  expect(() => frozen.take([row])).toThrow(BadStateError)
})

test('a backup copy omits slots that have left or are still arriving, although the shard stores their rows', () => {
  const [left = all, coming = all, own = all] = ['left', 'coming', 'own'].map((text) =>
    new TextEncoder().encode(text),
  )
  const replica = new StateTestReplica(0)
  const stringsIn = (): string[] =>
    copy(replica, all, 2).entries.map(({ key }) => Buffer.from(key).toString())
  const step = (name: 'freeze' | 'thaw' | 'expect', key: Uint8Array): void => {
    const section = { kind: 'move', group: GROUP, step: name, move: 11, slots: [slotOf(key)] } as const
    replica.append(commandsEntry(1, { ...section, digests: [], lastVersion: 0, clock: 0 }))
    replica.checkpoint()
  }
  replica.append(commandsEntry(1, foundFor([left, own], 5)))
  replica.append(commandsEntry(1, { kind: 'openSession', group: GROUP, notAfter: 9 }))
  const commands = [left, own].map((key, at) => ({
    op: 'set' as const,
    sequence: at + 1,
    notAfter: 9,
    key,
    value: { type: 'integer' as const, integer: at },
    condition: { type: 'always' as const },
    ttl: 0,
  }))
  const session = { group: GROUP, version: 1 }
  replica.append(commandsEntry(1, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }))
  step('freeze', left)
  expect(stringsIn()).toEqual(['own'])
  step('expect', coming)
  const staged = {
    key: coming,
    version: 9,
    value: { type: 'integer', integer: 1 },
    expiresAt: 0,
    pinned: false,
  } as const
  replica.append(commandsEntry(1, { kind: 'stage', group: GROUP, move: 11, entries: [staged], absent: [] }))
  replica.checkpoint()
  expect(replica.storedRows.filter(({ kind }) => kind === rowKind.entry)).toHaveLength(3)
  expect(stringsIn()).toEqual(['own'])
  step('thaw', left)
  expect(stringsIn().toSorted()).toEqual(['left', 'own'])
})
