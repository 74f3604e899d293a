// Synchronizes the rows of moving slots from the source shard to the target shard (docs/internals/shards.md, "Moving slots").
import { compareBytes, KeyMap, slotOf, type StagedEntry } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import {
  type MovingShard,
  type RowCursor,
  noKey,
  type RowPage,
  type SlotRows,
  type RowVersion,
} from '../../shard/moving-shard.ts'

/** The number of key and version pairs that the source returns per page. */
const VERSIONS_PER_PAGE = 4_000
/** The keys of one batch of deletions or of one fetch have at most 2 MiB, so that they fit in a section and in a frame. */
const KEY_BYTES_MAX = 2_097_152
/** The number of keys deleted per batch. */
const DELETES_PER_BATCH = 2_000
/** The maximum number of deleted keys that fit in one section alongside a page of rows, even at the maximum key length. */
const PIGGYBACKED_DELETES_MAX = 90
/** The number of individual rows fetched per request. */
const ROWS_PER_FETCH = 500
/**
 * If the rows total at most this size, they are fetched without comparing versions first. The comparison takes an extra round trip, during
 * which clients are blocked.
 */
const FULL_COPY_BYTES_MAX = 65_536

export interface PickedEntries {
  readonly entries: readonly StagedEntry[]
  readonly cursors: number
}

export interface CopyDeps {
  readonly target: Pick<MovingShard, 'state' | 'versions'>
  /** `versions` and `entries` query the source. They resolve with null on timeout or on an unexpected response. */
  readonly versions: (range: SlotRows) => Promise<RowPage<RowVersion> | null>
  readonly entries: (range: SlotRows) => Promise<RowPage<StagedEntry> | null>
  /**
   * Fetches from the source the first entry, if any, after each cursor in `places`. The result's `cursors` is the number of cursors
   * processed.
   */
  readonly picked: (places: readonly RowCursor[]) => Promise<PickedEntries | null>
  /** Writes and deletes rows through the target's log. Resolves with false unless that is known to have succeeded. */
  readonly stage: (entries: readonly StagedEntry[], absent: readonly Uint8Array[]) => Promise<boolean>
}

/**
 * Copies the slots. Slots that are empty at the target are copied in full. For the others, keys and versions are compared first, because an
 * earlier leader or an earlier pass has already copied most rows. Resolves with false if the copy could not finish.
 */
export async function copySlots(deps: CopyDeps, slots: readonly number[]): Promise<boolean> {
  const isEmpty = (slot: number): boolean => deps.target.state.slotContent(slot).count === 0
  const empty = slots.filter(isEmpty)
  const filled = slots.filter((slot) => !isEmpty(slot))
  const bytes = filled.reduce((sum, slot) => sum + deps.target.state.slotContent(slot).bytes, 0)
  const compare = bytes > FULL_COPY_BYTES_MAX ? compareVersions : compareEntries
  return (await copyAll(deps, empty)) && compareAll(deps, filled, compare)
}

/**
 * Like `copySlots`, but always fetches whole pages. An interrupted copy of a large slot may lack most rows, and fetching them one by one
 * would take far longer.
 */
export function copyPages(deps: CopyDeps, slots: readonly number[]): Promise<boolean> {
  const isEmpty = slots.every((slot) => deps.target.state.slotContent(slot).count === 0)
  return isEmpty ? copyAll(deps, slots) : compareAll(deps, slots, compareEntries)
}

async function copyAll({ entries, stage }: CopyDeps, slots: readonly number[]): Promise<boolean> {
  // Fetch the next page while the current page is being written to the target's log.
  let staged: Promise<boolean> = Promise.resolve(true)
  for (let range = rangeFrom(slots, null); range !== null;) {
    const page = await entries({ ...range, limit: VERSIONS_PER_PAGE })
    if (!(await staged) || page === null) return false
    if (page.entries.length > 0) staged = stage(page.entries, [])
    range = page.next === null ? null : rangeFrom(slots, page.next)
  }
  return staged
}

async function compareAll(deps: CopyDeps, slots: readonly number[], compare: Compare): Promise<boolean> {
  for (let range = rangeFrom(slots, null); range !== null;) {
    const next = await compare(deps, range)
    if (next === undefined) return false
    range = next === null ? null : rangeFrom(slots, next)
  }
  return true
}

/** Stages the differences in one page of the range. Resolves with the cursor of the next page, null at the end, or undefined on failure. */
type Compare = (deps: CopyDeps, range: Omit<SlotRows, 'limit'>) => Promise<RowCursor | null | undefined>

const compareVersions: Compare = async (deps, range) => {
  const remote = await deps.versions({ ...range, limit: VERSIONS_PER_PAGE })
  const local = remote === null ? null : await versionsUpTo(deps.target, range, remote.next)
  if (remote === null || local === null) return undefined
  return (await repair(deps, range, remote.entries, local)) ? remote.next : undefined
}

