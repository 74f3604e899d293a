// A cluster finalizes an upgrade by itself, but only once every member has run the new release for the whole waiting time.
//
// A node that supports one level less stands for the previous release. The new release demands only that level, as real releases do.
import { LEVEL, META_GROUP, type PlanChange } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runsOf } from '../../../../../scripts/property-runs.ts'
import { OperationRouter } from '../../../src/control/members/operation-router.ts'
import type { NodeOptions } from '../../../src/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import { formatOf } from '../../support/directory-format.ts'
import { DATA, type Machine } from '../../support/machine.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

const OLD = LEVEL - 1
const WAIT_MS = 4_000
/** Enough for an election and the raise. */
const SLACK_MS = 3_000
const NODES = ['n1', 'n2', 'n3']

class World extends TestCluster {
  /** Forms a cluster of the previous release. */
  static async formed(names = NODES, seed = 1): Promise<World> {
    const settings = { initialLevel: OLD, levelMin: OLD, supportedLevel: OLD, finalizeAfterMs: WAIT_MS }
    const world = new World({ names, seed, settings })
    await world.formed()
    await world.run(300)
    return world
  }

  async restart(name: string, supportedLevel: number, options: Partial<NodeOptions> = {}): Promise<void> {
    const machine = this.machine(name)
    if (machine.process.alive) machine.crash({ powerLoss: false })
    machine.start({ ...options, settings: { ...this.options.settings, supportedLevel, ...options.settings } })
    await this.until(`${name} has started`, () => machine.started || machine.refused !== null)
  }

  async upgrade(names = NODES): Promise<void> {
    for (const name of names) await this.restart(name, LEVEL)
  }

  async change(change: PlanChange): Promise<void> {
    const { node } = await this.served(META_GROUP)
    expect(await this.wait(node.operate({ do: 'change', change }))).toMatchObject({ ok: true })
  }

  get isFinalized(): boolean {
    return this.machines.some((machine) => levelOf(machine)?.cluster === LEVEL)
  }

  /** Lets time pass until the upgrade is finalized, but for at most `ms`. */
  async finalizesWithin(ms: number): Promise<boolean> {
    await this.time.run(ms, () => this.isFinalized, 10)
    return this.isFinalized
  }
}

const levelOf = (machine: Machine) => (machine.started ? machine.status()?.level : undefined)

it('the cluster finalizes once its last member has run the release for the waiting time, which the status counts down', async () => {
  const world = await World.formed()
  await world.upgrade(['n1', 'n2'])
  expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
  await world.upgrade(['n3'])
  expect(await world.finalizesWithin(WAIT_MS - 100)).toBe(false)
  const waits = world.machines.map((machine) => levelOf(machine)?.finalizesInMs)
  expect(waits).toEqual([0, 0, expect.closeTo(100, -2)])
  expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
  await world.run(500)
  expect(world.machines.map(levelOf)).toEqual(NODES.map(() => ({ cluster: LEVEL, supported: LEVEL })))
  expect(world.machines.map(formatOf)).toEqual(['13', '13', '13'])
  expect(world.machines.flatMap((machine) => machine.saw('level_raised'))).toMatchObject([{ to: LEVEL }])
})

it('nodes that restart more often than the waiting time still finalize', async () => {
  const world = await World.formed()
  for (let round = 0; round < 4; round += 1) {
    await world.upgrade()
    expect(await world.finalizesWithin(WAIT_MS / 4 - 100)).toBe(false)
  }
  await world.upgrade()
  await world.run(1_500)
  expect(world.isFinalized).toBe(true)
})

it('the time begins again after a rollback that no other node has seen', async () => {
  const world = await World.formed()
  await world.upgrade()
  expect(await world.finalizesWithin(WAIT_MS - 500)).toBe(false)
  for (const machine of world.machines) machine.crash({ powerLoss: false })
  await world.restart('n3', OLD)
  await world.upgrade(['n3', 'n1', 'n2'])
  expect(await world.finalizesWithin(WAIT_MS - 100)).toBe(false)
  expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
})

it('a member that is down blocks the finalizing, because it may return with the previous release', async () => {
  const world = await World.formed()
  await world.upgrade()
  expect(await world.finalizesWithin(WAIT_MS - 500)).toBe(false)
  world.machine('n3').crash({ powerLoss: false })
  expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
  await world.upgrade(['n3'])
  expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
})

