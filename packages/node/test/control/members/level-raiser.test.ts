// A cluster below the lowest level is raised without being asked, but never beside an older node, and logs nothing newer until then.
import {
  type Command,
  LEVEL_MIN,
  META_GROUP,
  type Operation,
  peerFeatures,
  LEVEL,
  LONG_KEYS_LEVEL,
} from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ClusterLevel } from '../../../src/control/members/cluster-level.ts'
import { LevelRaiser } from '../../../src/control/members/level-raiser.ts'
import { PeerHandshake } from '../../../src/replication/links/handshake.ts'
import { TestCluster } from '../../support/cluster.ts'
import { formatOf } from '../../support/directory-format.ts'
import type { Machine } from '../../support/machine.ts'
import { recoverAll } from '../../support/recovery.ts'
import { codeOf, valueIn } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const OLD = LEVEL_MIN - 1
const key = Buffer.from('key')

/** A cluster at level 11. Like release 0.5.0, a node does not ask for the raise until it is upgraded. */
class World extends TestCluster {
  /** The nodes that greet as release 0.4.0. */
  readonly #older = new Set<string>()
  readonly #asking = new Set<LevelRaiser>()
  readonly #seen = new Set<LevelRaiser>()
  #isUpgrading = false

  static async formed(names = ['n1', 'n2', 'n3']): Promise<World> {
    const world = new World({ names, settings: { initialLevel: OLD } })
    const hello: PeerHandshake['hello'] = Reflect.get(PeerHandshake.prototype, 'hello')
    const tick: LevelRaiser['tick'] = Reflect.get(LevelRaiser.prototype, 'tick')
    const spies = [
      vi.spyOn(PeerHandshake.prototype, 'hello').mockImplementation(function (this: PeerHandshake, to) {
        const own = hello.call(this, to)
        return world.#older.has(own.name) ? { ...own, features: peerFeatures(OLD) } : own
      }),
      vi.spyOn(LevelRaiser.prototype, 'tick').mockImplementation(function (this: LevelRaiser) {
        if (world.#isUpgrading && !world.#seen.has(this)) world.#asking.add(this)
        world.#seen.add(this)
        if (world.#asking.has(this)) tick.call(this)
      }),
    ]
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore()
    })
    await world.formed()
    // The plan and the format reach the disks.
    await world.run(500)
    return world
  }

  /** Restarts these nodes on today's release, and the `older` nodes on 0.4.0. */
  restart(names: readonly string[], older: readonly string[] = []): void {
    this.#isUpgrading = true
    for (const name of names) this.#older.delete(name)
    for (const name of older) this.#older.add(name)
    const machines = [...names, ...older].map((name) => this.machine(name))
    for (const machine of machines) if (machine.started) machine.crash({ powerLoss: false })
    for (const machine of machines) machine.start()
  }

  async operate({ node }: Machine, operation: Operation): Promise<void> {
    expect(node && (await this.wait(node.operate(operation)))).toMatchObject({ ok: true })
  }

  async raised(machines: readonly Machine[] = this.machines): Promise<void> {
    await this.until('the level is raised, and the nodes are ready', () =>
      machines.every((one) => one.started && levelOf(one) === LEVEL_MIN && failures(one).length === 0),
    )
  }
}

const levelOf = (machine: Machine): number | undefined => machine.status()?.level?.cluster
const failures = ({ node }: Machine): string[] =>
  (node?.readiness() ?? []).flatMap(({ ok, name, detail }) => (ok ? [] : `${name}: ${detail}`))

it("the first upgraded node has the level raised, although the meta group's leader does not raise it by itself", async () => {
  const world = await World.formed()
  expect(world.machines.map(formatOf)).toEqual(['6', '6', '6'])
  const [follower] = world.followers(META_GROUP)
  world.restart([follower?.name ?? ''])
  await world.raised()
  await world.until('the formats have risen', () => world.machines.every((one) => formatOf(one) === '7'))
  expect(world.machines.flatMap((machine) => machine.saw('level_raised'))).toHaveLength(1)
})

