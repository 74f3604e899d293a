// What the node's service shows to clients.
import { expect, test } from 'vitest'
import { clientService } from '../src/client-service.ts'
import { ClientMeters } from '../src/fairness/client-meters.ts'
import type { NodeDeps } from '../src/lifecycle/node-deps.ts'
import type { NodeStatus } from '../src/status.ts'

const empty = { shards: [], near: { delays: [] }, busiestClients: [], heldClients: [] }
const deps = { fairQueuing: { meters: new ClientMeters(0) } } as NodeDeps

test('only an admin sees the token of a client whose near cache has delayed other clients', () => {
  const status = {
    ...empty,
    near: { delays: [{ address: 'web:1', token: 'billing' }] },
  } as unknown as NodeStatus
  const service = clientService(deps, { status: () => status, tokenUses: () => undefined })
  const delays = (isAdmin: boolean): unknown =>
    (JSON.parse(service.statusJson(isAdmin)) as NodeStatus).near?.delays
  expect(delays(true)).toEqual([{ address: 'web:1', token: 'billing' }])
  expect(delays(false)).toEqual([{ address: 'web:1', token: null }])
})

test('only an admin sees the token of a client that was throttled', () => {
  const status = { ...empty, heldClients: [{ address: 'web:1', token: 'batch' }] } as unknown as NodeStatus
  const service = clientService(deps, { status: () => status, tokenUses: () => undefined })
  expect(service.statusJson(true)).toContain('batch')
  expect(JSON.parse(service.statusJson(false))).toMatchObject({
    heldClients: [{ address: 'web:1', token: null }],
  })
})
