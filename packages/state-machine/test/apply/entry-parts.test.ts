// Compares a log entry that is applied in parts with the same effects in one section.
import { encodeSection, joinParts, type LoggedEffect, slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { plain } from '../support/plain.ts'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'

const keys = Array.from({ length: 12 }, (_, at) => new TextEncoder().encode(`{t}${at}`))
const slot = slotOf(keys[0])
const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) } as const

const effectsOn = fc
  .uniqueArray(
    fc.tuple(fc.nat(keys.length - 1), fc.option(fc.uint8Array()), fc.constantFrom(0, 5_000, 9_000)),
    {
      selector: ([at]) => at,
      minLength: 2,
    },
  )
  .map((changes) =>
    changes.map(([at, bytes, expiresAt]): LoggedEffect =>
      bytes === null
        ? { op: 'delete', key: keys[at] }
        : { op: 'put', key: keys[at], value: { type: 'bytes', bytes }, expiresAt, pinned: false },
    ),
  )

const sectionOf = (base: number, effects: LoggedEffect[]) =>
  ({ kind: 'effects', group: GROUP, base, programs: [{ attempt: null, slot, result, effects }] }) as const

function replicaWith(stored: LoggedEffect[], hotBytesMax: number): StateTestReplica {
  const replica = new StateTestReplica(hotBytesMax)
  replica.append(commandsEntry(1_000, foundAll(1)))
  replica.append(commandsEntry(1_000, sectionOf(1, stored)))
  replica.checkpoint()
  replica.restart()
  replica.isReported = true
  return replica
}

const inParts = (base: number, effects: LoggedEffect[]) => ({
  index: 3,
  term: 1,
  type: 'commands' as const,
  stamp: 2_000,
  payload: joinParts(effects.map((effect) => encodeSection(sectionOf(base, [effect])))),
})

it('a log entry in parts leaves the state and the reports of one section, and shows neither before its last part', async () => {
  await fc.assert(
    fc.property(
      effectsOn,
      effectsOn,
      fc.constantFrom(1, 2),
      fc.constantFrom(0, 2 ** 20),
      (stored, effects, base, hot) => {
        const [whole, parted] = [replicaWith(stored, hot), replicaWith(stored, hot)]
        whole.append(commandsEntry(2_000, sectionOf(base, effects)))
        const { state } = parted
        const position = () => [state.appliedIndex, state.lastVersion, state.stateHash()]
        const before = position()
        for (let left = effects.length; left > 1; left -= 1) {
          parted.apply(inParts(base, effects))
          expect([state.isPartlyApplied, ...position()]).toEqual([true, ...before])
        }
        parted.apply(inParts(base, effects))
        expect([state.isPartlyApplied, ...position()]).toEqual([
          false,
          3,
          whole.state.lastVersion,
          whole.state.stateHash(),
        ])
        expect(plain(state.changes)).toBe(plain(whole.state.changes))
        expect(plain(parted.read(keys, 2_000))).toBe(plain(whole.read(keys, 2_000)))
      },
    ),
    { numRuns: 40 },
  )
})

it('a partly applied state refuses to be read or frozen', () => {
  const effects = keys.map((key): LoggedEffect => ({ op: 'delete', key }))
  const replica = replicaWith(effects, 0)
  replica.apply(inParts(2, effects))
  const { state } = replica
  expect(() => state.beginRead(keys, 2_000)).toThrow('between two parts')
  expect(() =>
    state.beginCopy({ slots: [slot], after: new Uint8Array(0), limit: 1, bytesMax: 1, values: true }),
  ).toThrow('between two parts')
  expect(() => state.programRows().read(keys[0], '{t}0')).toThrow('outdated rows')
  expect(() => state.freeze()).toThrow('between two parts')
})

it.each<[string, (payload: Uint8Array) => Uint8Array]>([
  ['has only the mark', (payload) => payload.subarray(0, 1)],
  ['ends within its last part', (payload) => payload.subarray(0, -1)],
  ['has a byte after its last part', (payload) => Uint8Array.of(...payload, 0)],
])('a log entry in parts that %s is refused, and changes nothing', (_, damage) => {
  const effects = keys.map((key): LoggedEffect => ({ op: 'delete', key }))
  const replica = replicaWith(effects, 0)
  const before = replica.state.stateHash()
  const entry = inParts(2, effects)
  expect(replica.apply({ ...entry, stamp: 1_000, payload: damage(entry.payload) })).toMatchObject([
    [{ type: 'refused', code: 'UNKNOWN_COMMAND' }],
  ])
  expect([replica.state.isPartlyApplied, replica.state.stateHash()]).toEqual([false, before])
})
