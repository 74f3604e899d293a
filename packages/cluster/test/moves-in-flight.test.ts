// Moves that begin and end while nodes fail, come back and are drained: they stay safe, and all of them end once nothing more happens.
import type { DirId } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { movesToStart, placeReplicas } from '../src/index.ts'
import { dirId, fewestMoves, hostsOf, mapOf, shardsOf, upTo, PlacementWorld } from './placement-world.ts'

const NODES = 7

const events = fc.array(
  fc.record({
    what: fc.constantFrom(
      'begin',
      'begin',
      'end',
      'end',
      'undo',
      'silence',
      'lose',
      'return',
      'damage',
      'drain',
    ),
    at: fc.nat(100),
  }),
  { maxLength: 60 },
)

function begin(world: PlacementWorld): number {
  const { map, plan } = world
  const moves = movesToStart(map, plan, world.next().moves, () => false)
  for (const move of moves) world.open(move)
  const arriving = [...world.underWay.values()].flatMap(({ coming }) => coming)
  expect(new Set(arriving).size).toBe(arriving.length)
  expect(world.underWay.size).toBeLessThanOrEqual(plan.movesAtOnce)
  return moves.length
}

function happen(world: PlacementWorld, what: string, at: number): void {
  const node = dirId((at % NODES) + 1)
  const open = [...world.underWay.keys()]
  const group = open[at % Math.max(1, open.length)]
  const replicas = shardsOf(world.map).flatMap((one) => one.replicas)
  // Fewer than a quorum of three copies may fail at a time.
  const failed = new Set<DirId>([...world.lost, ...world.silent])
  if (what === 'begin') begin(world)
  else if (what === 'end' && group !== undefined) world.finish(group)
  else if (what === 'undo' && group !== undefined) world.finish(group, true)
  else if (what === 'silence' && failed.size === 0) world.silent.add(node)
  else if (what === 'lose' && failed.size === 0) world.lost.add(node)
  else if (what === 'damage') world.quarantined.add(replicas[at % replicas.length]?.incarnation ?? 0)
  else if (what === 'drain') world.plan = { ...world.plan, drained: at % 3 === 0 ? [] : [node] }
  else if (what === 'return') for (const one of [world.lost, world.silent]) one.clear()
}

it('replica moves stay safe while nodes fail and return, and end in an evenly loaded cluster', async () => {
  await fc.assert(
    fc.property(events, fc.integer({ min: 1, max: 12 }), (given, shards) => {
      const hosts = placeReplicas(upTo(shards), NODES - 1, 3).map((some) => some.map((at) => at + 1))
      const world = new PlacementWorld(mapOf(NODES, hosts))
      for (const { what, at } of given) happen(world, what, at)
      for (const one of [world.lost, world.silent, world.quarantined]) one.clear()
      let rounds = 0
      do {
        for (const group of world.underWay.keys()) world.finish(group)
        expect((rounds += 1)).toBeLessThan(100)
      } while (begin(world) > 0)
      const rest = upTo(NODES).filter((at) => !world.plan.drained.includes(dirId(at)))
      expect(fewestMoves(world.loads(rest))).toBe(0)
      for (const group of shardsOf(world.map)) {
        expect(hostsOf(group)).toHaveLength(3)
        expect(hostsOf(group).filter((node) => world.plan.drained.includes(node))).toEqual([])
      }
    }),
    { numRuns: runsOf(500) },
  )
})
