// Bad input on both ports of running nodes, before and after a hello, is refused, and no other client notices.
import {
  channels,
  type ClientReply,
  decodePeerFrame,
  encodeClientFrame,
  encodeSection,
} from '@quorate/protocol'
import { createSeededRandom, type Random } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { TestCluster } from '../support/cluster.ts'
import { clientHello, HostileCaller, peerHello } from '../support/hostile-caller.ts'
import { HostileChain } from '../support/hostile-chain.ts'
import {
  absurdPeerFrame,
  below,
  type Beliefs,
  damagedFrame,
  isLie,
  oddChannel,
  type Pair,
} from '../support/hostile-frames.ts'
import { codeOf, type TestClient, valueIn, written } from '../support/test-client.ts'

// The work takes some seconds of one core, and may take minutes on a busy machine.
vi.setConfig({ testTimeout: 600_000 })

/** Each delivers about a thousand. For a long run: HOSTILE_BATCHES=1000. */
const BATCHES = Number(process.env['HOSTILE_BATCHES'] ?? runsOf(12))
/** Attempts at a request that is refused while leadership moves. */
const ATTEMPTS = 20
/** Inputs of one batch for each of the two nodes; over 1,000 in all. */
const inputs = {
  /** Each input has a connection of its own. */
  client: { beforeHello: 60, afterHello: 65 },
  peerBeforeHello: 75,
  /** Inputs on one link after the other. */
  absent: 240,
  strangers: 6,
  perStranger: 20,
}

/** n1 and n2 run. n3 is gone, and hostile callers speak in its name. */
interface World {
  readonly cluster: TestCluster
  /** Real frames that n3 sent, some of each type. */
  readonly peerFrames: readonly Uint8Array[]
  readonly clientFrames: readonly Uint8Array[]
  /** n3's incarnation in each group. */
  readonly absent: ReadonlyMap<number, number>
  readonly values: Map<string, string>
  random: Random
  client: TestClient
  leader: string
}

const running = ['n1', 'n2'] as const
/** The first boot of hostile callers. It is far above every real boot of n3. */
const FIRST_HOSTILE_BOOT = 1_000

async function createWorld(): Promise<World> {
  const cluster = new TestCluster({ shards: 1 })
  const samples = new Map<string, Uint8Array[]>()
  cluster.hub.setFault((from, to, bytes) => {
    if (from === 'n3' && !to.startsWith('client')) sample(samples, bytes)
    return [0.2]
  })
  await cluster.formed()
  const { name } = await cluster.served()
  const first = await cluster.client(name)
  await cluster.wait(first.open())
  for (let at = 0; at < 40; at += 1) await cluster.wait(first.set(`before ${at}`, 'x'.repeat(at)))
  await cluster.run(500)
  cluster.hub.setFault(null)
  const absent = new Map(
    cluster
      .machine('n3')
      .status()
      ?.shards.map((one) => [one.group, one.incarnation]),
  )
  cluster.machine('n3').crash({ powerLoss: false })
  const group = 1
  const session = first.session ?? { group, version: 1 }
  const key = new Uint8Array(Buffer.from('hostile'))
  const commands = [{ op: 'incr' as const, sequence: 1, notAfter: 0, key, by: 1 }]
  const section = encodeSection({
    kind: 'commands',
    group,
    session: { ...session, version: 77 },
    ackedUpTo: 0,
    commands,
  })
  const requests = [
    { type: 'write' as const, requestId: 1, group, section },
    { type: 'read' as const, requestId: 2, section: { group, keys: [key, key] } },
    {
      type: 'write' as const,
      requestId: 3,
      group,
      section: encodeSection({ kind: 'openSession', group, notAfter: 1 }),
    },
  ]
  return {
    cluster,
    absent,
    peerFrames: [...samples.values()].flat(),
    clientFrames: [
      clientHello(),
      encodeClientFrame({ type: 'status', requestId: 4 }),
      encodeClientFrame({ type: 'requests', mapEpoch: 3, requests }),
    ],
    values: new Map(),
    random: createSeededRandom(0),
    client: first,
    leader: name,
  }
}

/** Keeps up to ten frames of each type, and of each type of message. */
function sample(samples: Map<string, Uint8Array[]>, bytes: Uint8Array): void {
  let type: string
  try {
    const frame = decodePeerFrame(bytes)
    type = frame.type === 'messages' ? (frame.messages[0]?.message.type ?? 'none') : frame.type
  } catch {
    return
  }
  const known = samples.get(type) ?? []
  if (known.length < 10) samples.set(type, [...known, bytes.slice()])
}

