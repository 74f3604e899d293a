// Queries on as many clients as a port accepts.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { newClient } from '../../src/context.ts'
import { ClientDirectory, type DirectoryEntry } from '../../src/peers/client-directory.ts'
import { IDS_PER_NODE, Peers } from '../../src/peers/peers.ts'
import type { ListedClient } from '../../src/state/server-info.ts'
import { PortMesh } from '../support/port-mesh.ts'
import { testRuntime } from '../support/test-runtime.ts'

const deps = { runtime: testRuntime, now: () => 0 }

/** Returns a directory without clients. Its peer has `count` clients, and calls `visit` whenever it describes one of them. */
function directoryBeside(count: number, visit: () => void = () => undefined): ClientDirectory {
  const mesh = new PortMesh()
  const peer = new ClientDirectory(new Peers(mesh.link(65_535)), deps)
  const listed: ListedClient = {
    ...newClient(peer.nextId(), '192.168.100.100:54321', 0),
    name: 'w'.repeat(64),
    count: () => 0,
    localAddress: '192.168.100.200:7450',
    activeAt: 0,
    command: 'bzpopmin',
    queued: -1,
    watchedKeys: 0,
  }
  const entryOf = (): DirectoryEntry => ({
    token: null,
    client: listed,
    get listed() {
      visit()
      return listed
    },
  })
  peer.addPort(new Set(Array.from({ length: count }, entryOf)))
  return new ClientDirectory(new Peers(mesh.link(1)), deps)
}

it('CLIENT LIST shows all 10,000 clients of a peer, although their names have 64 bytes', async () => {
  const lines = await directoryBeside(10_000).queryCluster({ action: 'list' }, null)
  expect(lines.length).toBe(10_000)
  expect(lines.at(-1)).toMatch(
    /^id=655350000000001 .* multi=-1 watch=0 qbuf=0 .* events=r cmd=bzpopmin .*\n$/,
  )
})

it('a node lets the event loop turn while it describes its clients', async () => {
  const count = { visits: 0 }
  const directory = directoryBeside(1_000, () => {
    count.visits += 1
    // The first client takes longer than a time slice.
    if (count.visits === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
  })
  const lines = directory.queryCluster({ action: 'list' }, null)
  while (count.visits === 0) await nextTurn()
  expect(count.visits).toBeLessThan(1_000)
  expect(await lines).toHaveLength(1_000)
})

it('client ids that wrap around skip those of open connections', () => {
  const directory = new ClientDirectory(new Peers(new PortMesh().link(1)), {
    ...deps,
    counterStart: IDS_PER_NODE - 2,
  })
  for (const counter of [1, 2, 4])
    directory.addPort(new Set([{ client: { id: IDS_PER_NODE + counter } } as DirectoryEntry]))
  const counters = Array.from({ length: 4 }, () => directory.nextId() - IDS_PER_NODE)
  expect(counters).toEqual([IDS_PER_NODE - 1, 0, 3, 5])
})
