// Rule 46: a node that goes back to an older release either refuses its directory, or has nothing that it would skip.
import { planRecord } from '@quorate/cluster'
import {
  encodeSection,
  ENTRY_CLASSES_LEVEL,
  LEVEL,
  BASE_LEVEL,
  LEVEL_MIN,
  LONG_KEYS_LEVEL,
  META_GROUP,
  peerFeatures,
  peerFrameTypes,
} from '@quorate/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ClusterLevel } from '../../../src/control/members/cluster-level.ts'
import { PeerHandshake } from '../../../src/replication/links/handshake.ts'
import { TestCluster } from '../../support/cluster.ts'
import { formatOf } from '../../support/directory-format.ts'
import { type Machine, STATE } from '../../support/machine.ts'
import { recoverAll } from '../../support/recovery.ts'
import { codeOf, valueIn } from '../../support/test-client.ts'

vi.setConfig({ testTimeout: 60_000 })

const LONG = '{k}'.padEnd(2_000, 'k')

/** A cluster that keeps level 12, and so serves no client, until it is raised. */
class World extends TestCluster {
  /** The machines that have stored the long key in a directory of the old format. */
  readonly tooEarly = new Set<string>()

  static async formed(): Promise<World> {
    const world = new World({
      settings: { initialLevel: BASE_LEVEL, levelMin: BASE_LEVEL, finalizesAlone: false },
    })
    await world.formed()
    await world.until('the format is that of the level', () =>
      world.machines.every((one) => formatOf(one) === '7'),
    )
    for (const machine of world.machines) {
      machine.disk.onDurable = (_, bytes) => {
        if (Buffer.from(bytes).includes(LONG) && formatOf(machine) === '7') world.tooEarly.add(machine.name)
      }
    }
    return world
  }

  async lead(group: number, name: string): Promise<void> {
    const transfer = { do: 'transfer', group, to: name } as const
    await this.until(`${name} leads group ${group}`, () => {
      const leader = this.leader(group)
      if (leader !== null && leader.name !== name) void leader.node?.operate(transfer)
      return leader?.name === name
    })
  }

  /** Cuts the links between the two nodes, in both directions. */
  cut(one: string, other: string): void {
    this.hub.partition((from, to) => (from === one && to === other) || (from === other && to === one))
  }

  /** Asks for the raise, which waits while a member's level is unknown. */
  async raise(): Promise<void> {
    void (await this.served(META_GROUP)).node?.operate({ do: 'change', change: { level: LEVEL_MIN } })
  }

  /** Writes the key at the first shard's leader. First raises the level, unless the leader serves. */
  async write(key: string, value = 'new'): Promise<void> {
    const client = await this.client((await this.served()).name)
    for (let left = 100; codeOf(await this.wait(client.open())) !== 'answers'; left -= 1) {
      expect(left).toBeGreaterThan(0)
      await this.raise()
      await this.run(50)
    }
    expect(codeOf(await this.wait(client.set(key, value)))).toBe('answers')
  }

  async restart(name: string, supportedLevel: number): Promise<Machine> {
    const machine = this.machine(name)
    if (machine.process.alive) machine.crash({ powerLoss: false })
    machine.start({ settings: { ...this.options.settings, supportedLevel } })
    await this.until(`${name} has started`, () => machine.started)
    return machine
  }
}

const plannedLevelOf = (machine: Machine): number | undefined => machine.status()?.level?.cluster
const hasLongRow = ({ states }: Machine): boolean =>
  states.rows(STATE).some(([key]) => Buffer.from(key).includes(LONG))

/** Removes the cluster's level from all hellos, as in the links that were opened before a raise. */
function hideLevelInHellos(): void {
  const hello: PeerHandshake['hello'] = Reflect.get(PeerHandshake.prototype, 'hello')
  const spy = vi.spyOn(PeerHandshake.prototype, 'hello').mockImplementation(function (
    this: PeerHandshake,
    to,
  ) {
    const own = hello.call(this, to)
    return { ...own, features: own.features & ~(peerFeatures(0, 127) ^ peerFeatures(0)) }
  })
  onTestFinished(() => spy.mockRestore())
}

/** Its head needs no level. */
const snapshot = { machine: new Uint8Array(69) }

