// Nodes come back at other addresses than those under which they were known.
import { META_GROUP } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { clientAddress, type Machine, peerAddress } from '../../support/machine.ts'
import { valueIn, written } from '../../support/test-client.ts'

/** Forms a cluster with a value in it that has to outlive everything that follows. */
async function withValue(options: ConstructorParameters<typeof TestCluster>[0] = {}): Promise<TestCluster> {
  const cluster = new TestCluster(options)
  const client = await cluster.client((await cluster.formed()).name)
  await cluster.wait(client.open())
  expect(written(await cluster.wait(client.set('kept', 'yes')))).toBe(true)
  await cluster.converged(0)
  return cluster
}

/** Forms such a cluster with a fourth node, `n4`, that is no member of the meta group and therefore cannot correct the map. */
async function withBystander(options: Parameters<typeof withValue>[0] = {}): Promise<TestCluster> {
  const cluster = await withValue(options)
  const bystander = cluster.join('n4')
  await cluster.until('n4 has joined', () => isReportedEverywhere(cluster))
  expect(bystander.shard(META_GROUP)).toBeNull()
  return cluster
}

/** Stops machines, given by name, and moves them to these places for their next start. */
function move(cluster: TestCluster, places: Readonly<Record<string, string>>): Machine[] {
  const moved = Object.entries(places).map(([name, place]) => [cluster.machine(name), place] as const)
  for (const [machine] of moved) machine.crash({ powerLoss: false })
  for (const [machine, place] of moved) machine.place = place
  return moved.map(([machine]) => machine)
}

/** Returns whether every node's map has the present address of every node. */
function isReportedEverywhere(
  cluster: TestCluster,
  machines: readonly Machine[] = cluster.machines,
): boolean {
  return machines.every((machine) =>
    machines.every(({ name, place }) =>
      machine
        .status()
        ?.nodes.some(
          (node) =>
            node.name === name &&
            node.peerAddress === peerAddress(place) &&
            node.clientAddress === clientAddress(place),
        ),
    ),
  )
}

/** Returns the value that the cluster kept, once it serves and its map is right. Rejects if it does not get there. */
async function kept(cluster: TestCluster): Promise<string | null> {
  const leader = await cluster.served()
  await cluster.until('the map tells where everybody is', () => isReportedEverywhere(cluster))
  const client = await cluster.client(leader.name)
  const value = valueIn(await cluster.wait(client.get('kept')))
  const founders = cluster.options.names.map((name) => cluster.machine(name))
  await cluster.converged(META_GROUP, founders)
  for (const { halted, refused } of cluster.machines) expect([halted, refused]).toEqual([null, null])
  return value
}

/** Virtual time in which a node writes a new map to its disk. */
const MAP_SAVED_MS = 2_000
const elsewhere = { n1: 'x1', n2: 'x2', n3: 'x3' }