/** Returns what the node believes now, and what n3 could talk about with it. */
function beliefsOf(
  { cluster, absent }: World,
  target: string,
  isMember: boolean,
): Beliefs & { readonly pairs: Pair[] } {
  const status = cluster.machine(target).status()
  const shards = status?.shards ?? []
  const pairs = shards.map(({ group, incarnation, term }) => ({
    group,
    from: absent.get(group) ?? 1,
    to: incarnation,
    term,
  }))
  return {
    mapEpoch: status?.mapEpoch ?? 0,
    replicas: new Map(shards.map((one) => [one.group, one])),
    isMember,
    pairs,
  }
}

function peerInput(world: World, target: string, random: Random, isMember: boolean): Uint8Array {
  for (;;) {
    const beliefs = beliefsOf(world, target, isMember)
    const isDamaged = below(random, 2) === 0
    const bytes = isDamaged ? damagedFrame(random, world.peerFrames) : absurdPeerFrame(random, beliefs.pairs)
    if (!isLie(bytes, beliefs)) return bytes
  }
}

/** Makes a chain of links of one directory to one node, most of them with a new boot. */
function createChain(world: World, target: string, name: string, dirId?: string): HostileChain {
  const { cluster, random } = world
  const identity = dirId === undefined ? {} : { dirId, clusterId: null }
  let boot = FIRST_HOSTILE_BOOT
  return new HostileChain({
    cluster,
    target,
    hello: () => {
      if (below(random, 4) > 0) boot += 1
      // Its absurd heartbeats may say that any length of log is synced, and the node remembers that over its boots.
      return peerHello(cluster, name, target, { ...identity, boot, recoveredLog: Number.MAX_SAFE_INTEGER })
    },
    input: () => {
      const bytes = peerInput(world, target, random, dirId === undefined)
      return { bytes, channel: oddChannel(random, bytes) }
    },
    redials: () => below(random, 16) === 0,
  })
}

function createChains(world: World): readonly { readonly chain: HostileChain; readonly inputs: number }[] {
  return running.flatMap((target) => [
    { chain: createChain(world, target, 'n3'), inputs: inputs.absent },
    ...Array.from({ length: inputs.strangers }, (_, at) => ({
      chain: createChain(world, target, `stranger${at}`, `${at}`.repeat(32)),
      inputs: inputs.perStranger,
    })),
  ])
}

/** Returns whether the frame is a hello of n3 in a later run, which would shut out the chain of links in its name. */
function isLaterRun(bytes: Uint8Array, dirId: string): boolean {
  try {
    const frame = decodePeerFrame(bytes)
    return frame.type === 'hello' && frame.dirId === dirId && frame.boot >= FIRST_HOSTILE_BOOT
  } catch {
    return false
  }
}

type Alone = 'client before hello' | 'client after hello' | 'peer before hello'

/** Makes connections with one hostile input each. */
function attackAlone(world: World, target: string): [Alone, HostileCaller][] {
  const { cluster, random, clientFrames } = world
  const dirId =
    cluster
      .machine(target)
      .status()
      ?.nodes.find(({ name }) => name === 'n3')?.dirId ?? ''
  const callers: [Alone, HostileCaller][] = []
  for (let left = inputs.client.beforeHello; left > 0; left -= 1) {
    const frames = [damagedFrame(random, clientFrames)]
    callers.push(['client before hello', new HostileCaller(cluster, 'client', target, frames)])
  }
  for (let left = inputs.client.afterHello; left > 0; left -= 1) {
    const frames = [clientHello(), damagedFrame(random, clientFrames)]
    callers.push(['client after hello', new HostileCaller(cluster, 'client', target, frames)])
  }
  for (let left = inputs.peerBeforeHello; left > 0;) {
    const bytes = peerInput(world, target, random, true)
    if (isLaterRun(bytes, dirId)) continue
    left -= 1
    callers.push(['peer before hello', new HostileCaller(cluster, 'peer', target, [bytes])])
  }
  return callers
}

/**
 * Returns a client with a session of the current leader; the previous client if it has not changed. An election that nobody asked
 * for is bad luck and no harm: what is refused because leadership moves is asked again, as any client would.
 */
async function client(world: World): Promise<TestClient> {
  const { cluster } = world
  for (let attempts = ATTEMPTS; attempts > 0; attempts -= 1) {
    const leader = await cluster.served()
    const isOn = leader.name === world.leader && world.client.closed === null
    if (isOn && world.client.session !== null) return world.client
    world.leader = leader.name
    world.client = await cluster.client(leader.name)
    await cluster.wait(world.client.open())
  }
  throw new Error(`no session\n${cluster.describe()}`)
}

