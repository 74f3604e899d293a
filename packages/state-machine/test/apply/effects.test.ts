// The effects of programs, and their reads, on a replica whose entries are only in the store.
import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

function put({ state }: StateTestReplica, name: string, integer: number, expiresAt = 0) {
  const key = bytes(name)
  const effects = [{ op: 'put', key, value: { type: 'integer', integer }, expiresAt, pinned: false }]
  const result = { type: 'program', status: 'replied', reply: bytes('') }
  return {
    kind: 'effects',
    group: GROUP,
    base: state.appliedIndex,
    programs: [{ attempt: null, slot: slotOf(key), result, effects }],
  }
}

function coldReplica(): StateTestReplica {
  const replica = new StateTestReplica(0)
  replica.append(commandsEntry(1, foundAll(1)))
  replica.append(commandsEntry(1, put(replica, 'a', 1, 10)))
  replica.append(commandsEntry(1, put(replica, 'b', 1, 20)))
  replica.checkpoint()
  replica.restart()
  return replica
}

it('a sweep removes the next expired key if effects in the same log entry overwrite the first expired key', () => {
  const replica = coldReplica()
  replica.append(commandsEntry(30, put(replica, 'a', 2), { kind: 'sweep', group: GROUP, limit: 1 }))
  expect(replica.state.removals.map(({ key }) => key)).toEqual([bytes('b')])
})

it.each([false, true])(
  'a program never sees a row that was overwritten while it was being fetched (checkpoint: %s)',
  (checkpoints) => {
    const replica = coldReplica()
    const keys = [bytes('a')]
    const rows = replica.state.programRows()
    expect(rows.read(keys[0], 'a')).toBeUndefined()
    const fetched = rows.rowKeys(keys).map((row) => replica.get(row))
    replica.append(commandsEntry(2, put(replica, 'a', 2)))
    if (checkpoints) replica.checkpoint()
    rows.complete(keys, fetched)
    expect(rows.isCurrent ? rows.read(keys[0], 'a').value.integer : 'outdated').toBe(
      checkpoints ? 'outdated' : 2,
    )
  },
)