it('a hold lasts through restarts, and ends with the raise', async () => {
  const world = await World.formed()
  await world.upgrade()
  await world.change({ holdUpgrade: true })
  await world.upgrade()
  expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
  expect(levelOf(world.machine('n2'))).toEqual({ cluster: OLD, supported: LEVEL, isHeld: true })
  await world.change({ level: LEVEL })
  await world.run(500)
  expect(levelOf(world.machine('n2'))).toEqual({ cluster: LEVEL, supported: LEVEL })
})

it('the option holdUpgrade of one member holds the whole cluster', async () => {
  const world = await World.formed()
  await world.upgrade()
  const follower = world.followers(META_GROUP)[0]
  await world.restart(follower.name, LEVEL, { holdUpgrade: true })
  expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
  await world.upgrade([follower.name])
  expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
})

it("a hold that arrives after the members' answers still keeps the level", async () => {
  const world = await World.formed()
  await world.upgrade()
  const operate: OperationRouter['operate'] = Reflect.get(OperationRouter.prototype, 'operate')
  const spy = vi.spyOn(OperationRouter.prototype, 'operate').mockImplementation(async function (
    this: OperationRouter,
    operation,
  ) {
    if (operation.do === 'change') await operate.call(this, { do: 'change', change: { holdUpgrade: true } })
    return operate.call(this, operation)
  })
  onTestFinished(() => spy.mockRestore())
  expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
  expect(levelOf(world.machine('n1'))?.isHeld).toBe(true)
})

it('a cluster that shrinks to one member keeps its waiting time', async () => {
  const world = await World.formed(['n1'])
  const n2 = world.join('n2')
  await world.until('n2 has the plan', () => levelOf(n2)?.cluster === OLD)
  await world.run(500)
  await world.upgrade(['n1'])
  n2.crash({ powerLoss: false })
  await world.run(1_500)
  const removal = { do: 'remove', node: 'n2', lost: true } as const
  expect(await world.wait(world.machine('n1').node.operate(removal))).toMatchObject({ ok: true })
  expect(await world.finalizesWithin(1_000)).toBe(false)
})

it('a full disk does not halt a node that counts its time', async () => {
  const world = await World.formed()
  await world.upgrade()
  await world.run(1_000)
  const { disk } = world.machine('n3')
  const capacityBytes = disk.capacityBytes
  for (let step = 0; step < 20; step += 1) {
    disk.capacityBytes = disk.usedBytes
    await world.run(50)
  }
  expect(world.machine('n3').halted).toBeNull()
  disk.capacityBytes = capacityBytes
  await world.run(1_500)
  await world.upgrade(['n3'])
  expect(levelOf(world.machine('n3'))?.finalizesInMs).toBeLessThan(1_000)
})

it('a cluster at the newest level writes no file about an upgrade', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  await cluster.run(1_000)
  expect(cluster.machines.filter(({ disk }) => disk.disk.exists(`${DATA}/upgrade`))).toEqual([])
})

