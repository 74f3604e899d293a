// Uses one surviving data directory to find the groups that have permanently lost their quorum through the loss of some nodes.
import {
  decodeConfiguration,
  type DirId,
  type GroupId,
  type MapReplica,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import type { RecoveredReplica } from '@quorate/storage'

/** A group that has a replica in this directory but has lost its quorum. */
export interface LostGroup {
  /** Number of the shard. */
  readonly group: GroupId
  /** Id of the replica. */
  readonly incarnation: number
  /** Why this replica cannot continue alone, or null. */
  readonly obstacle: string | null
  /** Term of the last log entry. The survivor with the highest term, then the highest `lastIndex`, has the most data. */
  readonly lastTerm: number
  /** Last log index. */
  readonly lastIndex: number
  /** Other surviving nodes that have a replica. */
  readonly others: readonly string[]
}

/** `lost` holds the data directories that are permanently lost. */
export function lostGroups(
  replicas: readonly RecoveredReplica[],
  map: ShardMap,
  lost: ReadonlySet<DirId>,
  self: DirId,
): LostGroup[] {
  const names = new Map(map.nodes.map(({ dirId, name }) => [dirId, name]))
  return replicas
    .filter(({ state }) => state !== 'removed')
    .flatMap((replica): LostGroup[] => {
      const { group, incarnation } = replica
      const hosts = map.groups.find((one) => one.group === group)?.replicas ?? []
      const gone = new Set(hosts.filter(({ node }) => lost.has(node)).map((host) => host.incarnation))
      const configuration = newestConfiguration(replica)
      if (hosts.some((host) => host.incarnation === incarnation)) {
        if (hasQuorum(configuration.voters, gone) && hasQuorum(configuration.outgoing, gone)) return []
      } else if (group !== META_GROUP || hasQuorum(incarnationsOf(hosts), gone)) {
        // Skip a replica that has been replaced in the map. The meta group is an exception: its old replica is still usable, because the
        // surviving nodes can supply the newest map.
        return []
      }
      const others = hosts
        .filter(({ node }) => node !== self && !lost.has(node))
        .map(({ node }) => names.get(node) ?? node)
      const { lastIndex } = replica
      const lastTerm = replica.terms.at(-1)?.term ?? replica.compacted?.term ?? 0
      return [
        { group, incarnation, obstacle: blockerOf(replica, configuration), lastTerm, lastIndex, others },
      ]
    })
}

function blockerOf(
  { state, reason, incarnation }: RecoveredReplica,
  configuration: Configuration,
): string | null {
  if (state === 'condemned') return `its replica here is condemned: ${reason ?? 'damaged'}`
  const { voters, outgoing } = configuration
  if (voters.includes(incarnation) || outgoing.includes(incarnation)) return null
  return 'its replica here had not finished its initial sync'
}

const incarnationsOf = (hosts: readonly MapReplica[]): number[] => hosts.map(({ incarnation }) => incarnation)

const hasQuorum = (voters: readonly number[], gone: ReadonlySet<number>): boolean =>
  voters.length === 0 || voters.filter((voter) => !gone.has(voter)).length * 2 > voters.length

function newestConfiguration({
  configurationEntries,
  compacted,
  initialConfiguration,
}: RecoveredReplica): Configuration {
  return decodeConfiguration(
    configurationEntries.at(-1)?.payload ?? compacted?.configuration ?? initialConfiguration,
  )
}