async function reply(
  world: World,
  sendRequest: (client: TestClient) => ReturnType<TestClient['get']>,
): Promise<ClientReply> {
  for (let attempts = ATTEMPTS; attempts > 0; attempts -= 1) {
    const heard = await world.cluster.wait(sendRequest(await client(world)))
    if (codeOf(heard) !== 'refused NOT_LEADER') return heard
  }
  throw new Error(`nobody leads\n${world.cluster.describe()}`)
}

const valueOf = async (world: World, key: string): Promise<string | null> =>
  valueIn(await reply(world, (one) => one.get(key)))

/** Lets another client write and read. Returns how many of its writes were certainly executed. */
async function othersAreServed(world: World, batch: number): Promise<number> {
  const [key, value] = [`key ${batch % 10}`, `value ${batch}`]
  if (!written(await reply(world, (one) => one.set(key, value)))) {
    world.values.delete(key)
    return 0
  }
  world.values.set(key, value)
  expect(await valueOf(world, key)).toBe(value)
  return 1
}

async function replicasAreEqual({ cluster }: World): Promise<void> {
  const shards = (): (string | undefined)[] =>
    running.map((name) => {
      const shard = cluster.machine(name).shard(1)
      return shard === null ? undefined : `${shard.state} ${shard.appliedIndex} ${shard.stateHash}`
    })
  await cluster.until('both replicas are at one state', () => {
    const [one, other] = shards()
    return one === other && one?.startsWith('live') === true
  })
}

it('E5 F4: hostile input on any port halts no node and disturbs no other client', async () => {
  const world = await createWorld()
  const { cluster } = world
  const chains = createChains(world)
  const delivered = { 'client before hello': 0, 'client after hello': 0, 'peer before hello': 0 }
  let [batches, served] = [0, 0]
  const property = fc.property(fc.integer(), async (seed) => {
    world.random = createSeededRandom(seed)
    const callers = running.flatMap((target) => attackAlone(world, target))
    for (const { chain, inputs: count } of chains) chain.attack(count)
    await cluster.run(20)
    await cluster.until('every input was looked at', () => chains.every(({ chain }) => chain.done))
    for (const [kind, caller] of callers) {
      // Each caller is welcomed or refused. Frames behind a hello that was welcomed come in order.
      const [first] = caller.heard
      const isHeard = kind === 'client after hello' ? first === 'welcome' : first !== undefined
      expect([kind, caller.heard, isHeard]).toEqual([kind, caller.heard, true])
      delivered[kind] += 1
      caller.close()
    }
    for (const name of running) expect([name, cluster.machine(name).halted]).toEqual([name, null])
    served += await othersAreServed(world, batches)
    if (batches % 10 === 0) await replicasAreEqual(world)
    batches += 1
  })
  // A failure prints the seed. It cannot be shrunk, since every batch goes on where the one before ended.
  await fc.assert(property, { numRuns: BATCHES, endOnFailure: true })
  await replicasAreEqual(world)
  expect(served).toBeGreaterThan(0.8 * BATCHES)
  for (const [key, value] of world.values) expect(await valueOf(world, key)).toBe(value)
  for (let at = 0; at < 40; at += 1) expect(await valueOf(world, `before ${at}`)).toBe('x'.repeat(at))
  const onLinks = channels.map((channel) =>
    chains.reduce((sum, { chain }) => sum + chain.delivered[channel], 0),
  )
  const all = [...Object.values(delivered), ...onLinks]
  expect(all.reduce((sum, count) => sum + count, 0)).toBeGreaterThanOrEqual(1_000 * BATCHES)
  expect(Math.min(...all)).toBeGreaterThan(50 * BATCHES)
  // The inputs were really hostile ones.
  const events = running.flatMap((name) => cluster.machine(name).events)
  const count = (code: string, reason = ''): number =>
    events.filter((event) => event.code === code && JSON.stringify(event).includes(reason)).length
  expect(count('peer_bad_frame')).toBeGreaterThan(100 * BATCHES)
  expect(count('peer_fault')).toBeGreaterThan(10 * BATCHES)
  expect(count('peer_refused_here', 'unexpected frame of type')).toBeGreaterThan(20 * BATCHES)
  expect(count('peer_refused_here', 'far more bytes sent')).toBeGreaterThan(5 * BATCHES)
  expect(count('replica_condemned')).toBe(0)
})
