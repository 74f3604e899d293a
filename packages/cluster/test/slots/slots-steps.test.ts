// What the meta group makes of commands about shards and slots, in whatever order and however often they come.
import { BadFrameError, limits, type MapNode, META_GROUP, type ShardMap } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import {
  decodeMetaCommand,
  decodeMetaReport,
  encodeMetaCommand,
  type MetaCommand,
  MetaState,
} from '../../src/index.ts'

const dirId = (at: number): string => String(at).repeat(32).slice(0, 32)
const node = (at: number): MapNode => ({
  dirId: dirId(at),
  name: `n${at}`,
  peerAddress: `h:${at}`,
  clientAddress: `c:${at}`,
})

const first: readonly MetaCommand[] = [
  { type: 'form', nodes: [node(1)], shards: 3, replicas: 1, bytesMax: 0 },
  { type: 'open' },
  { type: 'addNode', node: node(2) },
]

class SlotStepsCluster {
  readonly state: MetaState = MetaState.create('c'.repeat(32))

  constructor(commands: readonly MetaCommand[] = [...first, { type: 'plan', text: '{"level":2}' }]) {
    for (const command of commands) this.apply(command)
  }

  apply(command: MetaCommand): string | null {
    const { state } = this
    const index = state.appliedIndex + 1
    state.apply({ index, term: 1, type: 'commands', stamp: index, payload: encodeMetaCommand(command) })
    return state.refused
  }

  /** The first `count` slots of the shard. */
  slotsOf(shard: number, count: number): number[] {
    const slots: number[] = []
    const { map } = this.state
    for (let slot = 0; slot < limits.slots && slots.length < count; slot += 1)
      if (map.slots[slot] === shard) slots.push(slot)
    return slots
  }

  move(from: number, to: number, count = 2): MetaCommand {
    return { type: 'moveSlots', from, to, slots: this.slotsOf(from, count), maxPauseMs: 1_000 }
  }
}

function restored(state: MetaState): MetaState {
  const { appliedIndex: index, appliedTerm: term, machine, changes } = state.freeze()
  const rows = [...changes].map(({ value }) => value ?? new Uint8Array(0))
  return MetaState.restore({ index, term }, machine, rows)
}

type Fields = Pick<MetaState, 'map' | 'slots'>

/** Says what a command did wrong; null if nothing. `groups` and `moves` are all ids that there ever were. */
function faultOf(
  { map, slots }: Fields,
  state: MetaState,
  command: MetaCommand,
  groups: Set<number>,
  moves: Set<number>,
): string | null {
  const { moves: open, epoch } = state.slots
  if (state.refused !== null)
    return state.map === map && state.slots === slots ? null : 'a refused command changes something'
  if (epoch !== state.appliedIndex) return 'a change without a new epoch'
  if (state.map !== map && state.map.epoch !== epoch) return 'a map without a new epoch'
  const living = new Set(state.map.groups.map(({ group }) => group))
  for (const group of living) {
    if (map.groups.every((one) => one.group !== group) && groups.has(group)) return `shard ${group} twice`
    groups.add(group)
  }
  for (const { id } of open) {
    if (slots.moves.every((one) => one.id !== id) && moves.has(id)) return `move ${id} twice`
    moves.add(id)
  }
  for (const owner of state.map === map ? [] : new Set(state.map.slots))
    if (!living.has(owner) || owner === META_GROUP) return `a slot of shard ${owner}, which is not there`
  if (new Set(open.map(({ from }) => from)).size < open.length) return 'two moves from one shard'
  if (new Set(open.map(({ to }) => to)).size < open.length) return 'two moves to one shard'
  for (const { id, from, to, slots: left } of open)
    if (!living.has(from) || !living.has(to) || left.some((slot) => state.map.slots[slot] !== from))
      return `move ${id} has slots or shards that are gone`
  return command.type === 'slotsMoved' ? faultOfSlots({ map, slots }, state) : sameSlots(map, state.map)
}

const sameSlots = (before: ShardMap, after: ShardMap): string | null =>
  before.slots === after.slots ? null : 'slots change their owner without a report'

