// The command of the meta group that strikes out lost nodes, and how it is encoded.
import {
  BadFrameError,
  decodeShardMap,
  type DirId,
  encodeShardMap,
  type GroupId,
  type ShardMap,
} from '@quorate/protocol'

/** The one replica of a group that goes on, after its own log was told so. */
export interface Survivor {
  readonly group: GroupId
  readonly incarnation: number
}

export interface BanCommand {
  readonly type: 'banNodes'
  readonly nodes: readonly DirId[]
  readonly survivors: readonly Survivor[]
  /** Slots may have moved. If the meta group is among the survivors, it has to ask all shards for theirs. */
  readonly needsReconciliation?: true
  /**
   * The newest map that a living node acts by, if the meta group is among the survivors. It takes the place of what the survivor knows: nodes
   * delete copies that are in no map.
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

/** Returns null for other kinds of commands. Throws a `BadFrameError` for one of this kind that is none. */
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
