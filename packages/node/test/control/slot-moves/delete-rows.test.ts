// What a move leaves in a shard is deleted page by page, while the store has all of it until the next checkpoint.
import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { commandsEntry, foundFor, StateTestReplica } from '../../../../state-machine/test/support/replica.ts'
import { deleteRows } from '../../../src/control/slot-moves/delete-rows.ts'
import type { MovingShard } from '../../../src/shard/moving-shard.ts'

const ROWS = 6_000
const keys = Array.from({ length: ROWS }, (_, at) => new TextEncoder().encode(`{t}${at}`))
const slots = keys.slice(0, 1).map(slotOf)

it('deleteRows empties a slot without waiting for a checkpoint, and reads each row about once', async () => {
  const replica = new StateTestReplica(0)
  const group = replica.group
  const always = { type: 'always' } as const
  const value = { type: 'integer', integer: 1 } as const
  replica.append(commandsEntry(1, foundFor(keys, 5)))
  replica.append(commandsEntry(1, { kind: 'openSession', group, notAfter: 9 }))
  for (let first = 0; first < ROWS; first += 1_000) {
    const commands = keys.slice(first, first + 1_000).map((key, at) => {
      const sequence = first + at + 1
      return { op: 'set' as const, sequence, notAfter: 9, key, value, condition: always, ttl: 0 }
    })
    const session = { group, version: 1 }
    replica.append(commandsEntry(1, { kind: 'commands', group, session, ackedUpTo: first, commands }))
  }
  replica.checkpoint()
  const common = { group, move: 11, slots, digests: [], lastVersion: 0, clock: 0 }
  replica.append(commandsEntry(1, { kind: 'move', step: 'freeze', ...common }))

  let read = 0
  const shard: Pick<MovingShard, 'group' | 'state' | 'mayDelete' | 'propose' | 'versions'> = {
    group,
    state: replica.state,
    mayDelete: true,
    propose: (section) => Promise.resolve(replica.append(commandsEntry(1, section))[0]?.[0] ?? null),
    versions: (range) => {
      let step = replica.state.beginCopy({ ...range, bytesMax: 1e6, values: false })
      while (step.type === 'fetch') {
        const walked = replica.walk(step.walk)
        read += walked.rows.length
        step = replica.state.completeCopy(step.ticket, walked)
      }
      return Promise.resolve(step.page)
    },
  }
  let calls = 0
  for (let emptied: readonly number[] | null = []; emptied?.length === 0; calls += 1)
    emptied = calls > 20 ? null : await deleteRows(shard as MovingShard, 11, slots)
  expect(replica.state.slotOwner(slots[0] ?? 0).state).toBe('none')
  expect(calls).toBe(ROWS / 1_000)
  expect(read).toBeLessThan(2 * ROWS)
})