/** A slot changes its owner only from the source of an open move to the target. */
function faultOfSlots({ map, slots }: Fields, after: MetaState): string | null {
  for (let slot = 0; slot < limits.slots; slot += 1) {
    const owner = after.map.slots[slot]
    if (owner === map.slots[slot]) continue
    const by = slots.moves.find((one) => one.slots.includes(slot))
    if (by?.from !== map.slots[slot] || by?.to !== owner) return `slot ${slot} went to ${owner}`
  }
  return null
}

describe('the meta group', () => {
  it('the map reassigns slots as their move is reported, and the meta group forgets a move that has ended', () => {
    const cluster = new SlotStepsCluster()
    const { state } = cluster
    const [one = 0, two = 0] = cluster.slotsOf(1, 2)
    expect(cluster.apply(cluster.move(1, 2))).toBe(null)
    const { map } = state
    const id = state.appliedIndex
    expect(state.slots.moves).toEqual([
      { id, from: 1, to: 2, slots: [one, two], back: false, maxPauseMs: 1_000 },
    ])
    expect(cluster.apply({ type: 'moveEnded', move: id })).toBe('MOVE_OPEN')
    const report = { type: 'slotsMoved', move: id, accepted: [one], returned: [] } as const
    expect(cluster.apply(report)).toBe(null)
    expect(state.map.epoch).toBe(state.appliedIndex)
    expect(map.slots[one]).toBe(1)
    expect([state.map.slots[one], state.map.slots[two]]).toEqual([2, 1])
    expect(cluster.apply(report)).toBe('NOTHING_TO_DO')
    expect(cluster.apply({ type: 'undoMove', move: id })).toBe(null)
    expect(cluster.apply({ type: 'undoMove', move: id })).toBe('NOTHING_TO_DO')
    // What came back is not accepted any more, whatever a late report says.
    expect(cluster.apply({ type: 'slotsMoved', move: id, accepted: [], returned: [two] })).toBe(null)
    expect(cluster.apply({ type: 'slotsMoved', move: id, accepted: [two], returned: [] })).toBe(
      'NOTHING_TO_DO',
    )
    expect([state.map.slots[one], state.map.slots[two]]).toEqual([2, 1])
    expect(cluster.apply({ type: 'moveEnded', move: id })).toBe(null)
    expect(state.slots.moves).toEqual([])
    expect(cluster.apply({ type: 'moveEnded', move: id })).toBe('UNKNOWN_MOVE')
  })

  it('a returned slot stays with its source even if a late report names it as accepted', () => {
    const cluster = new SlotStepsCluster()
    const [one = 0, two = 0] = cluster.slotsOf(1, 2)
    cluster.apply(cluster.move(1, 2))
    const move = cluster.state.appliedIndex
    cluster.apply({ type: 'slotsMoved', move, accepted: [], returned: [one] })
    expect(cluster.apply({ type: 'slotsMoved', move, accepted: [one, two], returned: [] })).toBe(null)
    expect([cluster.state.map.slots[one], cluster.state.map.slots[two]]).toEqual([1, 2])
  })

  it('a new shard gets an id that was never used, even after the newest shard was retired', () => {
    const cluster = new SlotStepsCluster()
    const { state } = cluster
    const ids = (): number[] => state.map.groups.map(({ group }) => group)
    expect(cluster.apply({ type: 'openShard', nodes: [dirId(1), dirId(2)] })).toBe(null)
    expect(ids()).toEqual([0, 1, 2, 3, 4])
    const opened = state.map.groups.at(-1)
    expect(opened).toMatchObject({ foundedAt: 0, change: null })
    expect(opened?.founders).toEqual(opened?.replicas.map(({ incarnation }) => incarnation))
    expect(cluster.apply({ type: 'retireShard', group: 4 })).toBe(null)
    expect(cluster.apply({ type: 'retireShard', group: 4 })).toBe('UNKNOWN_GROUP')
    expect(cluster.apply({ type: 'openShard', nodes: [dirId(1)] })).toBe(null)
    expect(ids()).toEqual([0, 1, 2, 3, 5])
    expect(restored(state).slots).toEqual(state.slots)
  })

  it.each<readonly [string, (cluster: SlotStepsCluster) => MetaCommand, string]>([
    [
      'a move of slots that another shard owns',
      (cluster) => ({ ...cluster.move(2, 1), from: 1, to: 2 }) as MetaCommand,
      'NOT_OWNED',
    ],
    ['a move of slots to their own shard', (cluster) => cluster.move(1, 1), 'UNKNOWN_GROUP'],
    ['a move of slots to the meta group', (cluster) => cluster.move(1, META_GROUP), 'UNKNOWN_GROUP'],
    ['a move of slots to an unknown shard', (cluster) => cluster.move(1, 9), 'UNKNOWN_GROUP'],
    ['a move without slots', (cluster) => cluster.move(1, 2, 0), 'NO_SLOTS'],
    ['a second move from one shard', (cluster) => cluster.move(2, 1), 'MOVE_OPEN'],
    ['a second move to one shard', (cluster) => cluster.move(1, 3), 'MOVE_OPEN'],
    ['a move from a shard that is the target of another move', (cluster) => cluster.move(3, 1), 'MOVE_OPEN'],
    ['to retire a shard with slots', () => ({ type: 'retireShard', group: 1 }), 'OWNS_SLOTS'],
    ['to retire the meta group', () => ({ type: 'retireShard', group: META_GROUP }), 'UNKNOWN_GROUP'],
    ['a shard on no node', () => ({ type: 'openShard', nodes: [] }), 'NO_NODES'],
    ['a shard on an unknown node', () => ({ type: 'openShard', nodes: [dirId(7)] }), 'UNKNOWN_NODE'],
    ['a shard twice on a node', () => ({ type: 'openShard', nodes: [dirId(1), dirId(1)] }), 'DUPLICATE_NODE'],
  ])('the meta group refuses %s, and leaves the map and the moves unchanged', (_, command, code) => {
    const cluster = new SlotStepsCluster()
    expect(cluster.apply(cluster.move(2, 3))).toBe(null)
    const { map, slots } = cluster.state
    expect(cluster.apply(command(cluster))).toBe(code)
    expect([cluster.state.map, cluster.state.slots]).toEqual([map, slots])
    expect(cluster.state.map).toBe(map)
  })

  it('a shard with an open slot move cannot be retired, even if it has no slots left', () => {
    const cluster = new SlotStepsCluster()
    const slots = cluster.slotsOf(1, limits.slots)
    cluster.apply({ type: 'moveSlots', from: 1, to: 2, slots, maxPauseMs: 0 })
    const move = cluster.state.appliedIndex
    cluster.apply({ type: 'slotsMoved', move, accepted: slots, returned: [] })
    expect(cluster.apply({ type: 'retireShard', group: 1 })).toBe('MOVE_OPEN')
    cluster.apply({ type: 'moveEnded', move })
    expect(cluster.apply({ type: 'retireShard', group: 1 })).toBe(null)
  })

  it('a cluster has at most 1,024 shards at a time', () => {
    const cluster = new SlotStepsCluster()
    for (let shards = 3; shards < 1_024; shards += 1)
      expect(cluster.apply({ type: 'openShard', nodes: [dirId(1)] })).toBe(null)
    expect(cluster.apply({ type: 'openShard', nodes: [dirId(1)] })).toBe('TOO_MANY_SHARDS')
    expect(cluster.apply({ type: 'retireShard', group: 1_000 })).toBe(null)
    expect(cluster.apply({ type: 'openShard', nodes: [dirId(1)] })).toBe(null)
    expect(cluster.state.map.groups.at(-1)?.group).toBe(1_025)
  })

  it('slot commands are refused until there is a plan, and until then the state keeps the bytes of earlier versions', () => {
    const cluster = new SlotStepsCluster(first)
    const hash = cluster.state.map
    expect(cluster.apply(cluster.move(1, 2))).toBe('NO_PLAN')
    expect(cluster.state.map).toBe(hash)
    // What versions that know no moves compute for the same commands.
    expect(new SlotStepsCluster(first).state.stateHash()).toBe('bf82a1763c9639bae56ae2ceedaf9eec')
    const planned = new SlotStepsCluster([...first, { type: 'plan', text: '{"paused":true}' }])
    expect(planned.state.stateHash()).toBe('f298c32807484ecdfbbf426f89fb1eea')
    expect(planned.state.freeze()).toMatchObject({ changeCount: 2 })
    expect(planned.state.freeze().machine[0]).toBe(3)
    planned.apply({ type: 'openShard', nodes: [dirId(1)] })
    expect(planned.state.freeze()).toMatchObject({ changeCount: 3 })
    expect(planned.state.freeze().machine[0]).toBe(4)
  })

  it.each([true, false])(
    'H5: after a recovery, the meta group reuses no id or epoch that a lost member may have issued (with a plan: %s)',
    (hasPlan) => {
      const cluster = new SlotStepsCluster([
        ...first,
        ...(hasPlan ? ([{ type: 'plan', text: '{"level":2}' }] as const) : []),
      ])
      const { state } = cluster
      const before = { incarnation: state.map.nextIncarnation, epoch: state.map.epoch }
      const survivors = state.map.groups.map(({ group, replicas }) => ({
        group,
        incarnation: replicas[0]?.incarnation ?? 0,
      }))
      expect(cluster.apply({ type: 'banNodes', nodes: [dirId(2)], survivors })).toBe(null)
      expect(state.map.epoch).toBeGreaterThan(before.epoch + 2 ** 32 - 1)
      expect(state.map.epoch).toBe(state.number)
      expect(state.plan.epoch).toBe(hasPlan ? state.number : 0)
      expect(state.map.nextIncarnation).toBeGreaterThan(before.incarnation + 1_000_000)
      expect(restored(state).stateHash()).toBe(state.stateHash())
      if (!hasPlan) cluster.apply({ type: 'plan', text: '{"level":2}' })
      expect(cluster.apply({ type: 'openShard', nodes: [dirId(1)] })).toBe(null)
      expect(state.map.groups.at(-1)?.group).toBeGreaterThan(1_000)
      expect(cluster.apply(cluster.move(1, 2))).toBe(null)
      expect(state.slots.moves[0]?.id).toBe(state.appliedIndex + 2 ** 32)
      expect(restored(state).slots).toEqual(state.slots)
    },
  )

  it('banning a node while its groups keep their quorum leaves the numbering of map epochs unchanged', () => {
    const cluster = new SlotStepsCluster(first)
    expect(cluster.apply({ type: 'banNodes', nodes: [dirId(2)], survivors: [] })).toBe(null)
    expect(cluster.state.map.epoch).toBe(cluster.state.appliedIndex)
    expect(cluster.state.freeze()).toMatchObject({ changeCount: 1 })
  })

  it('late and repeated commands leave each slot with one live owner, each id unique, and no trace of ended moves', async () => {
    const shard = fc.oneof(
      { weight: 4, arbitrary: fc.integer({ min: 1, max: 3 }) },
      { weight: 1, arbitrary: fc.integer({ min: 0, max: 7 }) },
    )
    const move = fc.nat(3)
    const picked = fc.array(fc.nat(3), { maxLength: 3 })
    const step = fc.oneof(
      {
        weight: 4,
        arbitrary: fc.record({ do: fc.constant('move' as const), from: shard, to: shard, count: fc.nat(4) }),
      },
      {
        weight: 6,
        arbitrary: fc.record({
          do: fc.constant('report' as const),
          move,
          accepted: picked,
          returned: picked,
        }),
      },
      {
        weight: 3,
        arbitrary: fc.record({ do: fc.constantFrom('undoMove' as const, 'moveEnded' as const), move }),
      },
      {
        weight: 2,
        arbitrary: fc.record({ do: fc.constant('open' as const), on: fc.integer({ min: 1, max: 3 }) }),
      },
      { weight: 2, arbitrary: fc.record({ do: fc.constant('retireShard' as const), group: shard }) },
      // Takes all slots of a shard away, so that it can be retired.
      { weight: 2, arbitrary: fc.record({ do: fc.constant('empty' as const), from: shard, to: shard }) },
      { weight: 6, arbitrary: fc.record({ do: fc.constant('again' as const), back: fc.nat(12) }) },
    )
    const reached = new Set<string>()
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
        const cluster = new SlotStepsCluster()
        const { state } = cluster
        const reported: MetaCommand[] = []
        const groups = new Set(state.map.groups.map(({ group }) => group))
        const ids = new Set<number>()
        const idAt = (at: number): number =>
          [...[...ids].toReversed(), 99, ...state.slots.moves.map(({ id }) => id)].at(-1 - at) ?? 98
        const begun = new Map<number, readonly number[]>()
        const take = (command: MetaCommand): void => {
          const { map, slots } = state
          reported.push(command)
          const refused = cluster.apply(command)
          reached.add(`${command.type} ${refused ?? 'done'}`)
          expect(faultOf({ map, slots }, state, command, groups, ids)).toBe(null)
          if (refused === null && command.type === 'moveSlots') begun.set(state.appliedIndex, command.slots)
        }
        const finish = (id: number): void => {
          const { slots = [] } = state.slots.moves.find((one) => one.id === id) ?? {}
          take({ type: 'slotsMoved', move: id, accepted: slots, returned: [] })
          take({ type: 'moveEnded', move: id })
          expect(state.slots.moves.some((one) => one.id === id)).toBe(false)
        }
        for (const one of steps) {
          if (one.do === 'move') take(cluster.move(one.from, one.to, one.count))
          else if (one.do === 'open')
            take({ type: 'openShard', nodes: [1, 2, 3].slice(0, one.on).map(dirId) })
          else if (one.do === 'retireShard') take({ type: 'retireShard', group: one.group })
          else if (one.do === 'again') take(reported.at(-1 - one.back) ?? { type: 'undoMove', move: 1 })
          else if (one.do === 'empty') {
            take(cluster.move(one.from, one.to, limits.slots))
            if (state.refused === null) finish(state.appliedIndex)
          } else if (one.do === 'report') {
            const id = idAt(one.move)
            // Also slots that were reported before, as a late report has them.
            const slots = begun.get(id) ?? [1, 2, 3, 4]
            const chosen = (by: readonly number[]): number[] => slots.filter((_, at) => by.includes(at))
            const accepted = chosen(one.accepted)
            const returned = chosen(one.returned).filter((slot) => !accepted.includes(slot))
            take({ type: 'slotsMoved', move: id, accepted, returned })
          } else take({ type: one.do, move: idAt(one.move) })
        }
        expect(restored(state).stateHash()).toBe(state.stateHash())
        for (const { id } of state.slots.moves) finish(id)
        expect(state.slots.moves).toEqual([])
      }),
      { numRuns: runsOf(100) },
    )
    for (const what of ['openShard', 'retireShard', 'moveSlots', 'undoMove', 'slotsMoved', 'moveEnded'])
      expect(reached).toContain(`${what} done`)
  })

  it('slot commands survive encoding and decoding, and a peer may send only reports', () => {
    const slots = [0, 7, limits.slots - 1]
    const commands: MetaCommand[] = [
      { type: 'openShard', nodes: [dirId(1), dirId(2)] },
      { type: 'moveSlots', from: 1, to: 2, slots, maxPauseMs: 1_000 },
      { type: 'undoMove', move: 9 },
      { type: 'retireShard', group: 4 },
    ]
    const all = Array.from({ length: limits.slots }, (_, slot) => slot)
    const reports: MetaCommand[] = [
      { type: 'slotsMoved', move: 9, accepted: slots, returned: [3] },
      { type: 'slotsMoved', move: 9, accepted: [], returned: all },
      { type: 'moveEnded', move: 9 },
    ]
    for (const one of [...commands, ...reports])
      expect(decodeMetaCommand(encodeMetaCommand(one))).toEqual(one)
    for (const one of reports) expect(decodeMetaReport(encodeMetaCommand(one))).toEqual(one)
    for (const one of commands) expect(() => decodeMetaReport(encodeMetaCommand(one))).toThrow(/report/)
    const both: MetaCommand = { type: 'slotsMoved', move: 9, accepted: [3], returned: [3] }
    const unordered: MetaCommand = { type: 'slotsMoved', move: 9, accepted: [4, 3], returned: [] }
    for (const one of [both, unordered])
      expect(() => decodeMetaCommand(encodeMetaCommand(one))).toThrow(BadFrameError)
  })
})
