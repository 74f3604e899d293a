import { expect, test } from 'vitest'
import { chooseColumns, COLUMNS_MAX } from '../src/columns.ts'
import { node } from './fixtures.ts'

const nodes = Array.from({ length: 300 }, (_, index) =>
  node(`n${index + 1}`, {
    readsPerSecond: index,
    ...(index === 7 ? { state: 'unreachable' } : {}),
    ...(index === 9 ? { isDiskFull: true } : {}),
  }),
)
const namesOf = (...given: Parameters<typeof chooseColumns>) =>
  chooseColumns(...given).shown.map(({ name }) => name)

test('of many nodes those in trouble and the busiest are shown, in the order of their names', () => {
  const { shown, more } = chooseColumns(nodes, '', false)
  expect(shown.map(({ name }) => name).slice(0, 4)).toEqual(['n8', 'n10', 'n291', 'n292'])
  expect([shown.length, more]).toEqual([COLUMNS_MAX, 300 - COLUMNS_MAX])
})

test('a name finds a node, and all are shown to those who ask', () => {
  expect(namesOf(nodes, ' N29 ', false)).toEqual([
    'n29',
    ...Array.from({ length: 10 }, (_, at) => `n29${at}`),
  ])
  expect(namesOf(nodes, '', true)).toHaveLength(300)
  expect(chooseColumns(nodes.slice(0, 3), '', false)).toEqual({ shown: nodes.slice(0, 3), more: 0 })
})
