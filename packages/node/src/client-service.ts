// Makes the node's service for its client doors.
import { STATUS_TEXT_BYTES, statusText } from './report/status-text.ts'
import type { DirId, GroupId } from '@quorate/protocol'
import { LevelGate } from './access/level-gate.ts'
import type { Service } from './doors/service.ts'
import { leftWith } from './shard/left-with.ts'
import { VersionRaises } from './shard/version-raises.ts'
import type { NodeParts } from './life/node-parts.ts'
import type { NodeStatus } from './status.ts'

interface Reports {
  readonly status: () => NodeStatus
  readonly tokenUses: () => NodeStatus['tokens']
}

export function clientService(parts: NodeParts, { status, tokenUses }: Reports): Service {
  let hints = 0
  const raises = new VersionRaises()
  const gate = new LevelGate(parts)
  return {
    identity: () => ({ ...parts.identity(), name: parts.options.name }),
    map: () => parts.map.map,
    shard: (group) => parts.replicas.get(group)?.shard ?? null,
    isMapped: (group) => parts.map.group(group) !== null,
    leaderHint: (group) => leaderAddress(parts, group, (hints += 1)),
    whereSlotWent: (slot, former) => whereSlotWent(parts, slot, former),
    leftWith: (slot, group) => {
      const state = parts.replicas.get(group)?.shard?.state
      return state === undefined ? [slot] : leftWith(slot, state, parts.map.map?.slots)
    },
    statusJson: (withTokens) => {
      const shown = withTokens ? status() : withoutTokenNames(status())
      const tokens = withTokens ? tokenUses() : undefined
      return statusText(tokens === undefined ? shown : { ...shown, tokens }, STATUS_TEXT_BYTES)
    },
    levelRefusal: (level) => gate.refusal(level),
    operate: async (json) => JSON.stringify(await parts.router.operateJson(json)),
    copyShard: (group, slots) => parts.shardCopies.open(group, slots),
    raiseVersions: async (group, ahead) => {
      const shard = parts.replicas.get(group)?.shard
      const { map } = parts.map
      return shard == null || map === null
        ? 'NOT_LEADER'
        : raises.raise(group, shard, { ahead, slots: map.slots })
    },
    now: parts.now,
  }
}

/** Only the right `admin` shows which tokens there are. */
function withoutTokenNames(status: NodeStatus): NodeStatus {
  const { near, heldClients = [] } = status
  return {
    ...status,
    ...(near !== undefined && {
      near: { ...near, delays: near.delays.map((delay) => ({ ...delay, token: null })) },
    }),
    heldClients: heldClients.map((client) => ({ ...client, token: null })),
  }
}

/** Returns the address at which clients reach the group's leader, as far as the replica here knows it, or a host if there is none here. */
function leaderAddress(parts: NodeParts, group: GroupId, turn: number): string | null {
  const replica = parts.replicas.get(group)?.replica
  if (replica === undefined) return addressOf(parts, hostElsewhere(parts, group, turn))
  // A condemned replica hears nothing any more, and the last leader that it knew may be itself.
  if (replica.condition === 'condemned') return null
  return addressOf(parts, parts.replicas.leaderOf(group))
}

const addressOf = ({ map }: NodeParts, node: DirId | null): string | null =>
  node === null ? null : (map.node(node)?.clientAddress ?? null)

/**
 * Returns one of the nodes that host the group, or will once its open change is settled; null if this node is one of them. They take turns:
 * one that has an older map may name this node, and a client would go back and forth between the two.
 */
function hostElsewhere(parts: NodeParts, id: GroupId, turn: number): DirId | null {
  const { replicas = [], change = null } = parts.map.group(id) ?? {}
  const staying = replicas.filter(({ incarnation }) => change?.target.includes(incarnation) ?? true)
  return staying.some(({ node }) => node === parts.self)
    ? null
    : (staying[turn % staying.length]?.node ?? null)
}

/** An open move has newer news of its slots than the map. Where one arrives nothing is told: it is served there in a moment. */
function whereSlotWent({ map, slotMoves }: NodeParts, slot: number, former: GroupId): GroupId | null {
  for (const { from, to, slots, back } of slotMoves.moves) {
    if ((from !== former && to !== former) || !slots.includes(slot)) continue
    if (from === former) return to
    return back ? from : null
  }
  const owner = map.map?.slots[slot] ?? 0
  return owner === 0 || owner === former ? null : owner
}
