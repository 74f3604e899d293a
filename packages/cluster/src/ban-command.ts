// The meta group command that bans lost nodes, and its encoding.
import {
  BadFrameError,
  decodeShardMap,
  type DirId,
  encodeShardMap,
  type GroupId,
  type ShardMap,
} from '@quorate/protocol'

/** The only surviving replica of a group. It is reported after the recovery has been recorded in its own log. */
export interface Survivor {
  readonly group: GroupId
  readonly incarnation: number
}

export interface BanCommand {
  readonly type: 'banNodes'
  readonly nodes: readonly DirId[]
  readonly survivors: readonly Survivor[]
  /** Set if slots may have moved. If the meta group is among the survivors, it then has to query every shard for the slots that it owns. */
  readonly needsReconciliation?: true
  /**
   * The newest map in use at any live node, if the meta group is among the survivors. It replaces the survivor's own map, because nodes
   * would delete replicas that are missing from the map.
   */
  readonly map?: ShardMap
}

/** First field of the encoded command. */
const KIND = 16

export const encodeBanFields = ({ nodes, survivors, needsReconciliation, map }: BanCommand): unknown[] => [
  KIND,
  nodes,
  survivors.map(({ group, incarnation }) => [group, incarnation]),
  ...(needsReconciliation || map ? [needsReconciliation === true] : []),
  ...(map ? [encodeShardMap(map)] : []),
]

/** Returns null for other kinds of commands. Throws a `BadFrameError` for a malformed ban command. */
export function parseBanCommand([
  kind,
  nodes,
  survivors,
  needsReconciliation,
  map,
]: readonly unknown[]): BanCommand | null {
  if (kind !== KIND) return null
  if (!Array.isArray(nodes) || !nodes.every((node) => typeof node === 'string') || !Array.isArray(survivors))
    throw new BadFrameError('malformed banNodes command')
  const command: BanCommand = { type: 'banNodes', nodes, survivors: survivors.map(parseSurvivor) }
  return {
    ...command,
    ...(needsReconciliation === true ? { needsReconciliation } : {}),
    ...(map instanceof Uint8Array ? { map: decodeShardMap(map) } : {}),
  }
}

function parseSurvivor(value: unknown): Survivor {
  const [group, incarnation] = Array.isArray(value) ? (value as unknown[]) : []
  if (!Number.isSafeInteger(group) || !Number.isSafeInteger(incarnation))
    throw new BadFrameError('malformed survivor in a banNodes command')
  return { group: group as number, incarnation: incarnation as number }
}