describe('the only member of a cluster', () => {
  it('has finalized when its start resolves', async () => {
    const world = await World.formed(['n1'])
    await world.upgrade(['n1'])
    expect([world.isFinalized, formatOf(world.machine('n1'))]).toEqual([true, '13'])
  })

  it('has finalized when its start resolves, also if the plan changes meanwhile', async () => {
    const world = await World.formed(['n1'])
    const operate: OperationRouter['operate'] = Reflect.get(OperationRouter.prototype, 'operate')
    const changes: PlanChange[] = [{ paused: true }, { paused: false }]
    const spy = vi.spyOn(OperationRouter.prototype, 'operate').mockImplementation(async function (
      this: OperationRouter,
      operation,
    ) {
      const change = operation.do === 'change' ? changes.shift() : undefined
      if (change !== undefined) await operate.call(this, { do: 'change', change })
      return operate.call(this, operation)
    })
    onTestFinished(() => spy.mockRestore())
    await world.restart('n1', LEVEL, { settings: { finalizeAfterMs: 86_400_000 } })
    expect([changes, world.isFinalized]).toEqual([[], true])
  })

  it('finalizes as soon as it has elected itself, if that takes longer than its start waits', async () => {
    const world = await World.formed(['n1'])
    const spy = vi.spyOn(OperationRouter.prototype, 'operate')
    spy.mockResolvedValueOnce({ ok: false, code: 'NO_LEADER', message: 'the disk is slow' })
    onTestFinished(() => spy.mockRestore())
    await world.restart('n1', LEVEL, { settings: { finalizeAfterMs: 86_400_000 } })
    expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
  })

  it('fails its start if it halts during the raise', async () => {
    const world = await World.formed(['n1'])
    const n1 = world.machine('n1')
    const operate: OperationRouter['operate'] = Reflect.get(OperationRouter.prototype, 'operate')
    const spy = vi.spyOn(OperationRouter.prototype, 'operate').mockImplementation(function (
      this: OperationRouter,
      operation,
    ) {
      if (operation.do === 'change') n1.disk.failNext('sync', 1, 'EIO')
      return operate.call(this, operation)
    })
    onTestFinished(() => spy.mockRestore())
    await world.upgrade(['n1'])
    expect(n1.refused?.message).toContain('EIO')
  })

  it('keeps its level with holdUpgrade, or under the hold of an operator', async () => {
    const world = await World.formed(['n1'])
    await world.restart('n1', LEVEL, { holdUpgrade: true })
    expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
    await world.change({ holdUpgrade: true })
    await world.upgrade(['n1'])
    expect(await world.finalizesWithin(2 * WAIT_MS)).toBe(false)
    await world.restart('n1', LEVEL, { holdUpgrade: true })
    await world.change({ level: LEVEL })
    expect(levelOf(world.machine('n1'))).toEqual({ cluster: LEVEL, supported: LEVEL })
  })

  it('waits like a larger cluster under `quorate serve`', async () => {
    const world = await World.formed(['n1'])
    await world.restart('n1', LEVEL, { settings: { finalizesAlone: false } })
    expect(await world.finalizesWithin(WAIT_MS - 100)).toBe(false)
    expect(await world.finalizesWithin(SLACK_MS)).toBe(true)
  })
})

it('under any restarts, rollbacks and partitions, the level rises only after all members were due, and rises in the end', async () => {
  const action = fc.constantFrom('upgrade', 'upgrade', 'upgrade', 'rollback', 'stop', 'isolate', 'heal')
  const step = fc.tuple(action, fc.constantFrom(...NODES), fc.integer({ min: 0, max: WAIT_MS / 2 }))
  const property = fc.asyncProperty(
    fc.nat(1_000),
    fc.array(step, { minLength: 3, maxLength: 8 }),
    async (seed, steps) => {
      const world = await World.formed(NODES, seed)
      /** How long each node has run the new release since it last ran the previous one, or null while it has the previous one. */
      const ages = new Map<string, number | null>(NODES.map((name) => [name, 0]))
      let wereAllDue = false
      const pass = async (work: () => Promise<unknown>): Promise<void> => {
        const before = world.time.nowMs
        await work()
        for (const [name, age] of ages)
          if (age !== null && world.machine(name).process.alive)
            ages.set(name, age + world.time.nowMs - before)
        wereAllDue ||= ages.values().every((age) => age !== null && age >= WAIT_MS)
        expect(world.isFinalized && !wereAllDue).toBe(false)
      }
      await pass(() => world.upgrade())
      for (const [what, name, ms] of steps) {
        if (wereAllDue) break
        if (what === 'upgrade' || what === 'rollback') {
          ages.set(name, what === 'upgrade' ? (ages.get(name) ?? 0) : null)
          await pass(() => world.restart(name, what === 'upgrade' ? LEVEL : OLD))
        } else if (what === 'isolate') world.isolate(name)
        else if (what === 'heal') world.heal()
        else if (world.machine(name).process.alive) world.machine(name).crash({ powerLoss: false })
        await pass(() => world.run(ms))
      }
      world.heal()
      await world.upgrade()
      expect(await world.finalizesWithin(WAIT_MS + SLACK_MS)).toBe(true)
    },
  )
  await fc.assert(property, { numRuns: runsOf(12) })
})