it('a node that was refused as too old blocks the raise, and its peers say what to do, until it is upgraded', async () => {
  const world = await World.formed()
  world.restart(['n1', 'n2'], ['n3'])
  await world.served()
  await world.run(5_000)
  const [n1, n2] = [world.machine('n1'), world.machine('n2')]
  for (const machine of [n1, n2]) {
    expect([levelOf(machine), formatOf(machine)]).toEqual([OLD, '6'])
    expect(failures(machine)).toEqual([
      expect.stringMatching(/^level: refuses n3: .*0\.5\.0 first, or stop all/),
    ])
    expect(machine.saw('peer_too_old')).toMatchObject([
      { name: 'n3', hint: expect.stringContaining('0.5.0') },
    ])
  }
  // The node stays a blocker while it is stopped for its upgrade.
  world.machine('n3').crash({ powerLoss: false })
  await world.run(5_000)
  expect(levelOf(n1)).toBe(OLD)
  world.restart(['n3'])
  await world.raised()
})

it('until the raise has committed, only the commands of the first release enter a log', async () => {
  const world = await World.formed()
  const leader = await world.served()
  const client = await world.client(leader.name)
  await world.wait(client.open())
  const always = { type: 'always' } as const
  const newer: readonly ((sequence: number, notAfter: number) => Command)[] = [
    (sequence, notAfter) => ({
      op: 'transact',
      sequence,
      notAfter,
      key,
      changes: [{ op: 'del', key, condition: always }],
    }),
    (sequence, notAfter) => ({ op: 'limit', sequence, notAfter, key, max: 1, windowMs: 1_000, cost: 1 }),
    (sequence, notAfter) => ({ op: 'del', sequence, notAfter, key, condition: always, settles: true }),
  ]
  const codes = async (through = client): Promise<string[]> => {
    const sent = newer.map((make) => through.commands((sequence) => [make(sequence, client.notAfter())]))
    return (await world.wait(Promise.all(sent))).map(codeOf)
  }
  const { session } = client
  if (session === null) throw new Error('no session')
  const program = (): ReturnType<typeof client.request> =>
    client.request((requestId) => ({
      type: 'program',
      requestId,
      section: {
        group: 1,
        key,
        body: new Uint8Array(1),
        raisesLevel: false,
        attempt: { session, sequence: 100, ackedUpTo: 0, notAfter: client.notAfter(), settles: false },
      },
    }))
  expect(codeOf(await world.wait(client.set('plain', '1')))).toBe('answers')
  const lastIndex = leader.shard(1)?.lastIndex
  expect([...(await codes()), codeOf(await world.wait(program()))]).toEqual(
    Array(4).fill('refused OVERLOADED'),
  )
  expect(leader.shard(1)?.lastIndex).toBe(lastIndex)
  // A follower must still redirect, because the leader may run an older release that serves these commands.
  const redirected = await world.client(world.followers()[0]?.name ?? '')
  redirected.session = session
  expect(await codes(redirected)).toEqual(Array(3).fill('refused NOT_LEADER'))

  await world.operate(leader, { do: 'change', change: { level: LEVEL_MIN } })
  await world.raised()
  expect([...(await codes()), codeOf(await world.wait(program()))]).toEqual(Array(4).fill('answers'))
})

it('a node that alone is the meta group waits for an older member that is slow to connect', async () => {
  const world = await World.formed(['n1'])
  const n1 = world.machine('n1')
  const n2 = world.join('n2')
  await world.until('n2 has the plan', () => n2.started && levelOf(n2) === OLD)
  await world.run(500)
  expect(n1.shard(META_GROUP)?.voters).toEqual(['n1'])
  world.isolate('n1')
  world.restart(['n1'], ['n2'])
  await world.run(1_500)
  expect(world.leader(META_GROUP)).toBe(n1)
  world.heal()
  await world.run(5_000)
  expect([levelOf(n1), formatOf(n1), n1.saw('peer_too_old').length]).toEqual([OLD, '6', 1])
})

it('a member that is down does not block the raise, and makes no node unready if it returns too old', async () => {
  const world = await World.formed()
  world.machine('n3').crash({ powerLoss: false })
  world.restart(['n1', 'n2'])
  const upgraded = world.machines.slice(0, 2)
  await world.raised(upgraded)
  world.restart([], ['n3'])
  await world.until('n3 is refused', () => upgraded.every((one) => one.saw('peer_too_old').length > 0))
  expect(upgraded.flatMap(failures)).toEqual([])
})

it('removing a refused node as lost ends its block', async () => {
  const world = await World.formed()
  world.restart(['n1', 'n2'], ['n3'])
  await world.run(5_000)
  world.machine('n3').crash({ powerLoss: false })
  expect(levelOf(world.machine('n1'))).toBe(OLD)
  await world.operate(world.machine('n1'), { do: 'remove', node: 'n3', lost: true })
  await world.raised(world.machines.slice(0, 2))
})

