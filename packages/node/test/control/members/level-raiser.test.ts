// A cluster below the lowest level is raised without being asked, but never beside an older node, and serves no client until then.
import {
  BASE_LEVEL,
  directoryFormatOf,
  LEVEL_MIN,
  META_GROUP,
  type Operation,
  peerFeatures,
  LEVEL,
  LONG_KEYS_LEVEL,
  unservedGroups,
} from '@quorate/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { LevelRaiser } from '../../../src/control/members/level-raiser.ts'
import { PeerHandshake } from '../../../src/replication/links/handshake.ts'
import { TestCluster } from '../../support/cluster.ts'
import { formatOf } from '../../support/directory-format.ts'
import type { Machine } from '../../support/machine.ts'
import { recoverAll } from '../../support/recovery.ts'
import { codeOf } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const OLD = LEVEL_MIN - 1

/** A cluster below the lowest level. Like the previous release, a node does not ask for the raise until it is upgraded. */
class World extends TestCluster {
  /** The nodes that greet as a release without that level. */
  readonly #older = new Set<string>()
  readonly #asking = new Set<LevelRaiser>()
  readonly #seen = new Set<LevelRaiser>()
  #isUpgrading = false

  static async formed(initialLevel = OLD, names = ['n1', 'n2', 'n3']): Promise<World> {
    const world = new World({ names, settings: { initialLevel, finalizesAlone: false } })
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
    await world.formed({ allowAdmin: true })
    // The plan and the format reach the disks.
    await world.run(500)
    return world
  }

  /** A shard's leader does not count as serving below the level, so this looks only at the roles. */
  override leader(group = 1): Machine | null {
    return (
      super.leader(group) ??
      this.machines.find((one) => group !== META_GROUP && one.shard(group)?.role === 'leader') ??
      null
    )
  }

