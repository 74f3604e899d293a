import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { LoggedCall, SlotEntry } from '../../../src/shared/check/command-log.ts'
import { checkSerialOrder, type SentCommand } from '../../../src/shared/check/serial-order.ts'
import { SingleCommands } from '../../../src/shared/check/single-commands.ts'
import { PINNED_DATABASE, storedKey } from '../../../src/shared/workload/program-calls.ts'

const QUOTA_BYTES = 1_000
const keyspace = { database: PINNED_DATABASE, slot: slotOf(storedKey(PINNED_DATABASE, '')) }

const call = (command: string): LoggedCall => ({ commands: [command.split(' ')], isTransaction: false })

/** By default, the entry is applied at 10 ms. */
const entry = (commands: readonly string[], rest: Partial<SlotEntry> = {}): SlotEntry => ({
  atMs: 10,
  clock: 1_000,
  calls: commands.map(call),
  events: null,
  pinnedBytes: 0,
  ...rest,
})

/** By default, the command is sent at 5 ms and answered at 15 ms. */
const sent = (command: string, reply: string, rest: Partial<SentCommand> = {}): SentCommand => ({
  ...call(command),
  isRead: false,
  version: 2,
  callMs: 5,
  previous: null,
  end: { reply, returnMs: 15 },
  ...rest,
})

const check = (entries: readonly SlotEntry[], commands: readonly SentCommand[] = []): string =>
  checkSerialOrder(new SingleCommands(keyspace, []), entries, commands, QUOTA_BYTES).join('\n')

it('a write must get the reply of its place in the log', () => {
  const log = [entry(['RPUSH l a', 'RPUSH l b'])]
  expect(check(log, [sent('RPUSH l a', ':1'), sent('RPUSH l b', ':2')])).toBe('')
  expect(check(log, [sent('RPUSH l a', ':2')])).toMatch(/got :2 .* but singly gets :1/)
})

it('one run explains only one reply', () => {
  const log = [entry(['RPUSH l a b', 'LPOP l', 'LPOP l'])]
  expect(check(log, [sent('LPOP l', '"b"'), sent('LPOP l', '"a"')])).toBe('')
  expect(check(log, [sent('LPOP l', '"a"'), sent('LPOP l', '"a"')])).toMatch(/singly gets "b"/)
})

it('a write runs once and during its call, or never if it was refused', () => {
  const log = [entry(['INCR n'])]
  expect(check(log, [sent('INCR n', ':1', { callMs: 11 })])).toMatch(/did not run/)
  expect(check([entry(['INCR n', 'INCR n'])], [sent('INCR n', ':1')])).toMatch(/ran 2 times/)
  expect(check(log, [sent('INCR n', '', { end: 'refused' })])).toMatch(/at most 0/)
  expect(check(log, [sent('INCR n', '', { end: 'unknown' })])).toBe('')
})

it('a reply must be in the protocol version of its own connection', () => {
  const log = [entry(['ZINCRBY z 1.5 m'])]
  expect(check(log, [sent('ZINCRBY z 1.5 m', ',1.5', { version: 3 })])).toBe('')
  expect(check(log, [sent('ZINCRBY z 1.5 m', ',1.5')])).toMatch(/singly gets "1.5"/)
})

it('the writes of a pipeline keep their order', () => {
  const first = sent('SADD s a', ':1')
  const pipeline = [first, sent('SADD s b', ':1', { previous: first })]
  expect(check([entry(['SADD s a', 'SADD s b'])], pipeline)).toBe('')
  expect(check([entry(['SADD s b', 'SADD s a'])], pipeline)).toMatch(/overtook/)
})

it('a read shows a state between its call and its return, with the fields of a hash in any order', () => {
  const log = [entry(['HSET h a 1 b 2'])]
  const read = (reply: string, callMs: number): string =>
    check(log, [sent('HGETALL h', reply, { isRead: true, callMs })])
  expect(read('[]', 5)).toBe('')
  expect(read('["b", "2", "a", "1"]', 11)).toBe('')
  expect(read('[]', 11)).toMatch(/no state explains/)
  expect(read('["a", "2", "b", "1"]', 11)).toMatch(/no state explains/)
})

it('a watched shard reports a key that one call creates and the next deletes', () => {
  const key = storedKey(PINNED_DATABASE, 's').toString('latin1')
  const reporting = (...states: boolean[]): string =>
    check([entry(['SADD s a', 'SADD s b', 'DEL s'], { events: states.map((exists) => ({ key, exists })) })])
  expect(reporting(true, false)).toBe('')
  expect(reporting()).toMatch(/missed a creation/)
  expect(reporting(true, true)).toMatch(/missed a deletion/)
})

it('a leading deletion does not let an addition pass the quota', () => {
  const full = { pinnedBytes: QUOTA_BYTES + 1 }
  const created = entry(['SET old 1', 'SADD s a'])
  expect(check([created, entry(['DEL old'], full)])).toBe('')
  expect(check([created, entry(['DEL old', 'SADD s b'], full)])).toMatch(/above the quota/)
})
