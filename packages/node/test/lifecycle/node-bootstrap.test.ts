// How a cluster forms, whatever crashes, and which nodes are never let back in.
import {
  decodePeerFrame,
  encodePeerFrame,
  LEVEL,
  type PeerHello,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  peerFeatures,
} from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { PeerHandshake } from '../../src/replication/links/handshake.ts'
import { TestCluster } from '../support/cluster.ts'
import { isIn } from '../support/members.ts'
import { clientAddress, type Machine, peerAddress } from '../support/machine.ts'
import { valueIn, written } from '../support/test-client.ts'

/** Enough steps for the founding note, the first replica, the identity, the map and the first entries of the meta group. */
const STEPS = 30

const clusterIds = (cluster: TestCluster): Set<string | null | undefined> =>
  new Set(cluster.machines.map((machine) => machine.status()?.clusterId))

/** Kills the founder at its nth disk operation, counted from the founding note. Returns how many operations there were. */
function crashAtFounding(founder: Machine, nth: number, powerLoss: boolean): { count: number } {
  const seen = { count: 0 }
  founder.disk.onBoundary = (_, file) => {
    if (seen.count === 0 && !file.includes('founding')) return
    seen.count += 1
    if (seen.count === nth) founder.crash({ powerLoss })
  }
  return seen
}

async function foundedWithCrash(nth: number, powerLoss: boolean): Promise<boolean> {
  const cluster = new TestCluster({ seed: nth })
  const founder = cluster.machine('n1')
  crashAtFounding(founder, nth, powerLoss)
  cluster.start()
  await cluster.until('the founder crashed or the cluster serves', () => {
    return !founder.process.alive || (cluster.leader()?.shard(1)?.slots ?? 0) > 0
  })
  if (founder.process.alive) return false
  founder.disk.onBoundary = null
  await cluster.run(nth % 3 === 0 ? 0 : 500)
  founder.start()
  const leader = await cluster.served()
  await cluster.until('all are in', () => cluster.machines.every((machine) => machine.shard(1) !== null))
  expect(clusterIds(cluster).size).toBe(1)
  expect(founder.status()?.level?.cluster).toBe(LEVEL)
  for (const machine of cluster.machines) expect([machine.halted, machine.refused]).toEqual([null, null])
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  expect(written(await cluster.wait(client.set('a', '1')))).toBe(true)
  return true
}