  /** Restarts these nodes on today's release, and the `older` nodes on a release that is too old. */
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

it.each([BASE_LEVEL - 1, BASE_LEVEL, LONG_KEYS_LEVEL, OLD])(
  'the first upgraded node has level %i raised to the lowest level',
  async (level) => {
    const world = await World.formed(level)
    expect(world.machines.map(formatOf)).toEqual(Array(3).fill(String(directoryFormatOf(level))))
    const [follower] = world.followers(META_GROUP)
    world.restart([follower?.name ?? ''])
    await world.raised()
    expect(world.machines.flatMap((machine) => machine.saw('level_raised'))).toHaveLength(1)
    world.restart(['n1', 'n2', 'n3'])
    await world.raised()
    await world.run(5_000)
    expect(world.machines.map((one) => `${levelOf(one)} ${formatOf(one)}`)).toEqual(
      Array(3).fill(`${LEVEL_MIN} 12`),
    )
  },
)

it('a node beside two older nodes is not ready, and keeps its level and its format', async () => {
  const world = await World.formed()
  world.restart(['n1'], ['n2', 'n3'])
  await world.run(10_000)
  const n1 = world.machine('n1')
  expect([levelOf(n1), formatOf(n1)]).toEqual([OLD, '11'])
  expect(failures(n1)).toContainEqual(expect.stringMatching(/^level: refuses n2, n3: /))
})

it('a node that was refused as too old blocks the raise, and its peers say what to do, until it is upgraded', async () => {
  const world = await World.formed()
  world.restart(['n1', 'n2'], ['n3'])
  await world.served()
  await world.run(5_000)
  const [n1, n2] = [world.machine('n1'), world.machine('n2')]
  for (const machine of [n1, n2]) {
    expect([levelOf(machine), formatOf(machine)]).toEqual([OLD, '11'])
    expect(failures(machine)).toEqual([
      expect.stringMatching(/^level: refuses n3: .*0\.12\.0 first, or stop all/),
    ])
    expect(machine.saw('peer_too_old')).toMatchObject([
      { name: 'n3', hint: expect.stringContaining('0.12.0') },
    ])
  }
  // The node stays a blocker while it is stopped for its upgrade.
  world.machine('n3').crash({ powerLoss: false })
  await world.run(5_000)
  expect(levelOf(n1)).toBe(OLD)
  world.restart(['n3'])
  await world.raised()
})

it('until the raise has committed, a leader serves no client', async () => {
  const world = await World.formed()
  const leader = await world.served()
  const client = await world.client(leader.name)
  const lastIndex = leader.shard(1)?.lastIndex
  expect(
    unservedGroups(
      world.machines.map((one) => one.status()),
      { groups: [] },
    ),
  ).toEqual([1])
  const measured = (): unknown =>
    leader.node?.measures()?.shards.find(({ group }) => group === 1)?.servesReads
  expect(measured()).toBe(false)
  expect(codeOf(await world.wait(client.get('key')))).toBe('refused NOT_LEADER')
  expect(codeOf(await world.wait(client.open()))).toBe('refused NOT_LEADER')
  const raised = await world.wait(client.copy({ type: 'raise', group: 1, ahead: 0 }))
  expect(raised).toMatchObject({ type: 'refused', code: 'NOT_LEADER' })
  expect(leader.shard(1)?.lastIndex).toBe(lastIndex)
  await world.operate(leader, { do: 'change', change: { level: LEVEL_MIN } })
  await world.raised()
  await world.wait(client.open())
  expect(codeOf(await world.wait(client.set('key', 'v')))).toBe('answers')
  expect(measured()).toBe(true)
})

describe('a node that cannot serve yet', () => {
  /** Like the previous release, which serves at this level, a node that demands only `OLD` reports itself as fit to lead. */
  const previous = { initialLevel: OLD, levelMin: OLD }
  const leadersOf = ({ machines }: TestCluster): unknown[] =>
    [META_GROUP, 1].map((group) => machines.find((one) => one.shard(group)?.role === 'leader')?.name)

  it('hands its leaderships to a node of the previous release, and is given none', async () => {
    const cluster = new TestCluster({ settings: previous })
    const spy = vi.spyOn(LevelRaiser.prototype, 'tick').mockReturnValue()
    onTestFinished(() => spy.mockRestore())
    await cluster.formed()
    await cluster.converged()
    const [n1, n2] = [cluster.machine('n1'), cluster.machine('n2')]
    for (const machine of cluster.machines) machine.crash({ powerLoss: false })
    n1.start({ settings: { ...cluster.options.settings, levelMin: LEVEL_MIN } })
    n2.start()
    const isLed = (): boolean => leadersOf(cluster).every((name) => name !== undefined)
    for (const group of [META_GROUP, 1]) {
      await cluster.until('both groups have a leader', isLed)
      n2.node?.transferLeadership(group)
      await cluster.until(`n1 has led group ${group}`, () => n1.shard(group)?.role === 'leader')
      await cluster.until('n2 leads again', () => leadersOf(cluster).join() === 'n2,n2', 2_000)
    }
    const answer = await cluster.wait(n2.node?.operate({ do: 'transfer', group: 1, to: 'n1' }))
    expect(answer).toMatchObject({ ok: false, message: expect.stringContaining('waits for the level') })
  })

  it('keeps its leaderships beside nodes that cannot serve either', async () => {
    const world = await World.formed()
    const termsOf = (): unknown[] => [META_GROUP, 1].map((group) => world.leader(group)?.shard(group)?.term)
    const before = termsOf()
    await world.run(5_000)
    expect(termsOf()).toEqual(before)
  })
})

it('a node that alone is the meta group waits for an older member that is slow to connect', async () => {
  const world = await World.formed(OLD, ['n1'])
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
  expect([levelOf(n1), formatOf(n1), n1.saw('peer_too_old').length]).toEqual([OLD, '11', 1])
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

it('after a recovery below the lowest level, slots are served only once the level is raised', async () => {
  const world = await World.formed()
  const slots = (await world.served()).shard(1)?.slots
  await world.converged()
  for (const machine of world.machines) machine.crash({ powerLoss: false })
  await recoverAll(world, world.machines.slice(1))
  const n1 = world.machine('n1')
  await world.served(META_GROUP)
  await world.run(5_000)
  expect([levelOf(n1), n1.shard(1)?.slots]).toEqual([OLD, 0])
  await world.operate(n1, { do: 'change', change: { level: LEVEL_MIN } })
  await world.until('the shard has its slots again', () => n1.shard(1)?.slots === slots)
  expect(slots).toBeGreaterThan(0)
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
      level: { min: LEVEL_MIN },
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
