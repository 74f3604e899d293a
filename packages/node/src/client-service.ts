// Builds the `Service` through which the client-facing servers access the node.
import { STATUS_TEXT_BYTES, statusText } from './observability/status-text.ts'
import { type DirId, type GroupId, LEVEL_MIN } from '@quorate/protocol'
import type { ClientAcceptorDeps } from './server/native/client-acceptor.ts'
import { LargeTransferMemory } from './server/native/large-transfers.ts'
import type { Service } from './server/service.ts'
import type { Shard } from './shard/shard.ts'
import { slotsMovedWith } from './shard/slots-moved-with.ts'
import { VersionBumps } from './shard/version-bumps.ts'
import type { NodeDeps } from './lifecycle/node-deps.ts'
import type { NodeStatus } from './status.ts'

interface Reports {
  readonly status: () => NodeStatus
  readonly tokenUses: () => NodeStatus['tokens']
}

/** Returns the components that all native connections share. */
export function sharedByClients(
  deps: NodeDeps,
): Pick<ClientAcceptorDeps, 'nearClients' | 'watches' | 'fairQueuing' | 'overloads' | 'largeTransfers'> {
  const { nearClients, watches, fairQueuing, overloads, memorySizes, settings } = deps
  const largeTransfers = new LargeTransferMemory({
    largeProgramBytes: memorySizes.largeProgramBytes,
    fragmentBytes: settings.fragmentBytes,
  })
  return { nearClients, watches, fairQueuing, overloads, largeTransfers }
}

export function clientService(deps: NodeDeps, { status, tokenUses }: Reports): Service {
  let hints = 0
  const raises = new VersionBumps()
  // Below this level, a client's request could log something in a directory that a release without that level still opens (rule 46).
  const servedShard = (group: GroupId): Shard | null =>
    deps.level.has(LEVEL_MIN) ? (deps.replicas.get(group)?.shard ?? null) : null
  return {
    identity: () => ({ ...deps.identity(), name: deps.options.name }),
    map: () => deps.map.map,
    shard: servedShard,
    isMapped: (group) => deps.map.group(group) !== null,
    leaderHint: (group) => leaderAddress(deps, group, (hints += 1)),
    newOwnerOf: (slot, former) => newOwnerOf(deps, slot, former),
    slotsMovedWith: (slot, group) => {
      const state = deps.replicas.get(group)?.shard?.state
      return state === undefined ? [slot] : slotsMovedWith(slot, state, deps.map.map?.slots)
    },
    statusJson: (withTokens, asker) => {
      const shown = withTokens ? status() : withoutTokenNames(status())
      const tokens = withTokens ? tokenUses() : undefined
      const othersCalledMsAgo = deps.fairQueuing.meters.othersCalledMsAgo(asker)
      return statusText(
        { ...shown, othersCalledMsAgo, ...(tokens !== undefined && { tokens }) },
        STATUS_TEXT_BYTES,
      )
    },
    historyJson: (first) => JSON.stringify(deps.history.read(first)),
    *countReceivers(message) {
      return deps.broker.subscribersOf(yield* deps.broker.topics.matching(message), 'cluster')
    },
    operate: async (json) => JSON.stringify(await deps.router.operateJson(json)),
    copyShard: (group, slots) => deps.shardCopies.open(group, slots),
    raiseVersions: async (group, ahead) => {
      const shard = servedShard(group)
      const { map } = deps.map
      return shard === null || map === null
        ? 'NOT_LEADER'
        : raises.raise(group, shard, { ahead, slots: map.slots })
    },
    now: deps.now,
  }
}

/** Removes the names of tokens and clients, which only clients with the `admin` right may see. */
function withoutTokenNames(status: NodeStatus): NodeStatus {
  const { near, heldClients, busiestClients } = status
  return {
    ...status,
    near: { ...near, delays: near.delays.map((delay) => ({ ...delay, token: null })) },
    busiestClients: busiestClients.map((group) => ({ ...group, token: null, name: null })),
    heldClients: heldClients.map((client) => ({ ...client, token: null })),
  }
}

/**
 * Returns the client address of the group's leader, as known to the local replica. Without a local replica, returns the address of a node
 * that hosts the group.
 */
function leaderAddress(deps: NodeDeps, group: GroupId, turn: number): string | null {
  const replica = deps.replicas.get(group)?.replica
  if (replica === undefined) return addressOf(deps, remoteReplicaNode(deps, group, turn))
  // A quarantined replica no longer receives messages, so its last known leader is outdated and may even be the replica itself.
  if (replica.condition === 'condemned') return null
  return addressOf(deps, deps.replicas.leaderOf(group))
}

const addressOf = ({ map }: NodeDeps, node: DirId | null): string | null =>
  node === null ? null : (map.node(node)?.clientAddress ?? null)

/**
 * Returns a node that hosts the group, or will host it after its pending membership change. Returns null if this node is such a host.
 *
 * Successive calls return different hosts. A host with an outdated map may redirect back to this node, so a fixed choice could trap a
 * client in a redirect loop.
 */
function remoteReplicaNode(deps: NodeDeps, id: GroupId, turn: number): DirId | null {
  const { replicas = [], change = null } = deps.map.group(id) ?? {}
  const staying = replicas.filter(({ incarnation }) => change?.target.includes(incarnation) ?? true)
  return staying.some(({ node }) => node === deps.self)
    ? null
    : (staying[turn % staying.length]?.node ?? null)
}

/**
 * Returns the group to which a slot has moved from `former`. A move in progress takes precedence over the map, because it is more recent.
 * Returns null if the slot is moving to `former`, which will serve it shortly.
 */
function newOwnerOf({ map, slotMoves }: NodeDeps, slot: number, former: GroupId): GroupId | null {
  for (const { from, to, slots, back } of slotMoves.moves) {
    if ((from !== former && to !== former) || !slots.includes(slot)) continue
    if (from === former) return to
    return back ? from : null
  }
  const owner = map.map?.slots[slot] ?? 0
  return owner === 0 || owner === former ? null : owner
}
