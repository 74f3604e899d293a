// Clocks that jump, or run too fast or too slowly.
import { asRate, offset, nodeArguments, rate } from './argument.ts'
import { type Effect, effectOf, type Fault, fault, type FaultContext } from './fault.ts'
import { busiestLeader, claimOne } from './victims.ts'

const HOUR_MS = 3_600_000
/** Real nodes get large skews, because they report their time in whole seconds and a small skew could not be verified. */
const COARSE_SKEWS = [
  ...[HOUR_MS, -HOUR_MS, 10_000, -10_000].map((wall) => ({ rate: 1, wall })),
  { rate: 3, wall: 0 },
  { rate: 0.2, wall: 0 },
]
/** Generous, because other faults may keep the node from reporting its time for a while. */
const PROOF_TIMEOUT_MS = 60_000

export const clock: Fault = fault({
  name: 'clock',
  about: 'the clock of a node jumps, or runs too fast or too slowly',
  abilities: ['clocks'],
  family: 'clock',
  proofMsMax: PROOF_TIMEOUT_MS,
  arguments: { ...nodeArguments, rate, wall: offset },
  draw: (context) => {
    const { lab, random } = context
    const node = claimOne(context)
    if (node === null) return null
    if (lab.kind === 'real')
      return { node, ...random.pick(COARSE_SKEWS), for: random.wholeBetween(2_000, 6_000) }
    const wall = random.chance(0.3) ? HOUR_MS : random.wholeBetween(-5_000, 5_000)
    return { node, rate: asRate(random.between(0.5, 2)), wall, for: random.wholeBetween(500, 5_000) }
  },
  strike: (context, args) => skew(context, args.node, args.rate, args.wall),
})

export const leaderClock: Fault = fault({
  name: 'leader-clock',
  nemesis: 'clock',
  about: 'the wall clock of the busiest leader briefly jumps an hour ahead (sometimes behind)',
  abilities: ['clocks'],
  family: 'clock',
  proofMsMax: PROOF_TIMEOUT_MS,
  arguments: { ...nodeArguments, wall: offset },
  draw: async (context) => {
    const { random } = context
    const node = await busiestLeader(context)
    if (node === null || claimOne(context, node) !== node) return null
    return { node, wall: random.chance(0.8) ? HOUR_MS : -HOUR_MS, for: random.wholeBetween(500, 1_500) }
  },
  strike: (context, { node, wall }) => skew(context, node, 1, wall),
})

function skew({ lab }: FaultContext, node: string, speed: number, wallOffsetMs: number): Effect | null {
  const jump = `is ${Math.abs(wallOffsetMs) / 1_000} s ${wallOffsetMs < 0 ? 'behind' : 'ahead'}`
  const what = `the clock of ${node} ${speed === 1 ? jump : `runs at ${speed} times normal speed`}`
  return effectOf(what, [node], lab.skewClock(node, { rate: speed, wallOffsetMs }))
}