describe('nodes that restart at new addresses', () => {
  it('the cluster reconnects if all nodes move at once and the bootstrap list names their new addresses', async () => {
    const cluster = await withValue()
    for (const machine of move(cluster, elsewhere)) machine.start()
    expect(await kept(cluster)).toBe('yes')
  })

  it('the cluster reconnects if all nodes move at once and the join list names their new addresses', async () => {
    const cluster = await withValue()
    const join = Object.values(elsewhere).map(peerAddress)
    for (const machine of move(cluster, elsewhere)) machine.start({ bootstrap: [], join })
    expect(await kept(cluster)).toBe('yes')
  })

  it('the cluster reconnects if all nodes move at once and each knows the new address of only one other node', async () => {
    const cluster = await withValue()
    const machines = move(cluster, elsewhere)
    for (const [at, machine] of machines.entries())
      machine.start({ bootstrap: [], join: [peerAddress(machines[(at + 1) % 3]?.place ?? '')] })
    expect(await kept(cluster)).toBe('yes')
  })

  it('the cluster reconnects if two of three nodes move at once and the third is not told', async () => {
    const cluster = await withValue()
    for (const machine of move(cluster, { n1: 'x1', n2: 'x2' })) machine.start()
    expect(await kept(cluster)).toBe('yes')
  })

  it('the cluster reconnects without any new flags if all voters move and a node without a vote stays', async () => {
    const cluster = await withBystander()
    for (const machine of move(cluster, elsewhere)) machine.start({ bootstrap: [] })
    expect(await kept(cluster)).toBe('yes')
  })

  it('nodes that move away and back reconnect through a node that missed both moves', async () => {
    const cluster = await withBystander()
    const bystander = cluster.machine('n4')
    bystander.crash({ powerLoss: false })
    const moved = move(cluster, elsewhere)
    for (const machine of moved) machine.start()
    await cluster.until('the map has followed', () => isReportedEverywhere(cluster, moved))
    await cluster.run(MAP_SAVED_MS)
    for (const machine of move(cluster, { n1: 'n1', n2: 'n2', n3: 'n3' }))
      machine.start({ bootstrap: [], join: [peerAddress('n4')] })
    // n4 starts last, so that its links open before it gets the newer map.
    await cluster.run(1_000)
    bystander.start({ bootstrap: [] })
    expect(await kept(cluster)).toBe('yes')
  })

  it('a node finds a member through a third node that learns of the member only after the first node has called', async () => {
    const cluster = await withBystander()
    const bystander = cluster.machine('n4')
    bystander.crash({ powerLoss: false })
    const newest = cluster.join('n5')
    await cluster.until('n5 has joined', () => newest.status()?.nodes.length === 5)
    await cluster.run(MAP_SAVED_MS)
    // n2 and n3 stay down, so that no meta leader corrects the map.
    move(cluster, { ...elsewhere, n5: 'x5' })
    const first = cluster.machine('n1')
    const flags = { bootstrap: [], join: [peerAddress('n4')] }
    bystander.start({ bootstrap: [] })
    newest.start(flags)
    await cluster.until('n4 has learnt of n5', () => bystander.status()?.nodes.length === 5)
    first.start(flags)
    const heardMsAgo = () => first.status()?.nodes.find(({ name }) => name === 'n5')?.heardMsAgo
    await cluster.until('n1 hears n5', () => typeof heardMsAgo() === 'number')
    expect(cluster.leader(META_GROUP)).toBeNull()
  })

  it('the cluster reconnects after its nodes swap addresses, with or without a bootstrap list', async () => {
    for (const bootstrap of [undefined, []]) {
      const cluster = await withValue()
      const machines = move(cluster, { n1: 'n2', n2: 'n3', n3: 'n1' })
      for (const machine of machines) machine.start(bootstrap && { bootstrap })
      expect(await kept(cluster)).toBe('yes')
    }
  })

  it('the cluster reconnects if the advertised host names now resolve to other addresses', async () => {
    const cluster = new TestCluster()
    const named = (name: string) => ({
      peerAdvertise: peerAddress(`name-${name}`),
      advertise: clientAddress(`name-${name}`),
      bootstrap: cluster.options.names.map((one) => ({ name: one, address: peerAddress(`name-${one}`) })),
    })
    const mean = (): void => {
      for (const { name, place } of cluster.machines) cluster.places.set(`name-${name}`, place)
    }
    mean()
    for (const machine of cluster.machines) machine.start(named(machine.name))
    await cluster.served()
    const moved = move(cluster, { n1: 'x1', n2: 'x2' })
    mean()
    for (const machine of moved) machine.start(named(machine.name))
    await cluster.served()
    await cluster.converged()
    for (const { name, peerAddress: reported } of cluster.machine('n3').status()?.nodes ?? [])
      expect(reported).toBe(peerAddress(`name-${name}`))
  })

  it('nodes that move during a partition reconnect when the partition heals', async () => {
    const cluster = await withValue({ names: ['n1', 'n2', 'n3', 'n4', 'n5'] })
    const machines = move(cluster, { ...elsewhere, n4: 'x4', n5: 'x5' })
    cluster.hub.partition((from, to) => ['n1', 'n2'].includes(from) !== ['n1', 'n2'].includes(to))
    for (const machine of machines) machine.start()
    await cluster.until('three of five serve', () => cluster.leader() !== null)
    // The two nodes behind the partition come back at yet other places.
    for (const machine of move(cluster, { n1: 'y1', n2: 'y2' })) machine.start()
    await cluster.run(2_000)
    cluster.heal()
    expect(await kept(cluster)).toBe('yes')
  })

  it('the cluster reconnects if only one node knows the new addresses of the others', async () => {
    const cluster = await withValue()
    for (const machine of move(cluster, elsewhere))
      machine.start(machine.name === 'n1' ? {} : { bootstrap: [] })
    expect(await kept(cluster)).toBe('yes')
  })
})

/** Checks that the cluster is as it would be without the unknown peer at one of its old addresses. */
async function areUnmoved(cluster: TestCluster, unknownPeer: Machine): Promise<void> {
  expect(await kept(cluster)).toBe('yes')
  await cluster.run(3_000)
  expect(await kept(cluster)).toBe('yes')
  expect(cluster.machines.flatMap((machine) => machine.saw('halted'))).toEqual([])
  const ids = new Set(cluster.machines.map((machine) => machine.status()?.clusterId))
  expect([ids.size, ids.has(unknownPeer.status()?.clusterId)]).toEqual([1, false])
}

