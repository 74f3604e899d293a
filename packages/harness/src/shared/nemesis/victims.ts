// Helpers that choose the targets of a fault.
import type { FaultContext } from './fault.ts'

const LEADER_PROBABILITY = 0.5

export const names = ({ lab }: FaultContext): string[] => lab.machines.map(({ name }) => name)

export function claimOne({ claim }: FaultContext, preferred: string | null = null): string | null {
  return claim(1, preferred)?.[0]?.name ?? null
}

/** Reserves a random minority of the machines, but always at least one machine. */
export function claimMinority({ lab, random, claim }: FaultContext): string[] | null {
  const count = 1 + random.below(Math.floor((lab.machines.length - 1) / 2))
  return claim(count)?.map(({ name }) => name) ?? null
}

export function claimAll({ lab, claim }: FaultContext): string[] | null {
  return claim(lab.machines.length)?.map(({ name }) => name) ?? null
}

/** Resolves with the node that leads the most groups at this moment. */
export async function busiestLeader({ operator }: FaultContext): Promise<string | null> {
  const leaders = await operator.leaders()
  const led = (node: string): number => leaders.filter((leader) => leader === node).length
  return leaders.toSorted((left, right) => led(right) - led(left))[0] ?? null
}

/** Resolves with the busiest leader half of the time, and with null otherwise. */
export async function oftenLeader(context: FaultContext): Promise<string | null> {
  return context.random.chance(LEADER_PROBABILITY) ? busiestLeader(context) : null
}

/**
 * Resolves with all nodes in random order, often with the busiest leader first. The nodes are not reserved, because link faults may
 * overlap.
 */
export async function shuffledNodes(context: FaultContext): Promise<string[]> {
  const shuffled = context.random.shuffle(names(context))
  const leader = await oftenLeader(context)
  return leader === null ? shuffled : [leader, ...shuffled.filter((node) => node !== leader)]
}

/** Returns the machines with the preferred one first, if it is among them. */
export function preferredFirst<Named extends { readonly name: string }>(
  preferred: string | null | undefined,
  machines: readonly Named[],
): Named[] {
  return machines.toSorted(
    (left, right) => Number(right.name === preferred) - Number(left.name === preferred),
  )
}
