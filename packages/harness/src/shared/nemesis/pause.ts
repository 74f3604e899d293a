// Pauses a node, often the leader, which then resumes with an outdated view of the cluster.
import { nodeArguments } from './argument.ts'
import { effectOf, type Fault, fault } from './fault.ts'
import { claimOne, oftenLeader } from './victims.ts'

/** The longest pause exceeds every election, read and client timeout. A real run has few faults, so it skips short pauses. */
const STALL_MS = { virtual: [100, 10_000], real: [1_000, 8_000] } as const

export const pause: Fault = fault({
  name: 'pause',
  about: 'a node is paused, and resumes with stale state',
  sparesMajority: true,
  arguments: nodeArguments,
  draw: async (context) => {
    const node = claimOne(context, await oftenLeader(context))
    const [minMs, maxMs] = STALL_MS[context.lab.kind]
    return node === null ? null : { node, for: context.random.wholeOfAnyScale(minMs, maxMs) }
  },
  strike: async ({ lab }, { node }) => effectOf(`${node} is paused`, [node], await lab.pause(node)),
})
