// The shapes of partitions as the links that they cut (src/shared/nemesis/partitions.ts).
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { CLIENTS, type Link } from '../../../src/shared/lab/network.ts'
import type { FaultContext } from '../../../src/shared/nemesis/fault.ts'
import { faultNamed, faults } from '../../../src/shared/nemesis/faults.ts'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'

const shapes = faults.map(({ name }) => name).filter((name) => name.startsWith('partition-'))
const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `n${at + 1}`)
const textOf = ({ from, to }: Link): string => `${from}>${to}`

/** Returns whom each machine reaches both ways, itself included. */
function reached(count: number, links: readonly Link[]): string[][] {
  const cut = new Set(links.map(textOf))
  const isOpen = (from: string, to: string): boolean =>
    !cut.has(textOf({ from, to })) && !cut.has(textOf({ from: to, to: from }))
  return names(count).map((from) => names(count).filter((to) => isOpen(from, to)))
}

/** Draws a partition of so many machines, with `chosen` in place of what is drawn. Returns what it cuts; null if they are too few. */
async function cutBy(
  shape: string,
  count: number,
  chosen: object = {},
  seed = 1,
): Promise<readonly Link[] | null> {
  let cut: readonly Link[] | null = null
  const impair = async (links: readonly Link[]): Promise<object> => (cut = links)
  const context = {
    lab: { machines: names(count).map((name) => ({ name })), network: { impair } },
    operator: { leaders: async () => [] },
    random: new SeededRandom(seed, 'shapes'),
  } as unknown as FaultContext
  const given = (await faultNamed(shape).draw?.(context)) ?? null
  if (given !== null) await faultNamed(shape).strike(context, { ...given, flap: [], ...chosen })
  return cut
}

describe('partition shapes', () => {
  test('every partition shape cuts at least one link, and names each link once, between existing endpoints', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.nat(), async (count, seed) => {
        const cuts = await Promise.all(shapes.map((shape) => cutBy(shape, count, {}, seed)))
        const possible = cuts.filter((links) => links !== null)
        expect(possible.length).toBeGreaterThan(0)
        for (const links of possible) {
          expect(new Set(links.map(textOf)).size).toBe(links.length)
          expect(links.length).toBeGreaterThan(0)
          for (const { from, to } of links) {
            expect([CLIENTS, ...names(count)]).toEqual(expect.arrayContaining([from, to]))
            expect(from).not.toBe(to)
          }
        }
      }),
    )
  })

  test('partition-halves splits the machines into two groups of at least two machines', async () => {
    for (let count = 4; count <= 9; count++) {
      const sizes = reached(count, (await cutBy('partition-halves', count)) ?? []).map(({ length }) => length)
      expect(Math.min(...sizes)).toBeGreaterThan(1)
      expect(Math.min(...sizes) + Math.max(...sizes)).toBe(count)
    }
  })

  test('partition-bridge leaves exactly one machine that reaches both halves', async () => {
    for (let count = 3; count <= 9; count++) {
      const groups = reached(count, (await cutBy('partition-bridge', count)) ?? [])
      const [bridge, ...more] = names(count).filter((_, at) => groups[at]?.length === count)
      expect(more).toEqual([])
      const others = groups.filter(({ length }) => length < count)
      const halves = new Set(others.map((group) => group.filter((name) => name !== bridge).join()))
      expect(halves.size).toBe(2)
      expect([bridge ?? '', ...[...halves].flatMap((half) => half.split(','))].toSorted()).toEqual(
        names(count),
      )
    }
  })

  test('partition-ring lets each machine reach a different majority', async () => {
    for (let count = 4; count <= 9; count++) {
      const groups = reached(count, (await cutBy('partition-ring', count)) ?? [])
      for (const group of groups) expect(group.length * 2).toBeGreaterThan(count)
      expect(new Set(groups.map((group) => group.join())).size).toBe(count)
    }
  })

  test('partition-deaf and partition-one-way cut links in one direction only', async () => {
    expect((await cutBy('partition-deaf', 3, { node: 'n1' }))?.map(textOf)).toEqual(['n2>n1', 'n3>n1'])
    expect((await cutBy('partition-one-way', 3, { node: 'n1' }))?.map(textOf)).toEqual(['n1>n2', 'n1>n3'])
  })
})
