import { expect, test } from 'vitest'
import { well } from '../../../dashboard/test/support/scenes.ts'
import { withProcesses } from '../../src/dev/demo-overview.ts'

const stopped = (...names: string[]) => names.map((name) => ({ name, order: 'start' as const }))

test('a poll from before the kill of the last node shows no totals', () => {
  expect(withProcesses(well, stopped('n1', 'n2'))).toMatchObject({
    totals: null,
    activity: null,
    findings: [{ what: 'n1, n2 are stopped' }],
    nodes: [{ state: 'stopped' }, { state: 'stopped' }],
  })
})

test('the totals stay while a node runs that "quorate dev" has not started', () => {
  expect(well.totals).not.toBeNull()
  expect(withProcesses(well, stopped('n1')).totals).toBe(well.totals)
})