describe('old addresses', () => {
  it("a node of another cluster at a member's old address affects neither cluster", async () => {
    const cluster = await withValue()
    const moved = move(cluster, elsewhere)
    const unknownPeer = cluster.extra('n1', 'stranger')
    unknownPeer.start({ bootstrap: [{ name: 'n1', address: peerAddress('n1') }] })
    await cluster.until('it has a cluster of its own', () => unknownPeer.status()?.clusterId != null)
    for (const machine of moved) machine.start()
    await areUnmoved(cluster, unknownPeer)
    expect(unknownPeer.status()?.nodes).toMatchObject([{ name: 'n1', peerAddress: peerAddress('n1') }])
  })

  it("a blank node at a member's old address does not affect the cluster and does not join it", async () => {
    const cluster = await withValue()
    const moved = move(cluster, elsewhere)
    const unknownPeer = cluster.extra('n1', 'stranger')
    unknownPeer.start({ bootstrap: ['n1', 'n9'].map((name) => ({ name, address: peerAddress(name) })) })
    for (const machine of moved) machine.start()
    await areUnmoved(cluster, unknownPeer)
    expect(unknownPeer.status()?.clusterId).toBe(null)
  })

  it("an old copy of a member's directory at its old address halts, and the cluster keeps its data", async () => {
    const cluster = await withValue()
    const victim = cluster.machine('n1')
    const unknownPeer = cluster.extra('n1', 'stranger')
    unknownPeer.restore(victim.backup(unknownPeer))
    victim.crash({ powerLoss: false })
    victim.start()
    expect(await kept(cluster)).toBe('yes')
    move(cluster, { n1: 'x1' })
    unknownPeer.start()
    await cluster.run(300)
    victim.start()
    await cluster.until('the copy is sent away', () => (unknownPeer.halted ?? unknownPeer.refused) !== null)
    expect((unknownPeer.halted ?? unknownPeer.refused)?.message).toContain('old copy')
    expect(await kept(cluster)).toBe('yes')
  })

  it("an old copy at a member's old address halts even if the other nodes meet it before the real member", async () => {
    const cluster = await withValue()
    const victim = cluster.machine('n1')
    const unknownPeer = cluster.extra('n1', 'stranger')
    unknownPeer.restore(victim.backup(unknownPeer))
    victim.crash({ powerLoss: false })
    victim.start()
    expect(await kept(cluster)).toBe('yes')
    const [first, ...others] = move(cluster, elsewhere)
    unknownPeer.start()
    for (const machine of others) machine.start()
    await cluster.until('the copy is sent away', () => (unknownPeer.halted ?? unknownPeer.refused) !== null)
    expect((unknownPeer.halted ?? unknownPeer.refused)?.message).toContain('old copy')
    first?.start()
    expect(await kept(cluster)).toBe('yes')
  })
})

describe('a node that advertises a wrong address', () => {
  it.each(['nowhere', 'n2'])(
    'a node that advertises a wrong peer address (%s) is still found, even by a node that restarts later',
    async (wrong) => {
      const cluster = await withValue()
      const [first, second, third] = cluster.machines
      const peerAdvertise = peerAddress(wrong)
      first?.crash({ powerLoss: false })
      first?.start({ peerAdvertise })
      const isReported = (): boolean =>
        third?.status()?.nodes.some((node) => node.name === 'n1' && node.peerAddress === peerAdvertise) ===
        true
      await cluster.until('the others were told', isReported)
      second?.crash({ powerLoss: false })
      second?.start()
      await cluster.until('the other one hears it', () => hears(second, 'n1'))
      third?.crash({ powerLoss: false })
      expect((await cluster.served()).name).not.toBe('n3')
    },
  )
})

describe('one-way reachability', () => {
  it('the cluster works even if one node cannot dial another node', async () => {
    const cluster = await withValue()
    const machines = move(cluster, elsewhere)
    cluster.machine('n2').outOfReach.add('x1')
    for (const machine of machines) machine.start()
    expect(await kept(cluster)).toBe('yes')
    await cluster.until(
      'who cannot reach it says so',
      () => cluster.machine('n2').saw('peers_not_found').length > 0,
    )
  })
})

describe('peers that cannot be found', () => {
  it('a node that finds no peers logs once which addresses it tried and what to do', async () => {
    const cluster = await withValue()
    const [first, ...others] = move(cluster, elsewhere)
    if (first === undefined) throw new Error('a node')
    first.events.splice(0)
    first.start()
    await cluster.run(60_000)
    const [reported, ...more] = first.saw('peers_not_found')
    expect(reported).toMatchObject({ nodes: ['n2', 'n3'], hint: expect.stringContaining('bootstrap') })
    const tried = reported?.['tried'] as string[] | undefined
    expect(tried?.map((text) => text.split(': ')[0]).toSorted()).toEqual(
      ['n2', 'n3', 'x2', 'x3'].map(peerAddress),
    )
    expect(more).toEqual([])
    expect(first.events.filter(({ code }) => code.startsWith('peer'))).toEqual([reported])
    for (const machine of others) machine.start()
    expect(await kept(cluster)).toBe('yes')
    expect(first.saw('peers_not_found')).toEqual([reported])
  })
})

const hears = (machine: Machine | undefined, name: string): boolean => {
  const heard = machine?.status()?.nodes.find((node) => node.name === name)?.heardMsAgo
  return typeof heard === 'number' && heard < 200
}
