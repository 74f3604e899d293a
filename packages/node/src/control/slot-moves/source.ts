// Handles the target's requests on the source shard of a slot move. Correctness depends only on the shard's log, so any
// leader can answer the next request.
import {
  type ReconciliationRequest,
  type MoveStep,
  type SlotAnswer,
  type SlotRequest,
  type StagedEntry,
  stagedEntryBytes,
} from '@quorate/protocol'
import { CHANGES_BYTES, moveSection, type MovingShard, MOVED_PAGE_BYTES } from '../../shard/moving-shard.ts'
import { deleteRows } from './delete-rows.ts'

type ChangesRequest = Extract<SlotRequest, { readonly type: 'changes' }>
type RowsRequest = Exclude<Extract<SlotRequest, { readonly isFrozen: boolean }>, ChangesRequest>

export async function answerTarget(
  shard: MovingShard,
  request: Exclude<SlotRequest, ReconciliationRequest>,
): Promise<SlotAnswer> {
  switch (request.type) {
    case 'versions':
    case 'entries':
    case 'pick':
      return hasRows(shard, request) ? answerRows(shard, request) : refused('NOT_HERE')
    case 'changes':
      if (!shard.leads) return refused('NOT_LEADER')
      return hasRows(shard, request) ? answerChanges(shard, request) : refused('NOT_HERE')
    case 'sizes': {
      if (!shard.leads) return refused('NOT_LEADER')
      if (awaitsFlush(shard, request.slots)) return refused('OVERLOADED')
      const bytes = request.slots.map((slot) => shard.state.slotContent(slot).bytes)
      return { type: 'sizes', clock: shard.leaderTime(), bytes }
    }
    case 'freeze':
      if (shard.leads && awaitsFlush(shard, request.slots)) return refused('OVERLOADED')
      return step(shard, request.type, request.move, request.slots)
    case 'thaw':
      return step(shard, request.type, request.move, request.slots)
    case 'purge': {
      if (!shard.leads) return refused('NOT_LEADER')
      const slots = await deleteRows(shard, request.move, request.slots)
      if (slots === null) return refused(shard.leads ? 'OVERLOADED' : 'NOT_LEADER')
      return { type: 'holds', slots, digests: [], lastVersion: 0, clock: 0 }
    }
  }
}

/** A slot cannot be frozen until its flushed entries are freed, and copying them would be in vain (docs/internals/flush.md). */
const awaitsFlush = ({ state }: MovingShard, slots: readonly number[]): boolean =>
  slots.some((slot) => state.flushes.of(slot) !== undefined && state.slotOwner(slot).state === 'owned')

/** Returns true if this replica can serve the requested rows. A follower may not have applied the freeze yet. */
function hasRows({ state }: MovingShard, request: RowsRequest | ChangesRequest): boolean {
  const slots =
    request.type === 'changes'
      ? [request.slot]
      : request.type === 'pick'
        ? request.cursors.map(({ slot }) => slot)
        : request.slots
  return slots.every((slot) => {
    const { state: now, move } = state.slotOwner(slot)
    return request.isFrozen ? now === 'gone' && move === request.move : now === 'owned'
  })
}

async function answerRows(shard: MovingShard, request: RowsRequest): Promise<SlotAnswer> {
  if (request.type === 'pick') return pick(shard, request.cursors)
  const page = request.type === 'versions' ? await shard.versions(request) : await shard.entries(request)
  return page === null ? refused('NOT_HERE') : ({ type: request.type, ...page } as SlotAnswer)
}

async function answerChanges(shard: MovingShard, request: ChangesRequest): Promise<SlotAnswer> {
  const {
    dirtyKeys,
    state: { lastVersion },
  } = shard
  if (request.since === null) {
    if (!dirtyKeys.track(request)) return refused('NOT_HERE')
    return { type: 'changes', entries: [], absent: [], version: lastVersion, lastVersion, bytesLeft: 0 }
  }
  const dirty = dirtyKeys.after(request, request.since, CHANGES_BYTES)
  // A key may change again during the read. It is then tracked with a higher version, and sent once more.
  const rows = dirty && (await shard.lookUp(dirty.first.map(({ key }) => key)))
  if (dirty === null || rows === null) return refused('NOT_HERE')
  const sent = dirty.first.slice(0, rows.length)
  return {
    type: 'changes',
    entries: rows.filter((row) => row !== null),
    absent: sent.filter((_, at) => rows[at] === null).map(({ key }) => key),
    version: sent.at(-1)?.version ?? request.since,
    lastVersion,
    bytesLeft: sent.reduce((left, { bytes }) => left - bytes, dirty.totalBytes),
  }
}

async function pick(
  shard: MovingShard,
  places: Extract<RowsRequest, { readonly type: 'pick' }>['cursors'],
): Promise<SlotAnswer> {
  const entries: StagedEntry[] = []
  let bytes = 0
  let visited = 0
  for (const { slot, after } of places) {
    if (bytes >= MOVED_PAGE_BYTES) break
    const page = await shard.entries({ slots: [slot], after, limit: 1 })
    if (page === null) return refused('NOT_HERE')
    visited += 1
    for (const entry of page.entries) {
      entries.push(entry)
      bytes += stagedEntryBytes(entry)
    }
  }
  return { type: 'picked', entries, cursors: visited }
}

async function step(
  shard: MovingShard,
  name: MoveStep,
  move: number,
  slots: readonly number[],
): Promise<SlotAnswer> {
  const answer = shard.leads ? await shard.propose(moveSection(shard, name, move, slots)) : null
  if (answer?.type !== 'applied' || answer.result.type !== 'slots') return refused('NOT_LEADER')
  const { position, result } = answer
  return {
    type: 'holds',
    slots: result.holds,
    digests: result.digests,
    lastVersion: position.version,
    clock: position.t,
  }
}

export const refused = (code: Extract<SlotAnswer, { type: 'refused' }>['code']): SlotAnswer => ({
  type: 'refused',
  code,
  leader: null,
})