describe('bootstrap', () => {
  it('a node that waits to bootstrap logs which nodes it is waiting for', async () => {
    const cluster = new TestCluster()
    const machine = cluster.machine('n1')
    machine.start()
    await cluster.run(12_000)
    const waits = machine.saw('bootstrap_waits')
    expect(waits).toHaveLength(2)
    expect(waits[0]).toMatchObject({ nodes: ['n2', 'n3'].map((name) => `${name} at ${peerAddress(name)}`) })
    for (const name of ['n2', 'n3']) cluster.machine(name).start()
    await cluster.served()
    await cluster.run(12_000)
    expect(machine.saw('bootstrap_waits')).toHaveLength(2)
  })

  it('a node that joins at a client port logs which port it needs', async () => {
    const cluster = new TestCluster()
    cluster.machine('n1').start()
    const newcomer = cluster.machine('n2')
    newcomer.start({ bootstrap: [], join: [clientAddress('n1')] })
    await cluster.run(6_000)
    expect(newcomer.saw('bootstrap_waits')).toMatchObject([
      { reason: expect.stringContaining('--join takes the peer addresses (--peer-listen)') },
    ])
  })

  it('bootstrap ends in exactly one serving cluster if the founder crashes at any step', async () => {
    let nth = 1
    while (nth <= STEPS && (await foundedWithCrash(nth, nth % 2 === 0))) nth += 1
    expect(nth).toBeGreaterThan(15)
  })

  it('A11: a wiped node restarted with its old flags joins as a new node and never votes as its former self', async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    const client = await cluster.client(leader.name)
    await cluster.wait(client.open())
    const clusterId = leader.status()?.clusterId
    // The node named first would form a cluster.
    const wiped = cluster.machine('n1')
    const former = wiped.status()
    const incarnations = former?.shards.map((one) => one.incarnation) ?? []
    const [victim] = cluster.machines.filter((machine) => machine !== wiped)
    wiped.crash({ powerLoss: true })
    wiped.wipe()
    wiped.start()
    await cluster.until('it is a member again', () => wiped.status()?.clusterId != null)
    expect(wiped.status()?.clusterId).toBe(clusterId)
    expect(wiped.status()?.dirId).not.toBe(former?.dirId)
    // The victim crashes before the wiped node can have become a voter of the meta group in its own right.
    victim?.crash({ powerLoss: false })
    await cluster.run(5_000)
    // One voter of three and an unknown peer are left, so nobody may lead.
    expect(cluster.leader()).toBe(null)
    expect(cluster.leader(0)).toBe(null)
    expect(incarnations.length).toBe(2)
    // A change of the meta group may have begun with the wiped node. It then has a new replica, which is in no configuration yet
    // and does not campaign.
    for (const shard of wiped.status()?.shards ?? []) {
      expect(incarnations).not.toContain(shard.incarnation)
      expect(shard).toMatchObject({ group: 0, role: 'follower', voters: [], lastIndex: 0 })
    }
  })

  it('A11: a wiped first node does not form a second cluster while it cannot reach the other nodes', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    const clusterId = cluster.machine('n2').status()?.clusterId
    const wiped = cluster.machine('n1')
    wiped.crash({ powerLoss: true })
    wiped.wipe()
    cluster.isolate('n1')
    wiped.start()
    await cluster.run(5_000)
    expect(wiped.status()?.clusterId).toBe(null)
    cluster.heal()
    await cluster.until('it has joined', () => wiped.status()?.clusterId != null)
    expect(wiped.status()?.clusterId).toBe(clusterId)
  })

  it('a blank node joins even if the only map that it is sent arrives while it is still starting', async () => {
    const cluster = new TestCluster()
    cluster.start()
    const late = cluster.machine('n3')
    await cluster.until('it is in the map', () => cluster.machine('n1').saw('cluster_formed').length > 0)
    late.crash({ powerLoss: false })
    await cluster.run(1_000)
    type Begin = (this: PeerHandshake, ...given: Parameters<PeerHandshake['begin']>) => Promise<void>
    const begin: unknown = Reflect.get(PeerHandshake.prototype, 'begin')
    const slow = vi.spyOn(PeerHandshake.prototype, 'begin').mockImplementation(async function (
      this: PeerHandshake,
      ...given
    ) {
      await cluster.sleep(600)
      return (begin as Begin).apply(this, given)
    })
    late.start()
    await cluster.until('it has joined', () => late.saw('cluster_joined').length > 0)
    expect(slow).toHaveBeenCalledTimes(1)
    slow.mockRestore()
  })

  it('a node joins through a member that hosts no replica of the meta group', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'] })
    await cluster.formed()
    const outside = cluster.machines.find((one) => one.shard(0) === null)
    const joined = cluster.extra('n5')
    cluster.machines.push(joined)
    joined.start({ bootstrap: [], join: [peerAddress(outside?.place ?? '')] })
    await cluster.until('it is in the map', () => isIn(cluster, 'n5'))
    expect(joined.saw('cluster_joined')).toHaveLength(1)
  })

  it('a node that is not in its bootstrap list joins the listed nodes, even if it starts before them', async () => {
    const cluster = new TestCluster()
    const first = [...cluster.machines]
    const later = cluster.extra('n9')
    cluster.machines.push(later)
    later.start({ bootstrap: cluster.flags() })
    for (const machine of first) machine.start()
    await cluster.until('it is a member', () => later.status()?.clusterId != null)
    expect(later.status()?.clusterId).toBe(cluster.machine('n1').status()?.clusterId)
  })

  it('a node that starts before the cluster has formed still joins the cluster', async () => {
    const cluster = new TestCluster()
    const [first] = cluster.machines
    first?.start()
    const joined = cluster.join('n4')
    await cluster.run(1_000)
    for (const machine of cluster.machines) if (machine !== first && machine !== joined) machine.start()
    await cluster.until('it is in the map', () => isIn(cluster, 'n4'))
    expect(joined.saw('cluster_joined')).toHaveLength(1)
  })

  it('F4: nodes of different clusters reject each other', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    const hello: PeerHello = {
      type: 'hello',
      protocolMin: PROTOCOL_VERSION_MIN,
      protocolMax: PROTOCOL_VERSION_MAX,
      features: peerFeatures(),
      dirId: 'f'.repeat(32),
      boot: 1,
      clusterId: 'e'.repeat(32),
      mapEpoch: 1_000,
      name: 'n2',
      peerAddress: 'n9:7500',
      clientAddress: 'n9:7400',
      to: null,
      runId: 1,
      earlierRuns: [],
      recoveredLog: 0,
      channel: 'control',
      link: 1,
    }
    const heard: string[] = []
    const link = cluster.hub.networkFor('n9').dial(peerAddress('n1'), {
      opened: () => link.send(encodePeerFrame(hello)),
      frame: (bytes) => {
        const frame = decodePeerFrame(bytes)
        heard.push(frame.type === 'unwelcome' ? frame.code : frame.type)
      },
      closed: () => heard.push('closed'),
    })
    await cluster.until('it was sent away', () => heard.includes('closed'))
    expect(heard).toEqual(['WRONG_CLUSTER', 'closed'])
    // A whole node of another cluster now runs at the address of one of ours.
    const epoch = cluster.machine('n1').status()?.mapEpoch
    cluster.machine('n3').crash({ powerLoss: false })
    const unknownPeer = cluster.extra('n3')
    unknownPeer.start({ bootstrap: [{ name: 'n3', address: peerAddress('n3') }] })
    await cluster.until('it has its own cluster', () => unknownPeer.status()?.clusterId != null)
    await cluster.run(3_000)
    expect(unknownPeer.status()?.clusterId).not.toBe(cluster.machine('n1').status()?.clusterId)
    expect(cluster.machine('n1').status()?.mapEpoch).toBe(epoch)
    expect(unknownPeer.status()?.nodes.map((node) => node.name)).toEqual(['n3'])
  })
})

