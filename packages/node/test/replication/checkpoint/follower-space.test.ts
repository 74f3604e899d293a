// A follower whose disk is fuller than the others (rule 52).
import { expect, it, onTestFinished, vi } from 'vitest'
import { EligibilityMonitor } from '../../../src/control/eligibility/eligibility-monitor.ts'
import { SnapshotReceiver } from '../../../src/replication/checkpoint/snapshot-receiver.ts'
import { Replica } from '../../../src/replication/group/replica.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { codeOf, valueIn, written } from '../../support/test-client.ts'

const MIB = 2 ** 20
/** The reserve of such a disk is 37.5 MiB. */
const DISK_BYTES = 100 * MIB
const VALUE = 'v'.repeat(20_000)

const leave = ({ disk }: Machine, freeBytes: number): void =>
  void (disk.capacityBytes = disk.usedBytes + freeBytes)
const lastIndexAt = (machine: Machine): number => machine.shard(1)?.lastIndex ?? NaN

async function startWithFollowerAt(freeBytes: number) {
  const cluster = new TestCluster()
  for (const { disk } of cluster.machines) disk.capacityBytes = DISK_BYTES
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const [full, other] = cluster.followers()
  leave(full, freeBytes)
  await cluster.run(1_200)
  const write = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1)
      expect(written(await cluster.wait(client.set(`k${at}`, VALUE)))).toBe(true)
  }
  return { cluster, client, leader, full, other, write }
}

it.each([
  ['the log', 2],
  ['a snapshot', 30],
])(
  'a nearly full follower takes no entries, and catches up from %s when it has space',
  async (source, writes) => {
    const { cluster, full, write } = await startWithFollowerAt(300_000)
    const before = lastIndexAt(full)
    await write(writes)
    await cluster.run(3_000)
    expect([full.halted, lastIndexAt(full), full.saw('entries_declined').length]).toEqual([null, before, 1])
    full.disk.capacityBytes = DISK_BYTES
    await cluster.converged()
    expect(full.saw('snapshot_installed').length > 0).toBe(source === 'a snapshot')
  },
)

it('a nearly full follower takes no entries after a restart either', async () => {
  const { cluster, full, write } = await startWithFollowerAt(2 * MIB)
  await write(2)
  const before = lastIndexAt(full)
  full.crash({ powerLoss: true })
  // Other files take the space, so the size of the disk stays the same.
  vi.spyOn(full.disk.disk, 'totalBytes').mockReturnValue(DISK_BYTES)
  full.start()
  await cluster.run(3_000)
  expect([full.halted, lastIndexAt(full)]).toEqual([null, before])
})

it('the leader makes few snapshots for a follower that refuses them', async () => {
  const { cluster, write } = await startWithFollowerAt(300_000)
  await write(90)
  await cluster.run(1_000)
  const receive = vi.spyOn(SnapshotReceiver.prototype, 'receive')
  onTestFinished(() => receive.mockRestore())
  await cluster.run(10_000)
  expect(new Set(receive.mock.calls.map(([{ snapshot }]) => snapshot.id)).size).toBe(1)
})

it('a follower that still has half of its reserve takes entries', async () => {
  const { cluster, full, write } = await startWithFollowerAt(25 * MIB)
  expect(full.status()?.lowOnSpace).toBe(true)
  await write(2)
  await cluster.converged()
})

it('a nearly full follower takes entries again, and votes, once the others are no quorum', async () => {
  const { cluster, leader, full, other, write } = await startWithFollowerAt(2 * MIB)
  await write(2)
  leader.crash({ powerLoss: false })
  await cluster.until('the other follower leads', () => cluster.leader() === other)
  await cluster.served()
  const client = await cluster.client(other.name)
  await cluster.wait(client.open())
  expect(valueIn(await cluster.wait(client.get('k1')))).toBe(VALUE)
  expect(codeOf(await cluster.wait(client.set('more', '1')))).toBe('refused DISK_FULL')
  expect(written(await cluster.wait(client.del('k1')))).toBe(true)
  await cluster.converged(1, [full, other])
})