describe("a node that the meta group's leader cannot reach", () => {
  async function cutOff(): Promise<{ world: World; n3: Machine }> {
    hideLevelInHellos()
    const world = await World.formed()
    await world.lead(META_GROUP, 'n1')
    await world.lead(1, 'n2')
    return { world, n3: world.machine('n3') }
  }

  it('raises its format before it logs an entry of the new level', async () => {
    const { world, n3 } = await cutOff()
    world.cut('n1', 'n3')
    await world.write(LONG)
    await world.converged()
    expect([plannedLevelOf(n3), formatOf(n3), [...world.tooEarly]]).toEqual([BASE_LEVEL, '8', []])
  })

  it('raises its format before it stores a snapshot of the new level', async () => {
    const { world, n3 } = await cutOff()
    n3.crash({ powerLoss: false })
    await world.write(LONG)
    for (let round = 0; round < 12; round += 1) {
      await world.write('filler', 'x'.repeat(60_000))
      await world.run(200)
    }
    world.cut('n1', 'n3')
    n3.start()
    await world.until('n3 has the row', () => hasLongRow(n3))
    expect([plannedLevelOf(n3), formatOf(n3)]).toEqual([BASE_LEVEL, '8'])
    await world.converged()
    expect(n3.saw('snapshot_installed')).toHaveLength(1)
  })

  it('refuses an older peer once it holds data of the new level, also after a restart', async () => {
    const { world, n3 } = await cutOff()
    world.cut('n1', 'n3')
    await world.write(LONG)
    await world.converged()
    world.machine('n1').crash({ powerLoss: false })
    world.machine('n2').crash({ powerLoss: false })
    await world.restart('n3', LEVEL)
    await world.restart('n2', BASE_LEVEL)
    await world.until('n3 refuses n2', () => n3.saw('peer_too_old').length > 0)
    expect(plannedLevelOf(n3)).toBe(BASE_LEVEL)
  })

  it('raises the level again if a recovery continues with its older plan', async () => {
    const { world, n3 } = await cutOff()
    world.cut('n1', 'n3')
    await world.write(LONG)
    await world.converged()
    expect(plannedLevelOf(n3)).toBe(BASE_LEVEL)
    for (const machine of world.machines) machine.crash({ powerLoss: false })
    await recoverAll(world, world.machines.slice(0, 2))
    await world.until('the plan has the level of the data', () => plannedLevelOf(n3) === LONG_KEYS_LEVEL)
  })
})

it("a leader logs nothing of the new level before its own directory's format is durable", async () => {
  const world = await World.formed()
  const leader = await world.served()
  const client = await world.client(leader.name)
  leader.disk.syncLatencyMs = [40, 40]
  await world.raise()
  await world.until('the leader has the plan', () => plannedLevelOf(leader) === LEVEL_MIN)
  expect([codeOf(await world.wait(client.open())), formatOf(leader)]).toEqual(['refused NOT_LEADER', '7'])
  await world.write(LONG)
  await world.converged()
  expect([...world.tooEarly]).toEqual([])
})

it('a node that returns too old applies nothing, keeps its data, and continues after its upgrade', async () => {
  const world = await World.formed()
  await world.lead(1, 'n2')
  await world.converged()
  const n3 = world.machine('n3')
  const lastIndex = n3.shard(1)?.lastIndex
  n3.crash({ powerLoss: false })
  await world.write(LONG)
  const received = new Set<number | undefined>()
  world.hub.setFault((_, to, bytes) => {
    if (to === 'n3') received.add(bytes[0])
    return [0.2]
  })
  await world.restart('n3', BASE_LEVEL)
  await world.until('n3 has stopped', () => n3.shard(1)?.state === 'stopped')
  await world.run(2_000)
  expect(n3.shard(1)).toMatchObject({ lastIndex, reason: expect.stringContaining('upgrade this node') })
  expect(formatOf(n3)).toBe('7')
  expect(received).toContain(peerFrameTypes.hello)
  expect(received).not.toContain(peerFrameTypes.heartbeat)

  await world.restart('n3', LEVEL)
  await world.converged()
  await world.lead(1, 'n3')
  const client = await world.client('n3')
  expect(valueIn(await world.wait(client.get(LONG)))).toBe('new')
})

it("a member's hello stops an older node that never gets the plan", async () => {
  const world = await World.formed()
  await world.lead(META_GROUP, 'n1')
  world.machine('n3').crash({ powerLoss: false })
  await world.write(LONG)
  world.cut('n1', 'n3')
  const n3 = await world.restart('n3', BASE_LEVEL)
  await world.until('n3 has stopped', () => n3.shard(1)?.state === 'stopped')
  expect(plannedLevelOf(n3)).toBe(BASE_LEVEL)
})

