// Which maps a client needs: those that change what it sees, and not each step of a change of members.
import { limits, type MapNode, META_GROUP, type ShardMap } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { encodeMetaCommand, type MetaCommand, MetaState, isRoutingEquivalent } from '../src/index.ts'

const NODES = 6
const SHARDS = 3
const dirId = (at: number): string => String(at).repeat(32).slice(0, 32)
const node = (at: number, changed: Partial<MapNode> = {}): MapNode => ({
  dirId: dirId(at),
  name: `n${at}`,
  peerAddress: `h:${at}`,
  clientAddress: `c:${at}`,
  ...changed,
})

class Meta {
  readonly state = MetaState.create('c'.repeat(32))

  constructor() {
    this.apply({ type: 'form', nodes: [node(1), node(2), node(3)], shards: SHARDS, replicas: 3, bytesMax: 0 })
    this.settle(META_GROUP)
    this.apply({ type: 'open' })
    for (let at = 4; at <= NODES; at += 1) this.apply({ type: 'addNode', node: node(at) })
  }

  get map(): ShardMap {
    return this.state.map
  }

  apply(command: MetaCommand): void {
    const index = this.state.appliedIndex + 1
    this.state.apply({ index, term: 1, type: 'commands', stamp: index, payload: encodeMetaCommand(command) })
  }

  assign(group: number, ...nodes: readonly number[]): void {
    this.apply({ type: 'assign', group, nodes: nodes.map(dirId) })
  }

  /** Ends the open change of the group, if there is one. */
  settle(group: number): void {
    const { change } = this.map.groups.find((one) => one.group === group) ?? {}
    if (change == null) return
    const [id, term, voters] = [change.id, change.term + 1, change.target]
    this.apply({ type: 'claim', group, change: id, term })
    this.apply({ type: 'settle', group, change: id, term, voters })
  }
}

/** What `Topology` of the client reads of a map besides the slots, which do not move: the addresses of each group's hosts, and every node. */
function seen({ groups, nodes }: ShardMap): string {
  const address = new Map(nodes.map((one) => [one.dirId, one.clientAddress]))
  const hosts = groups.map(({ replicas }) =>
    replicas
      .map((one) => address.get(one.node) ?? '')
      .toSorted()
      .join(),
  )
  return [...hosts, ...nodes.map(({ name, clientAddress }) => `${name} ${clientAddress}`)].join('\n')
}

describe('clients with an older map', () => {
  it('a client needs no new map during the steps of a membership change, but needs it when the change is settled', () => {
    const meta = new Meta()
    const known = meta.map
    meta.assign(1, 2, 3, 4)
    const id = meta.map.epoch
    const during = meta.map
    expect(isRoutingEquivalent(known, during)).toBe(true)
    meta.apply({ type: 'claim', group: 1, change: id, term: 1 })
    expect(isRoutingEquivalent(known, meta.map)).toBe(true)
    expect(isRoutingEquivalent(during, meta.map)).toBe(true)
    meta.settle(1)
    expect(isRoutingEquivalent(known, meta.map)).toBe(false)
    // One that connected meanwhile takes the replica that left for a host.
    expect(isRoutingEquivalent(during, meta.map)).toBe(false)
  })

  it('a client needs a new map as soon as a membership change opens that replaces all hosts of a shard', () => {
    const meta = new Meta()
    const known = meta.map
    meta.assign(1, 4, 5, 6)
    expect(isRoutingEquivalent(known, meta.map)).toBe(false)
  })

  it('a client whose map lists a replica that has left needs a new map, even if the next change is already open', () => {
    const meta = new Meta()
    const known = meta.map
    meta.assign(1, 2, 3, 4)
    meta.settle(1)
    meta.assign(1, 3, 4, 5)
    expect(isRoutingEquivalent(known, meta.map)).toBe(false)
  })

  it.each<readonly [string, (map: ShardMap) => ShardMap, boolean]>([
    [
      'a node changed its client address',
      (map) => ({
        ...map,
        nodes: map.nodes.map((one) => (one.name === 'n2' ? node(2, { clientAddress: 'd:2' }) : one)),
      }),
      false,
    ],
    ['a node joined', (map) => ({ ...map, nodes: [...map.nodes, node(7)] }), false],
    ['a node left', (map) => ({ ...map, nodes: map.nodes.slice(0, -1) }), false],
    ['a slot moved', (map) => ({ ...map, slots: map.slots.with(limits.slots - 1, 0) }), false],
    [
      'a node changed only its peer address',
      (map) => ({
        ...map,
        nodes: map.nodes.map((one) => (one.name === 'n2' ? node(2, { peerAddress: 'i:2' }) : one)),
      }),
      true,
    ],
    ['a node was marked as leaving', (map) => ({ ...map, leaving: [dirId(6)] }), true],
  ])(
    'isRoutingEquivalent decides correctly whether a client needs a new map after %s',
    (_, change, suffices) => {
      const { map } = new Meta()
      expect(isRoutingEquivalent(map, { ...change(map), epoch: map.epoch + 1 })).toBe(suffices)
    },
  )

  it('with no change open, an old map is equivalent for routing exactly if it gives the same routes as the new map', async () => {
    const command = fc.record({
      group: fc.integer({ min: 1, max: SHARDS }),
      nodes: fc.uniqueArray(fc.integer({ min: 1, max: NODES }), { minLength: 1, maxLength: 3 }),
      step: fc.constantFrom('assign', 'claim', 'cancel', 'settle'),
    })
    await fc.assert(
      fc.property(fc.array(command, { minLength: 1, maxLength: 40 }), (commands) => {
        const meta = new Meta()
        const maps = [meta.map]
        for (const { group, nodes, step } of commands) {
          const change = meta.map.groups[group]?.change ?? null
          if (step === 'assign') meta.assign(group, ...nodes)
          else if (step === 'settle') meta.settle(group)
          else if (step === 'cancel') meta.apply({ type: 'cancel', group, change: change?.id ?? 0 })
          else meta.apply({ type: 'claim', group, change: change?.id ?? 0, term: (change?.term ?? 0) + 1 })
          maps.push(meta.map)
        }
        for (let group = 1; group <= SHARDS; group += 1) meta.settle(group)
        for (const map of maps) expect(isRoutingEquivalent(map, meta.map)).toBe(seen(map) === seen(meta.map))
      }),
      { numRuns: 200 },
    )
  })
})