const compareEntries: Compare = async (deps, range) => {
  const remote = await deps.entries({ ...range, limit: VERSIONS_PER_PAGE })
  const local = remote === null ? null : await versionsUpTo(deps.target, range, remote.next)
  if (remote === null || local === null) return undefined
  const { wanted, absent } = differences(remote.entries, local)
  const piggybacked = absent.length <= PIGGYBACKED_DELETES_MAX ? absent.splice(0) : []
  if (!(await remove(deps, absent))) return undefined
  if (wanted.length + piggybacked.length === 0) return remote.next
  return (await deps.stage(wanted, piggybacked)) ? remote.next : undefined
}

async function remove({ stage }: Pick<CopyDeps, 'stage'>, absent: Uint8Array[]): Promise<boolean> {
  while (absent.length > 0)
    if (!(await stage([], absent.splice(0, countThatFits(absent.slice(0, DELETES_PER_BATCH)))))) return false
  return true
}

function countThatFits(keys: readonly Uint8Array[]): number {
  let bytes = 0
  const tooMany = keys.findIndex(({ length }) => (bytes += length) > KEY_BYTES_MAX)
  return tooMany === -1 ? keys.length : tooMany
}

/** Returns the range of the slots from `next` on; null if there is none. */
export function rangeFrom(slots: readonly number[], next: RowCursor | null): Omit<SlotRows, 'limit'> | null {
  const left = next === null ? slots : slots.filter((slot) => slot >= next.slot)
  const [first] = left
  if (first === undefined) return null
  return { slots: left, after: next?.slot === first ? next.after : noKey }
}

/**
 * Reads the target's own row versions from the start of the range up to and including `end`. Resolves with null if the replica has closed.
 */
async function versionsUpTo(
  target: CopyDeps['target'],
  range: Omit<SlotRows, 'limit'>,
  end: RowCursor | null,
): Promise<Map<string, RowVersion> | null> {
  const rows = new KeyMap<string, RowVersion>()
  const isWithin = (slot: number, key: Uint8Array): boolean =>
    end === null || slot < end.slot || (slot === end.slot && compareBytes(key, end.after) <= 0)
  for (let from: Omit<SlotRows, 'limit'> | null = range; from !== null;) {
    const page: RowPage<RowVersion> | null = await target.versions({ ...from, limit: VERSIONS_PER_PAGE })
    if (page === null) return null
    for (const row of page.entries) {
      if (!isWithin(slotOf(row.key), row.key)) return rows
      rows.set(keyName(row.key), row)
    }
    from = page.next === null ? null : rangeFrom(range.slots, page.next)
  }
  return rows
}

/** Returns the remote rows that are missing locally or have a different version, and the keys that exist only locally. */
function differences<Row extends RowVersion>(
  remote: readonly Row[],
  local: Map<string, RowVersion>,
): { readonly wanted: Row[]; readonly absent: Uint8Array[] } {
  const wanted = remote.filter(({ key, version }) => {
    const name = keyName(key)
    const isEqual = local.get(name)?.version === version
    local.delete(name)
    return !isEqual
  })
  const absent = [...local.values()].map(({ key }) => key)
  return { wanted, absent }
}

/** Returns, for each of `rows`, the cursor just before it, which the source uses to find the row. */
function cursorsOf(
  rows: ReadonlySet<RowVersion>,
  remote: readonly RowVersion[],
  { slots: [first], after }: Omit<SlotRows, 'limit'>,
): RowCursor[] {
  const places: RowCursor[] = []
  let before: RowCursor = { slot: first ?? 0, after }
  for (const row of remote) {
    const slot = slotOf(row.key)
    if (rows.has(row)) places.push({ slot, after: before.slot === slot ? before.after : noKey })
    before = { slot, after: row.key }
  }
  return places
}

/** Stages the differences between the source's rows and the local rows. */
async function repair(
  { picked, stage }: CopyDeps,
  range: Omit<SlotRows, 'limit'>,
  remote: readonly RowVersion[],
  local: Map<string, RowVersion>,
): Promise<boolean> {
  const { wanted: rows, absent } = differences(remote, local)
  const wanted = cursorsOf(new Set(rows), remote, range)
  if (!(await remove({ stage }, absent))) return false
  while (wanted.length > 0) {
    const count = countThatFits(wanted.slice(0, ROWS_PER_FETCH).map(({ after }) => after))
    const found = await picked(wanted.slice(0, count))
    if (found === null || found.cursors === 0) return false
    // A row deleted in the meantime is detected by the next comparison, or by the digest check after the freeze.
    if (found.entries.length > 0 && !(await stage(found.entries, []))) return false
    wanted.splice(0, found.cursors)
  }
  return true
}
