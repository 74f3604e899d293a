import { expect, test } from 'vitest'
import { commandForms } from '../../src/command/command.ts'
import { OP_CHECK } from '../../src/section/command-flags.ts'

test('no two ops have the same op code', () => {
  const codes = [OP_CHECK, ...Object.values(commandForms).map(({ code }) => code)]
  expect([...new Set(codes)]).toEqual(codes)
})

test('only the commands of the first release can be used without a cluster level', () => {
  const ops = Object.entries(commandForms).flatMap(([op, { level }]) => (level === 0 ? [op] : []))
  expect(ops).toEqual(['set', 'del', 'incr', 'touch', 'persist'])
})
