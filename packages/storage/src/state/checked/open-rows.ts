// Validates a store when it is opened: it must belong to this data directory, have no missing batches, and have readable head rows.
import { StorageRefusedError } from '../../failure.ts'
import { decodeHeadRow, MalformedHeadError, suspectGroup } from './head-row.ts'
import { type RowEngine, UnreadableRowError } from '../rows/engine.ts'
import {
  asBuffer,
  generationRange,
  KEY_PREFIX_BYTES,
  rowKey,
  parseKeyPrefix,
  SYSTEM_GROUP,
  SYSTEM_KIND,
  systemKey,
  systemRange,
} from '../rows/key.ts'
import { appendChecksum, verifyChecksum } from '../rows/checksum.ts'
import type { ReplicaHead } from '../state-store.ts'
import { decodePointer } from '../value-files/pointer.ts'
import { type CheckpointMark, putWriteRow, readChains, type WriteRow } from './write-chain.ts'

/** The version of the store's disk format. A store with a higher version is refused. */
const FORMAT = 1
const FORMAT_KEY: Buffer = systemKey(SYSTEM_KIND.identity, 0)
const DIR_ID_KEY: Buffer = systemKey(SYSTEM_KIND.identity, 1)
const HEAD_ROWS = 256

/** The store's counters and heads as of the latest batch, and any damage found while opening. */
export interface OpenedRows {
  readonly write: WriteRow
  readonly checkpoint: CheckpointMark
  readonly heads: ReadHeads
  /** Describes damage that makes the whole store untrustworthy. Null if there is no such damage. */
  readonly damage: string | null
  /** The groups in which a corrupt row was found while opening the store. */
  readonly damagedRows: ReadonlySet<number>
}

export interface ReadHeads {
  readonly heads: readonly ReplicaHead[]
  /** Groups whose head row cannot be trusted. */
  readonly damaged: ReadonlySet<number>
  /** All groups that appear in the key of a head row, even if the row is corrupt. */
  readonly groups: ReadonlySet<number>
  readonly rowCount: number
}

/** Identifies a generation, and whether its first row has a valid checksum. */
export interface FirstRow {
  readonly group: number
  readonly generation: number
  readonly isIntact: boolean
}

export async function openRows(engine: RowEngine, dirId: string): Promise<OpenedRows> {
  await checkIdentity(engine, dirId)
  const { write, checkpoint, damage } = await readChains(engine)
  const heads = await readHeads(engine)
  const lost =
    heads.rowCount === write.headCount && heads.groups.size === heads.rowCount
      ? null
      : `${heads.rowCount} heads of ${heads.groups.size} groups where the newest batch left ${write.headCount}`
  const damagedRows = new Set<number>()
  const misplaced = await checkFirstRows(engine, heads, damagedRows)
  return { write, checkpoint, heads, damage: damage ?? lost ?? misplaced, damagedRows }
}

/** Reads all head rows. For a corrupt row, both the group in its key and the group in its value are marked as damaged. */
export async function readHeads(engine: RowEngine): Promise<ReadHeads> {
  const { from, to } = systemRange(SYSTEM_KIND.head)
  const view = engine.openView(from, to)
  const heads: ReplicaHead[] = []
  const damaged = new Set<number>()
  const groups = new Set<number>()
  let rowCount = 0
  try {
    for (let rows = await view.next(HEAD_ROWS); rows.length > 0; rows = await view.next(HEAD_ROWS)) {
      for (const [key, sealed] of rows) {
        rowCount += 1
        const group = headGroup(key)
        if (group !== null) groups.add(group)
        const head = readHead(key, sealed)
        if (head !== null && head.group === group) heads.push(head)
        else for (const suspect of [group, suspectGroup(sealed)]) if (suspect !== null) damaged.add(suspect)
      }
    }
  } finally {
    await view.close()
  }
  return { heads: heads.filter((head) => !damaged.has(head.group)), damaged, groups, rowCount }
}

export function headKey(group: number): Buffer {
  const key = Buffer.allocUnsafe(4)
  key.writeUInt32BE(group)
  return systemKey(SYSTEM_KIND.head, 0, key)
}

