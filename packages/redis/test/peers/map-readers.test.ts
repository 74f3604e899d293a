// A client loads the slot map from one node, and sends its keys to all of them.
import { expect, it } from 'vitest'
import { MapReaders } from '../../src/peers/map-readers.ts'
import { Peers } from '../../src/peers/peers.ts'
import { PortMesh } from '../support/port-mesh.ts'

it('every node knows the host and the library that have loaded the slot map', async () => {
  const mesh = new PortMesh()
  new MapReaders(new Peers(mesh.link(1))).add({ address: '::ffff:10.0.0.9:1234', library: 'ioredis' })
  const other = new MapReaders(new Peers(mesh.link(2)))
  expect(await other.has({ address: '10.0.0.9:99', library: 'ioredis' })).toBe(true)
  expect(await other.has({ address: '10.0.0.8:1234', library: 'ioredis' })).toBe(false)
  expect(await other.has({ address: '10.0.0.9:1234', library: 'redis-py' })).toBe(false)
})