it('after a recovery below the level, slots are served only once the level is raised', async () => {
  const world = await World.formed()
  const writer = await world.client((await world.served()).name)
  await world.wait(writer.open())
  await world.wait(writer.set('kept', 'yes'))
  await world.converged()
  for (const machine of world.machines) machine.crash({ powerLoss: false })
  await recoverAll(world, world.machines.slice(1))
  const n1 = world.machine('n1')
  await world.served(META_GROUP)
  await world.run(5_000)
  expect([levelOf(n1), n1.shard(1)?.slots]).toEqual([OLD, 0])
  world.restart(['n1'])
  await world.served()
  expect(levelOf(n1)).toBe(LEVEL_MIN)
  expect(valueIn(await world.wait((await world.client('n1')).get('kept')))).toBe('yes')
})

it('a node that joins a cluster of the level asks for no raise', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  const joined = ['n4', 'n5', 'n6'].map((name) => cluster.join(name))
  await cluster.until('they have the plan', () =>
    joined.every((one) => one.started && levelOf(one) === LEVEL),
  )
  await cluster.run(1_000)
  expect(cluster.machines.flatMap((machine) => machine.saw('level_raised'))).toEqual([])
})

it('a member that answers this node but has not connected in return blocks the raise', () => {
  const map = { nodes: [{ dirId: 'other', name: 'n2' }] }
  const blockerIf = (reaches: boolean) => {
    const raiser = new LevelRaiser({
      meta: { leaderState: null },
      nodes: { isActive: () => false },
      plan: { record: { plan: { level: LEVEL } } },
      pairs: { acceptor: { levelOf: () => null }, reaches: () => reaches },
      map: { map },
    })
    for (let tick = 0; tick < 1_000; tick += 1) raiser.tick()
    return raiser.blocker(LEVEL_MIN, map)?.code
  }
  expect([blockerIf(true), blockerIf(false)]).toEqual(['NO_LEADER', undefined])
})

it('only the write of a long key raises the level, and it is refused while a member runs 0.5.0', async () => {
  const hello: PeerHandshake['hello'] = Reflect.get(PeerHandshake.prototype, 'hello')
  const cluster = new TestCluster({ settings: { initialLevel: LEVEL_MIN } })
  const leader = await cluster.formed()
  const [older = leader] = cluster.followers()
  const restart = async (level: number): Promise<void> => {
    spy.mockImplementation(function (this: PeerHandshake, to) {
      const own = hello.call(this, to)
      return own.name === older.name ? { ...own, features: peerFeatures(level) } : own
    })
    older.crash({ powerLoss: false })
    older.start()
    await cluster.run(4_000)
  }
  const spy = vi.spyOn(PeerHandshake.prototype, 'hello')
  onTestFinished(() => spy.mockRestore())
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const long = 'k'.repeat(1_025)
  const lastIndex = (): number | undefined => leader.shard(1)?.lastIndex
  const levels = (): unknown[] => cluster.machines.map((one) => `${levelOf(one)} ${formatOf(one)}`)

  await restart(LEVEL_MIN)
  expect(codeOf(await cluster.wait(client.set(long, 'v')))).toBe('refused MIXED_VERSIONS')
  // The refused write must not end the way back once the last node is upgraded.
  await restart(LEVEL)
  expect(codeOf(await cluster.wait(client.set(long.slice(1), 'v')))).toBe('answers')
  expect(valueIn(await cluster.wait(client.get(long)))).toBeNull()
  await cluster.run(1_000)
  expect(levels()).toEqual(Array(3).fill('12 7'))

  const planChanged = vi.spyOn(ClusterLevel.prototype, 'planChanged')
  onTestFinished(() => planChanged.mockRestore())
  const before = lastIndex()
  expect(codeOf(await cluster.wait(client.set(long, 'v')))).toBe('refused OVERLOADED')
  expect(lastIndex()).toBe(before)
  await cluster.until('the formats have risen', () => levels().every((one) => one === `${LONG_KEYS_LEVEL} 8`))
  // The new format shows in `node.json` before it is durable, and the leader refuses until then.
  await cluster.until('the formats are durable', () =>
    planChanged.mock.contexts.every((level) => level.has(LONG_KEYS_LEVEL)),
  )
  expect(codeOf(await cluster.wait(client.set(long, 'v')))).toBe('answers')
})