/** Checks that a restored copy is refused, however often a supervisor starts it. */
async function staysRefused(
  cluster: TestCluster,
  victim: Machine,
  copy: ReturnType<Machine['backup']>,
): Promise<void> {
  victim.restore(copy)
  for (let starts = 0; starts < 4; starts += 1) {
    victim.start()
    await cluster.until('it halted', () => victim.halted !== null || victim.refused !== null)
    expect(victim.halted ?? victim.refused).toMatchObject({
      code: 'RESTORED',
      message: expect.stringContaining('old copy') as string,
    })
    victim.crash({ powerLoss: false })
  }
}

describe('old copies of a directory', () => {
  it('a node started from a copy made while it ran gets RESTORED and halts, even with the leader unreachable (rule 10)', async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    const client = await cluster.client(leader.name)
    await cluster.wait(client.open())
    await cluster.wait(client.set('a', 'old'))
    const [victim] = cluster.followers()
    if (victim === undefined) throw new Error('a follower')
    const copy = victim.backup()
    for (let at = 0; at < 5; at += 1) await cluster.wait(client.set('a', `${at}`))
    await cluster.converged()
    await cluster.run(200)
    victim.crash({ powerLoss: false })
    cluster.isolate(leader.name)
    await staysRefused(cluster, victim, copy)
    cluster.heal()
    await cluster.served()
    const reader = await cluster.client((await cluster.served()).name)
    expect(valueIn(await cluster.wait(reader.get('a')))).toBe('4')
  })

  it('a node started from a copy made before it joined gets RESTORED and halts (rule 10)', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    // The fourth node waits until it is admitted.
    cluster.isolate('n4')
    const victim = cluster.join('n4')
    await cluster.run(500)
    const copy = victim.backup()
    cluster.heal()
    await cluster.until('it is in', () => isIn(cluster, 'n4'))
    // The members have met later runs than that of the copy, so that none of them takes it for the fourth node and calls it.
    for (let restarts = 0; restarts < 3; restarts += 1) {
      victim.crash({ powerLoss: false })
      victim.start()
      await cluster.until('it is back', () => victim.started)
      await cluster.run(500)
    }
    victim.crash({ powerLoss: false })
    await staysRefused(cluster, victim, copy)
    expect(victim.saw('bootstrap_refused')).not.toEqual([])
  })

  for (const restarts of [1, 2])
    it(`a node started from a copy that is ${restarts} boot(s) old gets RESTORED and halts (rule 10)`, async () => {
      const cluster = new TestCluster()
      const leader = await cluster.formed()
      const client = await cluster.client(leader.name)
      await cluster.wait(client.open())
      await cluster.wait(client.set('a', '1'))
      const [victim] = cluster.followers()
      if (victim === undefined) throw new Error('a follower')
      victim.crash({ powerLoss: false })
      const copy = victim.backup()
      for (let boot = 0; boot < restarts; boot += 1) {
        victim.start()
        await cluster.until('it is back', () => victim.shard(1)?.leader === leader.name)
        for (let at = 0; at < 5; at += 1) await cluster.wait(client.set('a', `${boot} ${at}`))
        await cluster.converged()
        await cluster.run(200)
        victim.crash({ powerLoss: false })
      }
      await staysRefused(cluster, victim, copy)
      expect(valueIn(await cluster.wait(client.get('a')))).toBe(`${restarts - 1} 4`)
    })
})

it('a new cluster begins at the newest level', async () => {
  // n4 is not in the meta group, so it learns the level only from the leader's broadcast.
  const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'] })
  await cluster.formed()
  for (const machine of cluster.machines) expect(machine.status()?.level?.cluster).toBe(LEVEL)
  expect(cluster.machines.flatMap((machine) => machine.saw('level_raised'))).toEqual([])
})

it('a node that peers refuse for a missing file of run ids names that file, and is accepted once it is back', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  const [machine] = cluster.followers()
  machine.crash({ powerLoss: false })
  machine.disk.disk.rename('/data/lives', '/data/late')
  machine.start()
  await cluster.until('it is refused', () => machine.halted !== null)
  expect(machine.halted).toMatchObject({ code: 'RESTORED', message: expect.stringContaining('"lives"') })
  machine.crash({ powerLoss: false })
  machine.disk.disk.rename('/data/late', '/data/lives')
  machine.start()
  await cluster.until('it follows a leader', () => (machine.shard(1)?.leader ?? null) !== null)
  await cluster.converged()
  expect(machine.halted).toBeNull()
})
