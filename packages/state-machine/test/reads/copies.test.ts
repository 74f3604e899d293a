// Pages of a copy, by which slots are copied and purged (docs/internals/shards.md, "Moving slots").
import { slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { commandsEntry, foundFor, GROUP, StateTestReplica } from '../support/replica.ts'

const keys = Array.from({ length: 30 }, (_, at) => new TextEncoder().encode(`{t}${at + 10}`))
const slots = keys.slice(0, 1).map(slotOf)
const page = { slots, after: new Uint8Array(0), limit: 10, bytesMax: 1e6, values: false }

/** Returns a shard with all keys in its last checkpoint, and their slot frozen by move 11. */
function frozen(): StateTestReplica {
  const replica = new StateTestReplica(0)
  replica.append(commandsEntry(1, foundFor(keys, 5)))
  replica.append(commandsEntry(1, { kind: 'openSession', group: GROUP, notAfter: 9 }))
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
  const step = { kind: 'move', group: GROUP, step: 'freeze', move: 11, slots } as const
  replica.append(commandsEntry(1, { ...step, digests: [], lastVersion: 0, clock: 0 }))
  return replica
}

const purge = (replica: StateTestReplica, found: readonly Uint8Array[]): unknown =>
  replica.append(commandsEntry(1, { kind: 'purge', group: GROUP, move: 11, slots, keys: found }))

test('a copy page returns the remaining entries even if earlier rows were deleted since the last checkpoint', () => {
  const replica = frozen()
  const deleted: string[] = []
  for (let round = 0; round < 3; round += 1) {
    const found = replica.copy(page).entries.map(({ key }) => key)
    deleted.push(...found.map((key) => Buffer.from(key).toString()))
    purge(replica, found)
  }
  expect(deleted).toEqual(keys.map((key) => Buffer.from(key).toString()))
  expect(replica.state.slotOwner(slots[0] ?? 0).state).toBe('none')
})

test('a copy page finds the next entry after its start key, skipping a row deleted since the last checkpoint', () => {
  const replica = frozen()
  const [place = page.after, deleted = page.after, wanted] = keys
  purge(replica, [deleted])
  expect(replica.copy({ ...page, after: place, limit: 1 }).entries.map(({ key }) => key)).toEqual([wanted])
})

test('a reconciliation can own a partly purged slot again only after the rest of its entries are purged', () => {
  const replica = frozen()
  purge(replica, keys.slice(0, 10))
  const step = (name: 'fence' | 'own'): unknown =>
    replica.append(
      commandsEntry(1, {
        kind: 'move',
        group: GROUP,
        step: name,
        move: 20,
        slots,
        digests: [],
        lastVersion: 0,
        clock: 0,
      }),
    )
  const owner = (): unknown => replica.state.slotOwner(slots[0] ?? 0)
  step('fence')
  expect(owner()).toMatchObject({ state: 'gone', epoch: 0 })
  step('own')
  expect(owner()).toMatchObject({ state: 'gone' })
  replica.append(commandsEntry(1, { kind: 'purge', group: GROUP, move: 20, slots, keys: keys.slice(10) }))
  step('own')
  expect(owner()).toMatchObject({ state: 'owned', epoch: 20 })
  expect(replica.copy(page).entries).toEqual([])
})
