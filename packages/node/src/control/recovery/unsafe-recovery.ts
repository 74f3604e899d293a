// Makes the last replica of a group its only member after all others are permanently lost, by appending entries to its log while the node
// is stopped (docs/operations/tasks.md, "When most copies are lost").
//
// If slots have moved between shards, a shard's last copy may predate the move. So that no slot gets two owners, a recovered shard first
// asks the meta group, which needs a majority to answer.
import { type BanCommand, banNodes, encodeMetaCommand } from '@quorate/cluster'
import {
  decodeShardMap,
  type DirId,
  encodeConfiguration,
  encodeSection,
  encodeShardMap,
  type GroupId,
  limits,
  META_GROUP,
  type ShardMap,
} from '@quorate/protocol'
import { createRealRuntime, type Runtime } from '@quorate/runtime'
import {
  type InspectedStorage,
  inspectStorage,
  type LogEntry,
  openLevelStateStore,
  type OpenStateStore,
  openStorage,
  type Storage,
  type StorageOptions,
} from '@quorate/storage'
import { createWebSocketNetwork } from '@quorate/transport'
import { MAP_FILE } from '../members/map-holder.ts'
import { type LostGroup, lostGroups } from './lost-groups.ts'
import { allSlots, moveSection } from '../../shard/moving-shard.ts'

/** Options of {@link UnsafeRecovery.open}. */
export interface RecoveryOptions {
  /** The name the node was started with. */
  readonly name: string
  /** The directory of the stopped node. */
  readonly dataDirectory: string
  /** Names of the permanently lost nodes. */
  readonly lost: readonly string[]
  /** Disk, clock, timers and random numbers. Default: the real ones. */
  readonly runtime?: Pick<Runtime, 'disk' | 'clock' | 'timers' | 'random'>
  /** Opens the store of the shards' state. Default: LevelDB in the data directory. */
  readonly openStateStore?: OpenStateStore
  /**
   * Fetches the maps of the surviving nodes. Called with the directory's own `map` if it has a meta group replica. That replica continues
   * with the newest map, because nodes delete replicas that the map does not list.
   */
  readonly askOthers?: (map: ShardMap) => Promise<readonly ShardMap[]>
  /** Length of new segments of the log. Default 64 MiB. */
  readonly segmentBytes?: number
}

/** Thrown if the requested recovery is not possible. Nothing has changed. */
export class RecoveryRefusedError extends Error {
  /** Always `RecoveryRefusedError`. */
  override readonly name = 'RecoveryRefusedError'
}

/**
 * The recovery skips this many terms, to reach a term in which no lost node can have been leader. Two leaders in one term would write
 * different entries that Raft treats as identical.
 */
const TERM_BUMP = 1_048_576
/**
 * The recovery advances the shard's version counter by this much, so that it never reuses the version of a write that was lost with the
 * other replicas.
 */
const VERSION_BUMP = 4_294_967_296
/** The number of map epochs to skip, to supersede any newer map that only the lost nodes received. */
const EPOCH_BUMP = 1_048_576

/** The options needed to open the data directory for a recovery. */
type DirectoryOptions = Omit<StorageOptions, 'onSynced' | 'onFailure'>

/**
 * Revives shards that have lost their majority for good, as `quorate recover` does. Acknowledged writes may be lost. Nothing in the
 * directory changes before `carryOut`.
 */
export class UnsafeRecovery {
  /** The groups of this directory that have no majority left. */
  readonly groups: readonly LostGroup[]
  /** The newest shard map known to this directory or the queried nodes. */
  readonly map: ShardMap
  readonly #storageOptions: DirectoryOptions
  readonly #self: DirId
  readonly #lost: ReadonlySet<DirId>
  /** Identifies this recovery, and is always above `limits.moveMax`. */
  readonly #recoveryId: number