/** Finds every generation that has rows, by seeking from one to the next. */
export async function readFirstRows(engine: RowEngine): Promise<FirstRow[]> {
  const view = engine.openView(generationRange(0, 0).from, generationRange(SYSTEM_GROUP, 0).from)
  const found: FirstRow[] = []
  try {
    for (;;) {
      const [row] = await view.next(1)
      if (row === undefined) return found
      const place = parseKeyPrefix(row[0])
      if (place === null || !Number.isSafeInteger(place.generation + 1)) {
        throw new UnreadableRowError('malformed row key')
      }
      const { group, generation } = place
      found.push({ group, generation, isIntact: (verifyChecksum(...row) ?? decodePointer(...row)) !== null })
      view.seek(rowKey(group, generation + 1, { kind: 0, slot: 0, key: new Uint8Array(0) }))
    }
  } finally {
    await view.close()
  }
}

async function checkFirstRows(
  engine: RowEngine,
  heads: ReadHeads,
  damagedRows: Set<number>,
): Promise<string | null> {
  const generations = new Map(heads.heads.map((head) => [head.group, head.generation]))
  for (const { group, generation, isIntact } of await readFirstRows(engine)) {
    if (isIntact || heads.damaged.has(group)) continue
    // Treat the whole store as damaged: if the row's key is corrupt, the row could belong to any group.
    if (generations.get(group) !== generation)
      return `a bad row in generation ${generation} of group ${group}, which no head names`
    damagedRows.add(group)
  }
  return null
}

function readHead(key: Uint8Array, sealed: Uint8Array): ReplicaHead | null {
  const value = verifyChecksum(key, sealed)
  if (value === null) return null
  try {
    return decodeHeadRow(value)
  } catch (error) {
    if (error instanceof MalformedHeadError) return null
    throw error
  }
}

function headGroup(key: Uint8Array): number | null {
  return key.length === KEY_PREFIX_BYTES + 4 ? asBuffer(key).readUInt32BE(KEY_PREFIX_BYTES) : null
}

async function checkIdentity(engine: RowEngine, dirId: string): Promise<void> {
  const [format, owner] = await engine.getMany([FORMAT_KEY, DIR_ID_KEY])
  if (format === undefined && owner === undefined && (await isEmpty(engine)))
    return writeIdentity(engine, dirId)
  const formatBytes = format && verifyChecksum(FORMAT_KEY, format)
  if (!formatBytes || formatBytes.length !== 4) {
    throw new StorageRefusedError('DAMAGED', 'the format version of the state store is missing or damaged')
  }
  const version = Buffer.from(formatBytes).readUInt32BE(0)
  if (version > FORMAT) {
    throw new StorageRefusedError(
      'NEWER_FORMAT',
      `the state store has format ${version}, but this release supports formats up to ${FORMAT}`,
    )
  }
  const ownerBytes = owner && verifyChecksum(DIR_ID_KEY, owner)
  if (!ownerBytes)
    throw new StorageRefusedError('DAMAGED', 'the directory id of the state store is missing or damaged')
  const found = Buffer.from(ownerBytes).toString('utf8')
  if (found !== dirId) {
    throw new StorageRefusedError('WRONG_IDS', `the state store belongs to directory ${found}, not ${dirId}`)
  }
}

async function writeIdentity(engine: RowEngine, dirId: string): Promise<void> {
  const format = Buffer.alloc(4)
  format.writeUInt32BE(FORMAT)
  const batch = engine.newBatch()
  batch.put(FORMAT_KEY, appendChecksum(FORMAT_KEY, format))
  batch.put(DIR_ID_KEY, appendChecksum(DIR_ID_KEY, Buffer.from(dirId, 'utf8')))
  putWriteRow(batch, { writeNumber: 1, checkpointNumber: 0, lastGeneration: 0, headCount: 0 })
  await batch.write()
}

async function isEmpty(engine: RowEngine): Promise<boolean> {
  const view = engine.openView(new Uint8Array(0), Buffer.alloc(16, 0xff))
  try {
    return (await view.next(1)).length === 0
  } finally {
    await view.close()
  }
}
