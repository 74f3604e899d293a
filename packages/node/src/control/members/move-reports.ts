// Asks the leaders of the groups that take part in a move how far it is, and answers that question on such a leader. The leader of the meta
// group asks only while it builds a cluster view (docs/internals/shards.md, "Members of a group").
import type { ChangeReport, MetaState, SlotMoveReport } from '@quorate/cluster'
import { type GroupId, limits } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { HostedReplica } from '../hosting/host-replica.ts'

/** A query names the move's members or slots, because the map of the leader that answers may be older or newer. */
export type MoveQuery =
  | { readonly target: readonly number[] }
  | { readonly move: number; readonly slots: readonly number[] }

/** The reports that arrived in time, by the id of the membership change or slot move. Without a report, the view shows no bytes. */
export interface MoveReports {
  readonly changes: ReadonlyMap<number, ChangeReport>
  readonly slotMoves: ReadonlyMap<number, SlotMoveReport>
}

export const noMoveReports: MoveReports = { changes: new Map(), slotMoves: new Map() }

export interface MoveQuerySender {
  /** Resolves with the unvalidated answer of the group's leader, or with undefined if there is none. */
  queryMove(group: GroupId, query: MoveQuery): Promise<unknown>
}

interface SlotSizes {
  /** The size of the slots in the query. */
  readonly bytes: number
  /** The size of the other slots that the move has brought to this shard. */
  readonly movedBytes: number
}

export async function fetchMoveReports(
  router: MoveQuerySender,
  { map, slots }: Pick<MetaState, 'map' | 'slots'>,
): Promise<MoveReports> {
  const changes = new Map<number, ChangeReport>()
  const slotMoves = new Map<number, SlotMoveReport>()
  await Promise.all([
    ...map.groups.flatMap(({ group, change }) =>
      change === null
        ? []
        : router.queryMove(group, { target: change.target }).then((report) => {
            if (isChangeReport(report)) changes.set(change.id, report)
          }),
    ),
    ...slots.moves.map(async ({ id, from, to, slots: left }) => {
      const query = { move: id, slots: left }
      const [source, target] = await Promise.all([router.queryMove(from, query), router.queryMove(to, query)])
      if (!isSlotSizes(source) || !isSlotSizes(target)) return
      // The target has more than the source if entries were deleted after their copy.
      const bytes = target.movedBytes + Math.max(source.bytes, target.bytes)
      slotMoves.set(id, { bytes, copiedBytes: target.movedBytes + target.bytes })
    }),
  ])
  return { changes, slotMoves }
}

/** Returns the answer of the group's leader to an unvalidated query, or undefined if the query is malformed. */
export function answerMoveQuery(hosted: HostedReplica, query: unknown): ChangeReport | SlotSizes | undefined {
  const { target, move, slots } = fieldsOf(query)
  if (isCountList(target)) return reportChange(hosted, target)
  if (hosted.shard === null || !isCount(move) || !isCountList(slots)) return undefined
  return slotSizes(hosted.shard.state, move, new Set(slots))
}

function reportChange(
  { replica: { raft }, shard, sender }: HostedReplica,
  target: readonly number[],
): ChangeReport {
  const { voters: incoming, outgoing } = raft.configuration
  const voters = outgoing.length > 0 ? outgoing : incoming
  const bytes = shard?.state.stats.bytes ?? 0
  let copiedBytes = 0
  for (const member of target.filter((one) => !voters.includes(one))) {
    // Without a snapshot, a learner copies the log up to the configuration that added it. Only the indexes of these entries are at hand.
    const fromLog = Math.floor(
      (bytes * (raft.matchIndexOf(member) ?? 0)) / Math.max(1, raft.configurationIndex),
    )
    copiedBytes += incoming.includes(member)
      ? bytes
      : Math.min(bytes, sender.storedBytesOf(member) ?? fromLog)
  }
  return { voters, bytes, copiedBytes }
}

function slotSizes(state: ShardState, move: number, slots: ReadonlySet<number>): SlotSizes {
  const sizes = { bytes: 0, movedBytes: 0 }
  for (let slot = 0; slot < limits.slots; slot += 1)
    if (slots.has(slot)) sizes.bytes += state.slotContent(slot).bytes
    else if (state.slotOwner(slot).epoch === move) sizes.movedBytes += state.slotContent(slot).bytes
  return sizes
}

function isChangeReport(value: unknown): value is ChangeReport {
  const { voters, bytes, copiedBytes } = fieldsOf(value)
  return isCountList(voters) && isCount(bytes) && isCount(copiedBytes)
}

function isSlotSizes(value: unknown): value is SlotSizes {
  const { bytes, movedBytes } = fieldsOf(value)
  return isCount(bytes) && isCount(movedBytes)
}

const fieldsOf = (value: unknown): Record<string, unknown> => (typeof value === 'object' ? { ...value } : {})
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0
const isCountList = (value: unknown): value is number[] => Array.isArray(value) && value.every(isCount)