  private constructor(
    storageOptions: DirectoryOptions,
    { identity, replicas }: InspectedStorage,
    map: ShardMap,
    lost: ReadonlySet<DirId>,
    recoveryId: number,
  ) {
    this.#storageOptions = storageOptions
    this.#lost = lost
    this.#self = identity.dirId
    this.#recoveryId = recoveryId
    this.map = map
    this.groups = lostGroups(replicas, map, lost, this.#self)
  }

  /** Inspects the directory of a stopped node. Rejects with a `RecoveryRefusedError`, or as `openStorage` does. */
  static async open(options: RecoveryOptions): Promise<UnsafeRecovery> {
    const { name, dataDirectory: directory, openStateStore = openLevelStateStore, segmentBytes } = options
    const { disk, clock, timers, random } =
      options.runtime ?? createRealRuntime({ network: createWebSocketNetwork() })
    if (!disk.exists(directory)) throw new RecoveryRefusedError(`there is no directory ${directory}`)
    const size = segmentBytes === undefined ? {} : { segmentBytes }
    const storageOptions = { disk, clock, timers, random, directory, name, openStateStore, ...size }
    const found = await inspectStorage(storageOptions)
    if (found === null) throw new RecoveryRefusedError(`${directory} is not a Quorate data directory`)
    const map = await newestMap(found, options.askOthers)
    // The id is random, so that a response to an earlier recovery of the same shard is not mistaken for a response to this recovery.
    const recoveryId = limits.moveMax + 1 + Math.floor(random.next() * (limits.moveMax - 2))
    const lost = lostIds(map, options.lost, found.identity.dirId)
    return new UnsafeRecovery(storageOptions, found, map, lost, recoveryId)
  }

  /** Makes the local replica the only member of these groups. Durable when it resolves. */
  async carryOut(groups: readonly GroupId[]): Promise<void> {
    const chosen = this.groups.filter(({ group }) => groups.includes(group))
    const blocked = chosen.find(({ obstacle }) => obstacle !== null)
    if (blocked?.obstacle != null)
      throw new RecoveryRefusedError(`group ${blocked.group} cannot be recovered here: ${blocked.obstacle}`)
    // Always wait for near cache entries to expire. The lost nodes may have let clients cache keys until just now, and this replica may
    // have missed the log entry that records the use of near caches.
    await new Promise<void>((resolve) => void this.#storageOptions.timers.after(limits.nearWaitMs, resolve))
    let failure: Error | null = null
    const storage = await openStorage({
      ...this.#storageOptions,
      isLogOnly: true,
      onSynced: () => {},
      onFailure: (error) => {
        failure = error
      },
    })
    try {
      await this.#write(storage, chosen)
    } finally {
      await storage.close()
    }
    if (failure !== null) throw failure as Error
  }

  async #write(storage: Storage, chosen: readonly LostGroup[]): Promise<void> {
    const { log } = storage
    const replicas = storage.replicas.map((one) => one.log)
    // Check again, because the directory was not locked since the inspection and may have changed.
    const now = lostGroups(replicas, this.map, this.#lost, this.#self)
    const isUnchanged = (one: LostGroup): boolean =>
      now.some((other) => JSON.stringify(other) === JSON.stringify(one))
    if (!chosen.every(isUnchanged))
      throw new RecoveryRefusedError(
        'the node has run since its directory was inspected: start the recovery again',
      )
    const ban = this.#ban(chosen)
    await this.#persistMap(storage, ban)
    for (const { group, incarnation, lastTerm, lastIndex } of chosen) {
      const found = replicas.find((one) => one.group === group)
      if (found === undefined) throw new Error(`group ${group} has no log`)
      const term = Math.max(lastTerm, found.hardState.currentTerm) + TERM_BUMP
      const stamp = found.lastStamp
      const alone = { voters: [incarnation], outgoing: [], learners: [], learnersNext: [] }
      const payloads: Pick<LogEntry, 'type' | 'payload'>[] = [
        { type: 'configuration', payload: encodeConfiguration(alone) },
      ]
      const payload = group === META_GROUP ? encodeMetaCommand(ban) : raiseVersions(group)
      payloads.push({ type: 'commands', payload })
      if (group !== META_GROUP)
        payloads.push({ type: 'commands', payload: fenceAllSlots(group, this.#recoveryId) })
      const entries = payloads.map((entry, at) => ({ index: lastIndex + 1 + at, term, stamp, ...entry }))
      log.append({
        group,
        incarnation,
        kind: 'hardState',
        hardState: { currentTerm: term, votedFor: incarnation },
      })
      log.append({ group, incarnation, kind: 'entries', entries })
    }
  }

  /** Does nothing. Kept for programs written when `open` left the directory open. */
  async close(): Promise<void> {}

  #ban(survivors: readonly LostGroup[]): BanCommand {
    const meta = survivors.find(({ group }) => group === META_GROUP)
    return {
      type: 'banNodes',
      nodes: [...this.#lost],
      survivors: survivors.map(({ group, incarnation }) => ({ group, incarnation })),
      needsReconciliation: true,
      ...(meta === undefined ? {} : { map: withMember(this.map, meta.incarnation, this.#self) }),
    }
  }

  /**
   * Writes a map that is newer than all others and contains the recovered meta group replica. Otherwise a peer could send a map in which
   * that replica was replaced, and the replica would be deleted before it could publish its own map.
   */
  async #persistMap(storage: Storage, ban: BanCommand): Promise<void> {
    if (ban.map === undefined) return
    const banned = banNodes(ban.map, ban)
    const map = 'refused' in banned ? ban.map : banned.map
    await storage.writeFile(MAP_FILE, encodeShardMap({ ...map, epoch: ban.map.epoch + EPOCH_BUMP }))
  }
}

const raiseVersions = (group: GroupId): Uint8Array =>
  encodeSection({ kind: 'raise', group, versions: VERSION_BUMP })

/**
 * The surviving replica may have missed slot moves in either direction, so the shard serves no slot until the meta group has confirmed
 * which slots it owns.
 */
const fenceAllSlots = (group: GroupId, move: number): Uint8Array =>
  encodeSection(moveSection({ group }, 'fence', move, allSlots))

async function newestMap(
  found: InspectedStorage,
  fetchMaps: RecoveryOptions['askOthers'],
): Promise<ShardMap> {
  const bytes = found.readFile(MAP_FILE)
  if (bytes === null) throw new RecoveryRefusedError('this directory does not belong to a cluster yet')
  const own = decodeShardMap(bytes)
  const { replicas, identity } = found
  const hasMeta = replicas.some(({ group, state }) => group === META_GROUP && state !== 'removed')
  const others = hasMeta && fetchMaps !== undefined ? await fetchMaps(own) : []
  const newest = others
    .filter(({ clusterId }) => clusterId === own.clusterId)
    .reduce((one, other) => (other.epoch > one.epoch ? other : one), own)
  if (newest !== own && newest.nodes.every(({ dirId }) => dirId !== identity.dirId))
    throw new RecoveryRefusedError('this node was removed from the cluster: run the recovery on another node')
  return newest
}

function lostIds({ nodes }: ShardMap, lost: readonly string[], self: DirId): ReadonlySet<DirId> {
  const ids = lost.map((name) => {
    const node = nodes.find((one) => one.name === name)
    if (node === undefined)
      throw new RecoveryRefusedError(
        `there is no node ${name}; known nodes: ${nodes.map((one) => one.name).join(', ')}`,
      )
    if (node.dirId === self)
      throw new RecoveryRefusedError(`${name} cannot be listed as lost: it owns this data directory`)
    return node.dirId
  })
  return new Set(ids)
}

/** Returns a map that contains this meta group replica, even if the replica had been replaced. */
const withMember = (map: ShardMap, incarnation: number, node: DirId): ShardMap => ({
  ...map,
  groups: map.groups.map((group) =>
    group.group !== META_GROUP || group.replicas.some((one) => one.incarnation === incarnation)
      ? group
      : { ...group, replicas: [{ incarnation, node }], change: null },
  ),
})
