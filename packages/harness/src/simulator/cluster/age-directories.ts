// Makes a new cluster old. Its nodes stop, and their directories get the checkpoints and logs of a cluster that has run for years. The nodes
// then recover as after any restart, so they need no switch for this.
import assert from 'node:assert/strict'
import { encodeConfiguration, encodeSection, META_GROUP } from '@quorate/protocol'
import { beginLogAt, type Storage } from '@quorate/storage'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { type Age, drawFirstSegment, drawGroupAge, type GroupAge } from './age.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'
import { DATA_DIRECTORY } from './simulated-machine.ts'

const BUDGET_MS = 30_000
const POLL_MS = 100

/** Stops the nodes of a cluster that no client has used, and advances the indexes, terms, versions and segments in their directories. */
export async function ageDirectories(cluster: SimulatedCluster, age: Age): Promise<void> {
  const { world, machines } = cluster
  if (!(await world.time.run(BUDGET_MS, () => isCheckpointed(cluster), POLL_MS)))
    throw new Error(`the new cluster did not checkpoint its logs: ${cluster.describe()}`)
  for (const machine of machines) machine.crash(false)
  const ageOf = (group: number): GroupAge =>
    drawGroupAge(age, group === META_GROUP, new SeededRandom(world.seed, `age/group/${group}`))
  await world.time.until(
    Promise.all(machines.map((machine) => machine.editDirectory((storage) => ageReplicas(storage, ageOf)))),
    BUDGET_MS,
  )
  if (!age.hasOldLogs) return
  for (const { name, disk } of machines)
    beginLogAt(
      disk.disk,
      DATA_DIRECTORY,
      drawFirstSegment(age, new SeededRandom(world.seed, `age/log/${name}`)),
    )
}

/** The logs are discarded, so all replicas of a group must have the same, complete checkpoint. */
const isCheckpointed = (cluster: SimulatedCluster): boolean =>
  cluster
    .statuses()
    .every(({ shards }) => shards.every(({ checkpointIndex, lastIndex }) => checkpointIndex === lastIndex)) &&
  cluster.converged()

/** Writes what the installation of a snapshot writes, and one entry that raises the shard's version as a restore does. */
async function ageReplicas(
  { replicas, store, log }: Storage,
  ageOf: (group: number) => GroupAge,
): Promise<void> {
  for (const { head, log: found } of replicas.filter((replica) => replica.log.state === 'live')) {
    const { group, incarnation, lastIndex, lastStamp } = found
    assert(head?.appliedIndex === lastIndex, `group ${group} has entries beyond its checkpoint`)
    const { index, term, version } = ageOf(group)
    const checkpoint = await store.checkpoint(
      [{ head: { ...head, appliedIndex: index, appliedTerm: term }, changes: [] }],
      log.syncedPosition,
    )
    const key = { group, incarnation }
    const { configurationIndex } = head
    const configuration = encodeConfiguration(head.configuration)
    log.append({ kind: 'hardState', ...key, hardState: { currentTerm: term, votedFor: null } })
    log.append({ kind: 'reset', ...key, index, term, checkpoint, configuration, configurationIndex })
    if (group === META_GROUP) continue
    const payload = encodeSection({ kind: 'raise', group, versions: version })
    log.append({
      kind: 'entries',
      ...key,
      entries: [{ index: index + 1, term, type: 'commands', stamp: lastStamp, payload }],
    })
  }
}
