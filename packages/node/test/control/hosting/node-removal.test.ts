// A replica that was removed from its group learns that, says nothing more, and nothing brings it back.
import { decodePeerFrame } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { STATE } from '../../support/machine.ts'
import { assign, equal, isIn, isOpen, namesOf, rowsOf, settled } from '../../support/members.ts'
import { written } from '../../support/test-client.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 240_000 })

/** Kind of the store's own rows, which name the generation of each group's rows. */
const HEAD_KIND = 254

async function loaded(): Promise<{ cluster: TestCluster; writer: Writer }> {
  const cluster = new TestCluster()
  await cluster.formed()
  cluster.join('n4')
  await cluster.until('the fourth is in', () => isIn(cluster, 'n4'))
  const writer = new Writer(cluster, 1)
  writer.start()
  await writer.more(10)
  return { cluster, writer }
}

describe('a removed replica', () => {
  it('F5: a replica that was removed while down deletes its rows on return, and no log replay revives it', async () => {
    const { cluster, writer } = await loaded()
    const gone = cluster.machines.find((machine) => machine.name !== 'n4' && machine !== cluster.leader(1))
    const rest = cluster.machines.filter((machine) => machine !== gone).map((machine) => machine.name)
    await cluster.until('it has rows', () => gone !== undefined && rowsOf(gone, 1) > 0)
    gone?.crash({ powerLoss: false })
    await assign(cluster, 1, rest)
    await cluster.until('the change is settled', () => !isOpen(cluster, 1))
    for (let boot = 0; boot < 3; boot += 1) {
      gone?.events.splice(0)
      gone?.start()
      await cluster.until(
        'it hosts the meta group',
        () => gone?.shard(0)?.leader !== null && gone?.shard(0) !== null,
      )
      await cluster.until('it is out of the shard', () => gone?.shard(1) === null)
      await cluster.run(500)
      expect(gone?.saw('replica_removed')).toHaveLength(boot === 0 ? 1 : 0)
      expect(gone?.saw('replica_created')).toEqual([])
      expect(gone !== undefined && rowsOf(gone, 1)).toBe(0)
      expect(gone?.halted).toBe(null)
      gone?.crash({ powerLoss: boot === 1 })
    }
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })

  it.each([0, 1, 2, 3, 4, 5, 6])(
    'G2: a removed replica with a corrupt head does not block its successor, even after a crash at step %d of removal',
    async (nth) => {
      const cluster = new TestCluster({ settings: { snapshotChunkBytes: 4_096 } })
      const leader = await cluster.formed()
      cluster.join('n4')
      await cluster.until('the fourth is in', () => isIn(cluster, 'n4'))
      const client = await cluster.client(leader.name)
      await cluster.wait(client.open())
      for (let at = 0; at < 60; at += 1)
        expect(written(await cluster.wait(client.set(`k${at}`, '.'.repeat(8_000))))).toBe(true)
      await cluster.until('the log was compacted', () => (leader.shard(1)?.firstIndex ?? 0) > 20)
      const rotten = cluster.machines.find((machine) => machine !== leader && machine.shard(1) !== null)
      if (rotten === undefined) throw new Error('nobody follows')
      rotten.crash({ powerLoss: false })
      expect(rotten.states.flipBit(STATE, (key) => key[12] === HEAD_KIND && key.at(-1) === 1)).toBe(true)
      rotten.start()
      await cluster.until('it is condemned', () => rotten.shard(1)?.state === 'condemned')
      const all = namesOf(cluster.machines)
      const rest = all.filter((name) => name !== rotten.name)
      let steps = 0
      rotten.disk.onBoundary = () => {
        if (rotten.shard(1) === null) steps += 1
        if (nth > 0 && steps === nth) rotten.crash({ powerLoss: false })
      }
      await assign(cluster, 1, rest)
      await cluster.until('it is out', () => rotten.shard(1) === null)
      if (nth > 0) {
        await cluster.until('it crashes', () => !rotten.process.alive)
        rotten.disk.onBoundary = null
        rotten.start()
      }
      await settled(cluster, 1, rest)
      await assign(cluster, 1, [...rest.slice(0, 2), rotten.name])
      await settled(cluster, 1, [...rest.slice(0, 2), rotten.name])
      await equal(cluster, 1)
      expect([rotten.halted, rotten.shard(1)?.state]).toEqual([null, 'live'])
    },
  )

  it('a replica whose node crashes at any step of its removal is gone with all its rows after the restart', async () => {
    const { cluster, writer } = await loaded()
    let nodes = ['n1', 'n2', 'n3']
    let crashes = 0
    // The record of the removal is written and synced; a third step may belong to something else.
    for (const [round, nth] of [1, 2, 3, 1, 2, 3, 1, 2].entries()) {
      const gone = cluster.machine(nodes.includes('n3') ? 'n3' : 'n4')
      nodes = gone.name === 'n3' ? ['n1', 'n2', 'n4'] : ['n1', 'n2', 'n3']
      await cluster.until('it has rows', () => rowsOf(gone, 1) > 0)
      await assign(cluster, 1, nodes)
      await cluster.until('it is out', () => gone.shard(1) === null && gone.process.alive)
      let steps = 0
      gone.disk.onBoundary = () => {
        steps += 1
        if (steps !== nth) return
        crashes += 1
        gone.crash({ powerLoss: round % 2 === 0 })
      }
      await cluster.run(50)
      gone.disk.onBoundary = null
      if (!gone.process.alive) gone.start()
      await settled(cluster, 1, nodes)
      await cluster.until('its rows are gone', () => rowsOf(gone, 1) === 0)
    }
    expect(crashes).toBeGreaterThan(5)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
    for (const machine of cluster.machines) expect(machine.halted).toBe(null)
  })

  it("a removed replica no longer counts towards its node's memory", async () => {
    const cluster = new TestCluster({ settings: { checkpointMsMin: 60_000, checkpointMsMax: 60_000 } })
    await cluster.formed()
    cluster.join('n4')
    await cluster.until('the fourth is in', () => isIn(cluster, 'n4'))
    const writer = new Writer(cluster, 1)
    writer.start()
    await writer.more(10)
    await writer.stop()
    const [gone] = cluster.followers().filter((machine) => machine.shard(1) !== null)
    const rest = cluster.machines.filter((machine) => machine !== gone).map((machine) => machine.name)
    expect(gone?.node?.measures()?.overlayBytes).toBeGreaterThan(0)
    await assign(cluster, 1, rest)
    await settled(cluster, 1, rest)
    expect(gone?.node?.measures()?.overlayBytes).toBe(0)
  })

  it('A12: a replica that was paused during its removal causes no election when it resumes', async () => {
    const { cluster, writer } = await loaded()
    const gone = cluster.machines.find(
      (machine) => machine.name !== 'n4' && machine !== cluster.leader(1) && machine !== cluster.leader(0),
    )
    const rest = cluster.machines.filter((machine) => machine !== gone).map((machine) => machine.name)
    gone?.process.pause()
    await assign(cluster, 1, rest)
    await cluster.until('the change is settled', () =>
      rest.every((name) => cluster.machine(name).status()?.changes.length === 0),
    )
    const term = cluster.leader(1)?.shard(1)?.term
    const leader = cluster.leader(1)
    gone?.process.resume()
    await cluster.run(5_000)
    expect(cluster.leader(1)).toBe(leader)
    expect(leader?.shard(1)?.term).toBe(term)
    expect(gone?.shard(1)).toBe(null)
    await writer.more(10)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })

  it('F4 A12: a removed replica whose node gets no new map learns of its removal from its former peers', async () => {
    const { cluster, writer } = await loaded()
    const gone = cluster.machines.find(
      (machine) => machine.name !== 'n4' && machine !== cluster.leader(1) && machine !== cluster.leader(0),
    )
    const former = gone?.shard(1)?.incarnation
    const rest = cluster.machines.filter((machine) => machine !== gone).map((machine) => machine.name)
    let reported = 0
    const toIt = (_: string, to: string): boolean => to === gone?.name
    cluster.hub.setFault((from, to, bytes) => {
      if (!toIt(from, to)) return [0.2]
      const frame = decodePeerFrameOrNull(bytes)
      if (frame?.type === 'excluded') reported += 1
      // Nothing of the meta group reaches the node: neither maps nor entries.
      const isMeta = frame?.type === 'messages' && frame.messages.some((message) => message.group === 0)
      return frame?.type === 'map' || frame?.type === 'snapshotChunk' || isMeta ? [] : [0.2]
    }, toIt)
    cluster.isolate(gone?.name ?? '')
    await assign(cluster, 1, rest)
    await cluster.until('the change is settled', () =>
      rest.every((name) => cluster.machine(name).status()?.changes.length === 0),
    )
    const term = cluster.leader(1)?.shard(1)?.term
    cluster.heal()
    await cluster.until('it is out of the shard', () => gone?.shard(1) === null)
    expect(reported).toBeGreaterThan(0)
    await cluster.until(
      'its record and its rows are dealt with',
      () => gone?.saw('replica_removed').length === 1,
    )
    expect(gone?.saw('replica_removed')).toMatchObject([{ group: 1, incarnation: former }])
    // The node's old map still names the replica, which brings nothing back.
    await cluster.run(2_000)
    expect(gone?.shard(1)).toBe(null)
    expect(cluster.leader(1)?.shard(1)?.term).toBe(term)
    cluster.hub.setFault(null)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })
})

function decodePeerFrameOrNull(bytes: Uint8Array): ReturnType<typeof decodePeerFrame> | null {
  try {
    return decodePeerFrame(bytes)
  } catch {
    return null
  }
}
