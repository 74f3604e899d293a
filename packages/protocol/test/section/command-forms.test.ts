import { expect, test } from 'vitest'
import { commandForms } from '../../src/command.ts'
import { OP_CHECK } from '../../src/section/command-flags.ts'

test('no two ops have the same number', () => {
  const codes = [OP_CHECK, ...Object.values(commandForms).map(({ code }) => code)]
  expect([...new Set(codes)]).toEqual(codes)
})

test('only the commands of the first release need no level', () => {
  const ops = Object.entries(commandForms).flatMap(([op, { level }]) => (level === 0 ? [op] : []))
  expect(ops).toEqual(['set', 'del', 'incr', 'touch', 'persist'])
})
