// Keeps a node down until the others have compacted the log entries that it needs, so that it can only catch up from a snapshot.
import type { NodeStatus } from '@quorate/node'
import type { Machine } from '../lab/machine.ts'
import { type RealOperator, ignoreQuorateError } from './real-operator.ts'
import { waitFor } from '../lab/wait-for.ts'
import { StatusReader } from '../../real/store/status-reader.ts'
import type { Nemesis } from './fault.ts'

const COMPACTION_TIMEOUT_MS = 60_000
const STATUS_TIMEOUT_MS = 5_000
/** Extra data written while the node is down, because the workloads alone may take a minute to trigger enough log compaction. */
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
    // Record the node's status first, to know which log entries it will need. Other faults may keep it from responding for a while.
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

/** Writes filler to all shards. Errors are ignored, because other faults may make some shards refuse writes. */
async function fillLogs(operator: RealOperator): Promise<void> {
  const cache = await operator.cache()
  if (cache === null) return
  const keys = Array.from({ length: FILLER.keys }, (_, at) => `away-${at}`)
  await Promise.all(keys.map((key) => cache.set(key, FILLER.value).catch(ignoreQuorateError)))
}

/** Returns the number of groups in which all other replicas have compacted the next log entry that this node needs. */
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
