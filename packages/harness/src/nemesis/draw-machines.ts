// Whom a fault of the network hits: half of the time the machine that leads the most.
import type { RealContext } from './nemesis.ts'

const LEADER_SHARE = 0.5

/** Resolves with the names of all machines, in an order drawn by chance. */
export async function drawMachines({ lab, store, random }: RealContext): Promise<string[]> {
  const names = lab.machines
    .map(({ name }) => ({ name, draw: random.next() }))
    .toSorted((left, right) => left.draw - right.draw)
    .map(({ name }) => name)
  if (random.next() >= LEADER_SHARE) return names
  const leading = (await store.leaders?.(lab.machines).catch(() => [])) ?? []
  const led = (name: string): number => leading.filter(({ machine }) => machine === name).length
  const [busiest = ''] = names.toSorted((left, right) => led(right) - led(left))
  return [busiest, ...names.filter((name) => name !== busiest)]
}
