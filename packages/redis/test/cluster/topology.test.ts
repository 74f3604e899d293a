// Clients in cluster mode are told little of the slots, the same by all nodes, and as seldom something new as possible.
import { defaultCommandSettings, type ShardMap } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { clusterCommands } from '../../src/commands/cluster.ts'
import type { Context } from '../../src/context.ts'
import { type PortTopology, TopologyCache, type SlotRange, assignSlots } from '../../src/cluster/topology.ts'
import { encodeReply } from '../../src/protocol/reply.ts'

const SLOTS = 16_384
const address = (at: number): string => `10.0.0.${at}:7400`

/** A cluster of so many nodes with eight shards, whose slots are strewn as those of old clusters are. */
function mapOf(count: number, change: Partial<ShardMap> = {}): ShardMap {
  const nodes = Array.from({ length: count }, (_, at) => ({
    dirId: String(at + 1)
      .repeat(32)
      .slice(0, 32),
    name: `n${at + 1}`,
    clientAddress: address(at + 1),
    peerAddress: `10.0.0.${at + 1}:7500`,
  }))
  const groups = Array.from({ length: 9 }, (_, group) => ({
    group,
    replicas: nodes.map(({ dirId }, at) => ({ incarnation: group * count + at + 1, node: dirId })),
    founders: [],
    change: null,
    foundedAt: 0,
  }))
  const slots = Uint32Array.from({ length: SLOTS }, (_, slot) => 1 + ((slot * 7) % 8))
  return { nodes, groups, slots, leaving: [], epoch: 1, ...change } as unknown as ShardMap
}

function layoutsOf(own: number, away: ReadonlySet<string> = new Set()): TopologyCache {
  return new TopologyCache({
    ownAddress: address(own),
    endpointOf: ({ clientAddress }) => ({ host: clientAddress.split(':')[0] ?? '', port: 7450 }),
    isAway: (name) => away.has(name),
  })
}

function reported(part: string, layout: PortTopology): string {
  const context = {
    topology: () => layout,
    client: { library: '', name: '', settings: defaultCommandSettings },
    server: { isCluster: true, isIsolated: () => false },
    mapReaders: { add: () => {} },
  } as unknown as Context
  const reply = clusterCommands['cluster']?.run([Buffer.from(part)], context)
  return encodeReply(reply as never, 2).toString()
}

const sum = (runs: readonly SlotRange[]): number =>
  runs.reduce((all, { first, last }) => all + last - first + 1, 0)

describe('cluster mode', () => {
  it.each([
    ['SLOTS', 300],
    ['SHARDS', 800],
    ['NODES', 400],
  ])('CLUSTER %s for three nodes takes fewer than %i bytes', (part, bytesMax) => {
    expect(reported(part, layoutsOf(1).of(mapOf(3))).length).toBeLessThan(bytesMax)
  })

  it('all nodes give the same CLUSTER SLOTS reply, regardless of shard leaders and slot moves', () => {
    const map = mapOf(3)
    const moved = mapOf(3, { epoch: 2, slots: new Uint32Array(SLOTS).fill(1) })
    const answers = [1, 2, 3].flatMap((own) =>
      [map, map, moved].map((one) => reported('SLOTS', layoutsOf(own).of(one))),
    )
    expect(new Set(answers).size).toBe(1)
    const layouts = layoutsOf(1)
    expect(layouts.of(map)).toBe(layouts.of(map))
  })

  it('only the slots of an unreachable node are reassigned, and only until the node returns', () => {
    const away = new Set<string>()
    const layouts = layoutsOf(1, away)
    const map = mapOf(3)
    const before = layouts.of(map)
    away.add('n2')
    const meanwhile = layouts.of(map)
    expect(meanwhile.endpoints.map(({ ranges }) => ranges)).toEqual([
      [{ first: 0, last: 8_190 }],
      [],
      [{ first: 8_191, last: SLOTS - 1 }],
    ])
    expect(reported('NODES', meanwhile)).toContain('master,fail - 0 0 0 disconnected\n')
    away.clear()
    expect(layouts.of(map)).toEqual(before)
  })

  it('nodes that are leaving or host no shard get no slots', () => {
    const map = mapOf(3)
    const groups = map.groups.map((group) => ({ ...group, replicas: group.replicas.slice(0, 2) }))
    const { endpoints } = layoutsOf(3).of({ ...map, groups, leaving: [map.nodes[0]?.dirId ?? ''] })
    expect(endpoints.map(({ ranges }) => sum(ranges))).toEqual([0, SLOTS, 0])
  })

  it('a node that came back with an empty directory is listed once', () => {
    const map = mapOf(3)
    const fresh = { ...map.nodes[1], dirId: 'f'.repeat(32) } as ShardMap['nodes'][number]
    const groups = map.groups.map((group) => ({
      ...group,
      replicas: [...group.replicas, { incarnation: 99, node: fresh.dirId }],
    }))
    const { endpoints } = layoutsOf(1).of({ ...map, groups, nodes: [...map.nodes, fresh] })
    expect(endpoints.map(({ id, ranges }) => [id.slice(0, 2), ranges.length])).toEqual([
      ['11', 1],
      ['ff', 1],
      ['33', 1],
    ])
  })
})

it('each slot is assigned to one available node, and stays at its home node while that node is available', async () => {
  await fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 1, maxLength: 40 }), (present) => {
      const assignments = assignSlots(present)
      const all = assignments.flat().toSorted((one, other) => one.first - other.first)
      expect(all.map(({ first }) => first)).toEqual([0, ...all.slice(0, -1).map(({ last }) => last + 1)])
      expect(all.at(-1)?.last).toBe(SLOTS - 1)
      const there = assignments.filter((_, at) => present[at] || !present.includes(true))
      const sizes = there.map(sum)
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(present.length)
      const homes = assignSlots(present.map(() => true)).flat()
      const isKept = homes.map(({ first, last }, at) =>
        assignments[at]?.some((run) => run.first <= first && run.last >= last),
      )
      expect(isKept.filter((_, at) => present[at])).not.toContain(false)
    }),
  )
})