it('a leader whose disk alone is full tells clients to retry until another node leads', async () => {
  const { cluster, client, leader } = await startWithFollowerAt(DISK_BYTES)
  // Without its transfers, the leader stays in the state that otherwise lasts for a round trip.
  const shed = vi.spyOn(EligibilityMonitor.prototype, 'shedLeadership').mockReturnValue()
  onTestFinished(() => shed.mockRestore())
  leave(leader, 2 * MIB)
  await cluster.run(1_200)
  expect(codeOf(await cluster.wait(client.set('a', '1')))).toBe('refused OVERLOADED')
  leave(cluster.followers()[0], 2 * MIB)
  await cluster.run(1_500)
  expect(codeOf(await cluster.wait(client.set('a', '1')))).toBe('refused DISK_FULL')
})

/** The node still answers heartbeats, and reports that it has space. */
function loseMessagesTo(machine: Machine): void {
  const receive = Reflect.get(Replica.prototype, 'receive')
  const incarnation = machine.shard(1)?.incarnation
  const lost = vi.spyOn(Replica.prototype, 'receive').mockImplementation(function (this: Replica, message) {
    if (message.to !== incarnation) receive.call(this, message)
  })
  onTestFinished(() => lost.mockRestore())
}

it('a nearly full follower takes the entries that do not commit without it, although the other nodes have space', async () => {
  const { cluster, client, leader, other, write } = await startWithFollowerAt(2 * MIB)
  await write(2)
  loseMessagesTo(other)
  expect(written(await cluster.wait(client.del('k0')))).toBe(true)
  expect(written(await cluster.wait(client.del('k1')))).toBe(true)
  expect(cluster.leader()).toBe(leader)
})

it('a group whose other follower gets no messages commits again with a nearly full follower that is far behind', async () => {
  const { cluster, client, full, other, write } = await startWithFollowerAt(15 * MIB)
  await write(70)
  const before = lastIndexAt(cluster.leader())
  loseMessagesTo(other)
  client.del('k0').catch(() => undefined)
  await cluster.until('the follower has caught up', () => (full.shard(1)?.commitIndex ?? 0) > before, 10_000)
  expect(full.halted).toBe(null)
})

it('a group keeps serving, and shrinks to its nearly full follower only when that has caught up (rule 9)', async () => {
  const { cluster, leader, full, write } = await startWithFollowerAt(300_000)
  await write(30)
  await cluster.wait((await cluster.served(0)).node.changeMembership(1, [full.name]))
  await cluster.run(3_000)
  await write(1)
  expect(leader.status()?.changes).toMatchObject([{ step: 'catching up' }])
  full.disk.capacityBytes = DISK_BYTES
  await cluster.until('it is the only voter', () => full.shard(1)?.voters.length === 1)
  expect(await cluster.served()).toBe(full)
})

it('a declining follower is not ready, and redirects stale reads while it hears a leader', async () => {
  const { cluster, client, leader, full } = await startWithFollowerAt(DISK_BYTES)
  await cluster.wait(client.set('k', 'old'))
  await cluster.converged()
  leave(full, 2 * MIB)
  await cluster.until('it declines', () => full.shard(1)?.declining === true)
  await cluster.wait(client.del('k'))
  // The follower must learn that the deletion committed without it, or it would consider itself needed.
  await cluster.run(1_500)
  const reader = await cluster.client(full.name)
  const read = () => cluster.wait(reader.relaxed({ consistency: 'stale', maxAge: null }, 'k'))
  expect(codeOf(await read())).toBe('refused TOO_OLD')
  expect(full.node?.readiness()).toContainEqual({
    name: 'shard 1',
    ok: false,
    detail: 'has no space for entries',
  })
  // The nodes still hear each other, so the follower goes on declining, but no election succeeds.
  const lost = vi.spyOn(Replica.prototype, 'receive').mockReturnValue()
  onTestFinished(() => lost.mockRestore())
  leader.crash({ powerLoss: false })
  leader.start()
  await cluster.run(2_000)
  expect(full.shard(1)).toMatchObject({ declining: true, leader: null })
  expect(valueIn(await read())).toBe('old')
})
