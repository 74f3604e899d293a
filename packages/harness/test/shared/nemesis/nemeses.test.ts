// What `--nemesis` makes of the table of faults (src/shared/nemesis/nemeses.ts).
import { expect, it } from 'vitest'
import type { Ability } from '../../../src/shared/lab/abilities.ts'
import type { RealContext } from '../../../src/shared/nemesis/fault.ts'
import { faults } from '../../../src/shared/nemesis/faults.ts'
import { nemeses, nemesesAndFaults } from '../../../src/shared/nemesis/nemeses.ts'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'

/** Lets the nemesis strike so often on five machines that feel nothing, and returns what it says each time. */
async function strikes(name: string, count: number, lacking?: Ability): Promise<string[]> {
  const machines = ['n1', 'n2', 'n3', 'n4', 'n5'].map((node) => ({ name: node, running: true }))
  const impair = async (): Promise<object> => ({ evidence: () => 'met', end: () => {} })
  const context = {
    lab: {
      kind: 'real',
      machines,
      network: { impair },
      lacks: (ability: Ability) => (ability === lacking ? 'not here' : null),
      kill: impair,
      start: () => {},
      nowMs: () => 0,
      sleep: async () => {},
    },
    operator: { leaders: async () => [] },
    random: new SeededRandom(1, name),
    claim: (wanted: number) => machines.slice(0, wanted),
  } as unknown as RealContext
  const nemesis = nemeses.find((one) => one.name === name)
  nemesis?.prepare?.(context)
  const descriptions: string[] = []
  while (descriptions.length < count) {
    const effect = await nemesis?.strike(context, (await nemesis.draw?.(context)) ?? {})
    await effect?.heal()
    descriptions.push(effect?.what ?? '')
  }
  return descriptions
}

it('fault names are unique, and the command line lists each name once', () => {
  expect(new Set(faults.map(({ name }) => name)).size).toBe(faults.length)
  const names = nemesesAndFaults.map(({ name }) => name)
  expect(new Set(names).size).toBe(names.length)
  expect(names).toEqual(expect.arrayContaining(faults.map(({ name }) => name)))
})

it('the nemesis names that commands and documents use still exist', () => {
  const used = `crash outage away pause partition loss resets delay bandwidth power-loss full-disk failing-sync slow-sync bit-rot clock
    members slots wipe`
  expect(nemeses.map(({ name }) => name)).toEqual(expect.arrayContaining(used.split(/\s+/)))
})

it('faults share a nemesis name only if they have the same requirements and expectations', () => {
  for (const nemesis of nemeses) {
    const { name, family, needs, sparesMajority, destroysData, proofMsMax } = nemesis
    const members = faults.filter(
      (one) => (one.nemesis ?? one.name) === name && one.abilities?.[0] !== 'simulation',
    )
    for (const one of members)
      expect(
        [one.family === 'crash', one.needs, one.sparesMajority, one.destroysData, one.proofMsMax],
        one.name,
      ).toEqual([family === 'crash', needs, sparesMajority, destroysData, proofMsMax])
  }
})

it('the power-loss nemesis hits all machines on every second injection, starting with the first', async () => {
  const descriptions = await strikes('power-loss', 20)
  expect(descriptions.map((what) => what === 'power loss of n1, n2, n3, n4, n5')).toEqual(
    descriptions.map((_, at) => at % 2 === 0),
  )
  expect(descriptions.some((what) => what.endsWith('right after a crash'))).toBe(true)
})

it('a nemesis skips a fault that the lab cannot inject', async () => {
  const hitsClients = (what: string): boolean => what.startsWith('clients')
  expect((await strikes('partition', 60)).some(hitsClients)).toBe(true)
  expect((await strikes('partition', 60, 'client-links')).some(hitsClients)).toBe(false)
})
