// The steps that a link's state allows.
import { expect, test } from 'vitest'
import {
  assertTransition,
  BLOCKED,
  isBlockedState,
  type LinkState,
  SILENT,
} from '../../src/link/link-state.ts'

const node = { name: 'n1', features: 0 }
const service = { node, afterId: 0 }
const retirement = { ...BLOCKED, holders: [] }
const ready: LinkState = { name: 'ready', service }
const paused: LinkState = { name: 'paused', service, fault: BLOCKED }
const suspended: LinkState = { name: 'suspended', node, retirement }
const draining: LinkState = { name: 'draining', retirement }

test.each<[string, LinkState, LinkState]>([
  ['cannot go from ready to suspended', ready, suspended],
  ['cannot go from draining to ready', draining, ready],
  ['does not end the period of service', paused, { name: 'ready', service: { node, afterId: 9 } }],
  ['keeps the fault', draining, { name: 'closing', retirement: { ...SILENT, holders: [] } }],
])('a wrong step fails its assertion: %s', (message, from, to) => {
  expect(() => assertTransition(from, to)).toThrow(message)
})

test('a link stays blocked from its pause until it has drained', () => {
  expect([ready, paused, suspended, draining].map(isBlockedState)).toEqual([false, true, true, true])
  expect(isBlockedState({ ...paused, fault: SILENT })).toBe(false)
})