it('an older node whose stored plan has a higher level applies nothing, even without peers', async () => {
  const world = await World.formed()
  world.machine('n3').crash({ powerLoss: false })
  await world.write(LONG)
  const n3 = await world.restart('n3', BASE_LEVEL)
  await world.until('n3 has the plan', () => plannedLevelOf(n3) === LEVEL_MIN)
  await world.run(500)
  world.isolate('n3')
  await world.restart('n3', BASE_LEVEL)
  expect(n3.status()?.shards.map(({ state }) => state)).toEqual(['stopped', 'stopped'])
})

describe('the level that a node knows', () => {
  function levelOf(format = 7): { level: ClusterLevel; raised: number[] } {
    const raised: number[] = []
    const storage = {
      identity: { format },
      raiseFormat: async (to: number) => void raised.push(to),
    }
    return {
      level: new ClusterLevel({ settings: { supportedLevel: LEVEL, levelMin: LEVEL_MIN }, storage }),
      raised,
    }
  }

  it('is read from a plan that is otherwise unreadable', () => {
    const { level } = levelOf()
    level.planChanged(planRecord(5, JSON.stringify({ level: LEVEL + 1, copies: 'many' })))
    expect([level.needed, level.outdatedReason]).toEqual([LEVEL + 1, expect.stringContaining('upgrade')])
  })

  it.each([
    ['an entry', 4, 1_025, false],
    ['a deadline', 5, 8 + 1_025, false],
    ['the deadline of a short key', 5, 8 + 1_024, true],
  ])("is that of a snapshot's row for %s", (_, kind, length, isAdmitted) => {
    const rows = [{ kind, key: new Uint8Array(length), value: Uint8Array.of(1) }]
    expect(levelOf().level.admits({ type: 'snapshotChunk', group: 1, snapshot, rows })).toBe(isAdmitted)
  })

  const entry = {
    key: Uint8Array.of(1),
    version: 1,
    value: { type: 'integer', integer: 1 },
    expiresAt: 0,
    pinned: true,
  }
  const staged = (entries: object[]) =>
    encodeSection({ kind: 'stage', group: 1, move: 1, entries, absent: [] })
  const frames: Record<string, (entryClass?: string) => object> = {
    'a log entry': (entryClass) => {
      const payloads = [
        { type: 'commands', payload: Buffer.concat([staged([entry]), staged([{ ...entry, entryClass }])]) },
      ]
      return { type: 'messages', messages: [{ group: 1, payloads }] }
    },
    'a snapshot': (entryClass) => {
      const rows = [{ kind: 4, key: entry.key, value: Uint8Array.of(entryClass === undefined ? 2 : 3) }]
      return { type: 'snapshotChunk', group: 1, snapshot, rows }
    },
    'a slot move': (entryClass) => ({
      type: 'slotAnswer',
      answer: { type: 'entries', entries: [{ ...entry, entryClass }] },
    }),
  }

  it.each(Object.entries(frames))('rises for a class in %s, which waits for the format', (_, frameOf) => {
    const { level, raised } = levelOf(11)
    expect([level.checksFrames, level.admits(frameOf()), raised]).toEqual([true, true, []])
    expect([level.admits(frameOf('loaded')), level.known, raised]).toEqual([false, ENTRY_CLASSES_LEVEL, [12]])
  })

  it('does not rise for a peer that merely supports a higher level, or for a malformed entry', () => {
    const { level, raised } = levelOf()
    level.helloReceived({ features: peerFeatures(LEVEL + 1) })
    const payloads = [{ type: 'commands', payload: new Uint8Array(2_000).fill(99) }]
    expect(level.admits({ type: 'messages', messages: [{ group: 1, payloads }] })).toBe(true)
    expect([level.needed, level.outdatedReason, raised]).toEqual([LEVEL_MIN, null, []])
  })

  it.each([
    { type: 'entries', entries: [{ key: Buffer.from(LONG) }] },
    { type: 'picked', entries: [{ key: Buffer.from(LONG) }] },
    { type: 'changes', entries: [], absent: [Buffer.from(LONG)] },
  ])(
    'rises for the answer `$type` of a slot move, which is dropped until the format is durable',
    (answer) => {
      const { level, raised } = levelOf()
      expect([level.admits({ type: 'slotAnswer', answer }), raised]).toEqual([false, [8]])
    },
  )
})
