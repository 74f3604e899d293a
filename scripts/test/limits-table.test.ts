import { expect, test } from 'vitest'
import { limitNames } from '../../packages/redis-commands/src/limit-errors.ts'
import { limitTables } from '../tables/limits.ts'

test('the limits page explains every name that the error of a limit can carry', () => {
  const table = limitTables()['limits of Redis commands'] ?? ''
  expect(limitNames.filter((name) => !table.includes(`\`${name}\``))).toEqual([])
})
