// Nodes whose logs go beyond segment 2^21, at which releases up to 0.7.0 halt (docs/internals/storage-formats.md, "node.json").
import {
  decodePeerFrame,
  LEVEL_MIN,
  PEER_LONG_LOGS,
  peerFrameTypes,
  VALUE_FILES_LEVEL,
} from '@quorate/protocol'
import { beginLogAt } from '@quorate/storage'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PeerHandshake } from '../../src/replication/links/handshake.ts'
import { TestCluster } from '../support/cluster.ts'
import { formatOf } from '../support/directory-format.ts'
import { DATA, type Machine } from '../support/machine.ts'
import { valueIn, written } from '../support/test-client.ts'

const LONG = 2 ** 21

/** Restarts the machines, with logs that go on at `segment` unless they are further. */
async function restart(cluster: TestCluster, machines: readonly Machine[], segment = 0): Promise<void> {
  for (const machine of machines) {
    machine.crash({ powerLoss: true })
    beginLogAt(machine.disk.disk, DATA, segment)
    machine.start()
  }
  await cluster.until('they have started', () => machines.every(({ started }) => started))
}

/** Writes the value under the keys 0 to `count - 1`, and waits until all nodes have them in a checkpoint. */
async function write(cluster: TestCluster, count: number, value: string): Promise<void> {
  const client = await cluster.client((await cluster.served()).name)
  await cluster.wait(client.open())
  for (let key = 0; key < count; key += 1)
    expect(written(await cluster.wait(client.set(`${key}`, value)))).toBe(true)
  await cluster.converged()
  await cluster.until('all is in a checkpoint', () =>
    cluster.machines.every((one) => one.shard(1)?.checkpointIndex === one.shard(1)?.lastIndex),
  )
  await cluster.run(200)
}

it('a cluster that has crossed segment 2^21 restarts with its keys and its level (rule 46)', async () => {
  const cluster = new TestCluster({ settings: { initialLevel: LEVEL_MIN } })
  await cluster.formed()
  await write(cluster, 1, 'before')
  await restart(cluster, cluster.machines, LONG - 4)
  expect(cluster.machines.map(formatOf)).toEqual(['7', '7', '7'])
  const value = 'v'.repeat(40_000)
  await write(cluster, 8, value)
  expect(cluster.machines.map(formatOf)).toEqual(['10', '10', '10'])
  // The hellos of the second start also list an earlier run with a long log.
  for (let start = 0; start < 2; start += 1) {
    await restart(cluster, cluster.machines)
    const reader = await cluster.client((await cluster.served()).name)
    for (let key = 0; key < 8; key += 1) expect(valueIn(await cluster.wait(reader.get(`${key}`)))).toBe(value)
  }
  for (const machine of cluster.machines) {
    expect(Buffer.from(machine.disk.readFile(`${DATA}/node.json`)).toString()).toContain('"levelFormat": 7')
    expect(machine.status()?.log.lifetimeUsed).toBeCloseTo(LONG / 2 ** 32, 6)
  }
})

it.each([
  ['before segment 2^21', LONG - 4, '9', 8, 40_000],
  ['one write ago, near the last segment', 2 ** 32 - 1_000, '10', 1, 1],
])(
  'a copy of a long log that was made %s gets RESTORED (rule 10)',
  async (_, segment, format, writes, bytes) => {
    const cluster = new TestCluster({ settings: { initialLevel: VALUE_FILES_LEVEL - 1 } })
    await cluster.formed()
    const n3 = cluster.machine('n3')
    await restart(cluster, [n3], segment)
    await write(cluster, 1, 'before')
    expect(formatOf(n3)).toBe(format)
    const copy = n3.backup()
    await write(cluster, writes, 'v'.repeat(bytes))
    expect(formatOf(n3)).toBe('10')
    n3.crash({ powerLoss: false })
    n3.restore(copy)
    for (let start = 0; start < 3; start += 1) {
      n3.start()
      await cluster.until('it has halted', () => (n3.halted ?? n3.refused) !== null)
      expect(n3.halted ?? n3.refused).toMatchObject({ code: 'RESTORED' })
      n3.crash({ powerLoss: false })
    }
  },
)

it('a node with a long log works beside an older release until its next start, and then both log why not', async () => {
  const hello: PeerHandshake['hello'] = Reflect.get(PeerHandshake.prototype, 'hello')
  const spy = vi.spyOn(PeerHandshake.prototype, 'hello').mockImplementation(function (
    this: PeerHandshake,
    to,
  ) {
    const own = hello.call(this, to)
    return own.name === 'n1' ? { ...own, features: own.features - PEER_LONG_LOGS } : own
  })
  onTestFinished(() => spy.mockRestore())
  const cluster = new TestCluster()
  await cluster.formed()
  const [n1, n3] = [cluster.machine('n1'), cluster.machine('n3')]
  const reported = new Map<string, number>()
  cluster.hub.setFault((from, to, bytes) => {
    const frame = from === 'n3' && bytes[0] === peerFrameTypes.heartbeat ? decodePeerFrame(bytes) : null
    if (frame?.type === 'heartbeat') reported.set(to, Math.max(reported.get(to) ?? 0, frame.syncedLog))
    return [0.2]
  })
  await restart(cluster, [n3], LONG)
  await write(cluster, 1, 'value')
  expect(reported.get('n1')).toBe(Number.MAX_SAFE_INTEGER)
  expect(reported.get('n2')).toBeGreaterThan(2 ** 53)
  expect(n3.saw('peer_too_old')).toEqual([])

  await restart(cluster, [n3])
  await cluster.until('n1 is refused', () => n1.saw('peer_refused').length > 0)
  const reason = expect.stringContaining('2^21 log segments') as string
  expect(n1.saw('peer_refused')).toMatchObject([{ message: reason }])
  expect(n3.saw('peer_too_old')).toMatchObject([{ name: 'n1', hint: reason }])
})
