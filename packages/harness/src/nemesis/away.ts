// A node is away for so long that the others delete the log that it needs: it can come back by a snapshot only.
import type { NodeStatus } from '@quorate/node'
import type { Machine } from '../lab/machine.ts'
import { type RealOperator, ignoreQuorateError } from '../lab/real-operator.ts'
import { waitFor } from '../lab/wait-for.ts'
import { StatusReader } from '../process/status-reader.ts'
import type { Nemesis } from './fault.ts'

const COMPACTION_TIMEOUT_MS = 60_000
const STATUS_TIMEOUT_MS = 5_000
/** Written while the node is away: workloads alone may take a minute to fill what the others keep of their log. */
const FILLER = { keys: 16, value: 'x'.repeat(4_096) }

export const away: Nemesis = {
  name: 'away',
  about: 'a node is down until the others have compacted the log entries that it needs',
  abilities: ['kernel'],
  sparesMajority: true,
  needs: ['quorate'],
  lastsMs: [0, 0],
  proofMsMax: COMPACTION_TIMEOUT_MS,
  strike: async ({ lab: { machines }, operator, claim }) => {
    const [machine] = claim(1) ?? []
    if (machine === undefined) return null
    // Without it nobody could tell later what the node needs. Other faults may keep it from answering for a while.
    const before = await waitFor(
      async () => (await statusesOf(machines)).find(({ id }) => id === machine.name) ?? null,
      STATUS_TIMEOUT_MS,
    )
    if (before === null) return null
    await machine.kill()
    return {
      what: `${machine.name} is down`,
      machines: [machine.name],
      proof: async () => {
        const missed = groupsMissed(before, await statusesOf(machines))
        if (missed > 0) return `the log entries that it needs were compacted in ${missed} groups`
        await fillLogs(operator)
        return null
      },
      heal: async () => machine.start(),
    }
  },
}

/** Writes to all shards. Some may refuse it while other faults go on. */
async function fillLogs(operator: RealOperator): Promise<void> {
  const cache = await operator.cache()
  if (cache === null) return
  const keys = Array.from({ length: FILLER.keys }, (_, at) => `away-${at}`)
  await Promise.all(keys.map((key) => cache.set(key, FILLER.value).catch(ignoreQuorateError)))
}

/** Returns in how many groups no node has the entry behind the last one that this node had. */
function groupsMissed({ id, shards }: NodeStatus, statuses: readonly NodeStatus[]): number {
  const others = statuses.filter((status) => status.id !== id).flatMap((status) => status.shards)
  return shards.filter(({ group, lastIndex }) => {
    const copies = others.filter((shard) => shard.group === group)
    return copies.length > 0 && copies.every(({ firstIndex }) => firstIndex > lastIndex + 1)
  }).length
}

async function statusesOf(machines: readonly Machine[]): Promise<NodeStatus[]> {
  const reader = new StatusReader(machines.map((machine) => machine.address('client').listen))
  try {
    return await reader.read()
  } finally {
    await reader.close()
  }
}
