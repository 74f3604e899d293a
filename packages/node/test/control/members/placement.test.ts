// What the leader of the meta group does next: whom it takes for lost, which changes it gives up, and how long an order stands.
import { type MetaCommand, type MetaState, noSlotRecord, planRecord } from '@quorate/cluster'
import {
  type ClusterPlan,
  type ClusterView,
  type DirId,
  emptyPlan,
  limits,
  serializePlan,
  type ShardMap,
} from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { dirId, mapOf, PlacementWorld } from '../../../../cluster/test/placement-world.ts'
import { REPORT_INTERVAL_TICKS } from '../../../src/control/members/failure-report-table.ts'
import { Placement } from '../../../src/control/members/placement.ts'

const REPLACE_AFTER_MS = 5_000
/** As long as the newest findings of a member may be on their way, and a plan may wait. */
const SLACK_MS = 3_000
const NODES = 5
const nodes = Array.from({ length: NODES }, (_, at) => at + 1)

/** Node 1 decides, and every node tells it whom it misses. */
class Leader {
  readonly placement: Placement
  readonly world: PlacementWorld
  /** Whom each node misses, by number. */
  readonly missing = new Map<number, readonly number[]>()
  #ticks = 0

  constructor(map: ShardMap, plan: Partial<ClusterPlan> = {}, replaceAfterMs = REPLACE_AFTER_MS) {
    this.world = new PlacementWorld(map, plan)
    const isActive = (node: DirId): boolean => !this.#misses(1).includes(node)
    this.placement = new Placement({
      self: dirId(1),
      settings: { replaceAfterMs, retireMs: 120_000 },
      nodes: {
        isActive,
        isEligible: isActive,
        eligibilityOf: (node) => (isActive(node) ? 'fit' : null),
      },
    })
  }

  /** Reports that the meta group has refused the newest command. */
  refuse(): void {
    const { map } = this.world
    this.placement.applied({ map, refused: 'NODE_LEAVES' } as MetaState)
  }

