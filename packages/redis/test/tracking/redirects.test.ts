// REDIRECT, to a connection at the same node and at another.
import { describe, expect, it } from 'vitest'
import { IDS_PER_NODE } from '../../src/peers/peers.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { PortMesh } from '../support/port-mesh.ts'
import { startTrackingNodes } from '../support/tracking-ports.ts'

const { cluster, open, track } = await startTrackingNodes(['n1'])

/** The tracking connection is at node 1. */
async function redirectTo(node: 1 | 2) {
  const mesh = new PortMesh()
  const own = createSharedState(undefined, { link: mesh.link(1) })
  const other = createSharedState(undefined, { link: mesh.link(2) })
  const target = await open(node === 1 ? own : other)
  const { id } = Object.assign(target.client, { id: node * IDS_PER_NODE + 7 })
  await target.ask('SUBSCRIBE __redis__:invalidate')
  const reader = await track(`REDIRECT ${id}`, own)
  await reader.ask('GET a', 'GET b')
  return { mesh, own, id, target, reader, writer: await open() }
}

describe.each([1, 2] as const)('a target at node %i', (node) => {
  it('gets the invalidations as messages', async () => {
    const { id, target, reader, writer } = await redirectTo(node)
    await writer.ask('SET a 1')
    expect([await target.heard(6_000), await reader.ask('CLIENT GETREDIR')]).toEqual([
      'message __redis__:invalidate a',
      `:${id}`,
    ])
  })

  it('breaks the redirect when it closes', async () => {
    const { id, target, reader, writer } = await redirectTo(node)
    await target.ask('QUIT')
    await writer.ask('SET a 1')
    expect(await reader.heard()).toBe(`>tracking-redir-broken :${id}`)
    expect(await reader.ask('CLIENT TRACKINGINFO')).toContain('on broken_redirect')
  })

  it('drops all keys after it has changed its token, and the tracking connection is closed', async () => {
    const { target, reader, writer } = await redirectTo(node)
    await target.ask('RESET', 'HELLO 3 AUTH any other')
    await writer.ask('SET a 1')
    expect([await target.heard(5_000), reader.socket.destroyed]).toEqual(['>_', true])
  })

  it('does not exist for another token', async () => {
    const { own, id } = await redirectTo(node)
    const stranger = await open(own)
    expect(await stranger.ask('AUTH other', `CLIENT TRACKING ON REDIRECT ${id}`)).toMatch(/does not exist$/)
  })

  it('hears no new key after the tracking connection has changed its token', async () => {
    const { target, reader, writer } = await redirectTo(node)
    expect(await reader.ask('AUTH other', 'GET c')).toContain('tracking-redir-broken')
    await writer.ask('SET c 1', 'DEL c')
    expect(await target.heard()).toBe('message __redis__:invalidate a b message __redis__:invalidate $-1')
  })
})

it('an invalidation outlasts a short loss of contact between the nodes', async () => {
  const { mesh, target, writer } = await redirectTo(2)
  mesh.down.add(2)
  await writer.ask('SET a 1')
  expect(await target.heard(1_000)).toBe('')
  mesh.down.clear()
  expect(await target.heard(1_000)).toBe('message __redis__:invalidate a')
})

it('after a long loss of contact, the target drops all keys and the tracking connection is closed', async () => {
  const { mesh, target, reader } = await redirectTo(2)
  mesh.down.add(2)
  await cluster.until('the connection closes', () => reader.socket.destroyed, 5_000)
  expect(await target.heard(1_000)).toBe('message __redis__:invalidate $-1')
})

it("a restart of the target's node breaks the redirect, although a new connection has the same id", async () => {
  const { mesh, id, reader, writer } = await redirectTo(2)
  const successor = await open(createSharedState(undefined, { link: mesh.link(2) }))
  Object.assign(successor.client, { id })
  await successor.ask('SUBSCRIBE __redis__:invalidate')
  await writer.ask('SET a 1')
  expect([await reader.heard(), await successor.heard(1_000)]).toEqual([`>tracking-redir-broken :${id}`, ''])
})