  /** Lets time pass; returns the commands that were proposed. None of them is applied. */
  pass(ms: number): MetaCommand[] {
    const commands: MetaCommand[] = []
    for (let tick = 0; tick < ms / limits.heartbeatMs; tick += 1) {
      if (this.#ticks % REPORT_INTERVAL_TICKS === 0) this.#notify()
      this.#ticks += 1
      this.placement.tick(this.#state)
      const command = this.placement.next(this.#state)
      if (command !== null) commands.push(command)
    }
    return commands
  }

  get view(): ClusterView {
    return this.placement.view(this.#state)
  }

  stateOf(at: number): string | undefined {
    return this.view.nodes.find((node) => node.dirId === dirId(at))?.state
  }

  get #state(): MetaState {
    const { map, plan } = this.world
    return { map, plan: planRecord(1, serializePlan(plan)), slots: noSlotRecord } as MetaState
  }

  #misses(at: number): DirId[] {
    return (this.missing.get(at) ?? []).map(dirId)
  }

  #notify(): void {
    for (const at of nodes)
      if (at === 1 || !this.#misses(1).includes(dirId(at)))
        this.placement.nodeReportReceived(dirId(at), {
          type: 'findings',
          quarantined: [],
          silent: this.#misses(at),
        })
  }
}

const meta = nodes
const onThree = (): ShardMap => mapOf(NODES, [[1, 2, 3]], meta)

it('placement retries a refused membership change only after a second, because each try is a log entry', () => {
  // One member of three is missing.
  const leader = new Leader(mapOf(NODES, [], [1, 2]))
  expect(leader.pass(limits.heartbeatMs)).toHaveLength(1)
  leader.refuse()
  expect(leader.pass(1_000 - limits.heartbeatMs)).toEqual([])
  expect(leader.pass(limits.heartbeatMs)).toHaveLength(1)
})

it('placement moves a copy off a machine with two of three copies', () => {
  const leader = new Leader(mapOf(NODES + 1, [[1, 2, 3]], [1, 2, 4, 5, 6]))
  leader.world.standOn([1, 2, 2, 4, 5, 6])
  expect(leader.pass(1_000)).toMatchObject([{ type: 'assign', group: 1 }])
})

it('a drain awaits a node that is late or new, and needs another node only after ten seconds', () => {
  const leader = new Leader(mapOf(4, [[1, 2, 3]], [1, 2, 4]), { drained: [dirId(3)] }, 300_000)
  const awaiting = { next: [], awaitedNodes: ['n4'], waits: 'waiting for n4 to become ready' }
  leader.missing.set(1, [4])
  leader.pass(9_000)
  expect(leader.view).toMatchObject(awaiting)
  leader.pass(2_000)
  expect(leader.view.awaitedNodes).toBeUndefined()
  expect(leader.view.waits).toBe('n3 cannot be drained: shard 1 needs another node')
  leader.missing.clear()
  leader.placement.awaitLabels(dirId(4))
  leader.pass(1_000)
  expect(leader.view).toMatchObject(awaiting)
  leader.world.plan = emptyPlan
  expect(leader.view.awaitedNodes).toBeUndefined()
})

it('a drain of a member of the meta group awaits a late node, and is blocked only after ten seconds', () => {
  const leader = new Leader(mapOf(4, [[1]], [1, 2, 3]), { copies: 1, drained: [dirId(3)] }, 300_000)
  leader.missing.set(1, [4])
  leader.pass(9_000)
  expect(leader.view.awaitedNodes).toEqual(['n4'])
  leader.pass(2_000)
  expect([leader.view.awaitedNodes, leader.view.waits]).toEqual([
    undefined,
    'no node can replace n3 in the meta group',
  ])
})

it('a leader that has seen two changes in a row cancels the second only for its own new node', () => {
  const leader = new Leader(onThree())
  const { world } = leader
  world.take({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'balance' })
  leader.pass(limits.heartbeatMs)
  world.open({ group: 1, nodes: [1, 4, 5].map(dirId), why: 'balance' })
  const isCancelledByDrainOf = (at: number): boolean => {
    world.plan = { ...world.plan, drained: [dirId(at)] }
    return leader.pass(15_000).some(({ type }) => type === 'cancel')
  }
  expect([4, 5].map(isCancelledByDrainOf)).toEqual([false, true])
})

it('a silent new node is awaited for ten seconds, and then named as skipped until it is back', () => {
  const hosts = [1, 2, 3]
  const leader = new Leader(mapOf(4, [hosts, hosts], hosts), {}, 300_000)
  const named = (): unknown[] => [leader.view.awaitedNodes, leader.view.nodes[3]?.skipped]
  leader.missing.set(1, [4])
  leader.pass(9_000)
  expect(named()).toEqual([['n4'], undefined])
  leader.pass(2_000)
  expect(named()).toEqual([undefined, { why: 'unreachable' }])
  leader.missing.clear()
  expect(named()).toEqual([undefined, undefined])
})

describe('new nodes that may still report their labels', () => {
  const awaiting = (): Leader => {
    const leader = new Leader(
      mapOf(
        NODES,
        [
          [1, 2, 3],
          [1, 2, 3],
        ],
        [1, 2, 3],
      ),
    )
    for (const at of [4, 5]) leader.placement.awaitLabels(dirId(at))
    return leader
  }

  it('a new node that may still report labels gets no copy and no meta replica for ten seconds', () => {
    const leader = awaiting()
    expect(leader.pass(10_000 - limits.heartbeatMs)).toEqual([])
    expect(leader.pass(limits.heartbeatMs)).toMatchObject([{ type: 'assign', group: 0 }])
  })

  it('a new node gets copies as soon as its labels have arrived', () => {
    const leader = awaiting()
    leader.world.plan = { ...leader.world.plan, labels: { [dirId(4)]: { host: 'm1' } } }
    expect(leader.pass(1_000)).toMatchObject([
      { type: 'assign', nodes: expect.arrayContaining([dirId(4)]) as unknown },
    ])
  })
})

describe('lost nodes', () => {
  it.each<[string, string, readonly number[], readonly number[]]>([
    ['only the meta leader misses a node', 'silent', [1], []],
    ['half of the other nodes miss a node', 'silent', [1, 2], []],
    ['most of the other nodes miss a node', 'lost', [1, 2, 4], []],
    ['half of the reachable nodes miss a node', 'silent', [1], [4, 5]],
    ['most of the reachable nodes miss a node', 'lost', [1, 2], [4, 5]],
  ])("if %s, the node's state is %s", (_, state, missedBy, unheard) => {
    const leader = new Leader(onThree())
    for (const at of missedBy) leader.missing.set(at, [3])
    // Nodes that the one that decides does not hear cannot tell it anything.
    leader.missing.set(1, [3, ...unheard])
    leader.pass(REPLACE_AFTER_MS - 1_000)
    expect(leader.stateOf(3)).toBe('silent')
    leader.pass(SLACK_MS)
    expect(leader.stateOf(3)).toBe(state)
  })
})

describe('an open change', () => {
  const opened = (plan: Partial<ClusterPlan> = {}): Leader => {
    const shards = [
      [1, 2, 3],
      [1, 2, 5],
    ]
    // With one node drained, or lost, four are left: the meta group stays on three.
    const leader = new Leader(mapOf(NODES, shards, [1, 2, 3]), { drained: [dirId(5)], ...plan })
    leader.world.open({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'balance' })
    return leader
  }

  it('an open membership change towards a lost node is cancelled', () => {
    const leader = opened({ paused: true })
    for (const at of nodes) if (at !== 4) leader.missing.set(at, [4])
    const id = leader.world.map.groups[1]?.change?.id
    expect(leader.pass(REPLACE_AFTER_MS - 1_000)).toEqual([])
    expect(leader.pass(10_000 + SLACK_MS)).toContainEqual({ type: 'cancel', group: 1, change: id })
  })

  it('a stuck membership change blocks other changes for no longer than replaceAfterMs', () => {
    const leader = opened({ movesAtOnce: 1 })
    expect(leader.pass(REPLACE_AFTER_MS - 1_000)).toEqual([])
    expect(leader.pass(SLACK_MS)).toContainEqual(expect.objectContaining({ group: 2 }))
  })
})

describe('an ordered move', () => {
  const order = { group: 1, nodes: [1, 2, 4].map(dirId) }

  it('an ordered move stays in the plan until its change has ended, and is then removed', () => {
    const leader = new Leader(onThree(), { moves: [order] })
    expect(leader.pass(2_000)).toContainEqual({ type: 'assign', ...order })
    leader.world.open({ ...order, why: 'ordered' })
    expect(leader.pass(2_000)).toEqual([])
    leader.world.finish(1)
    expect(leader.pass(2_000)).toContainEqual({
      type: 'plan',
      text: serializePlan({ ...emptyPlan, movesAtOnce: 4 }),
    })
  })
})
