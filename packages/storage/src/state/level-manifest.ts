// Parses LevelDB's MANIFEST to find the tables that belong to the database. A crash while writing a table can leave a partial file that the
// manifest does not list, and such a file is not damage.
// Layout: LevelDB 1.20, doc/log_format.md and db/version_edit.cc.
import { maskedCrc32c } from './crc32c.ts'
import { VarintReader } from './varint-reader.ts'

const BLOCK_BYTES = 32 * 1024
const HEADER_BYTES = 7
const FRAGMENT = { full: 1, first: 2, last: 4 } as const
const TAG = { comparator: 1, compactPointer: 5, deletedFile: 6, newFile: 7 } as const
/** The tags that are followed by a single number: log number, next file number, last sequence and previous log number. */
const NUMBER_TAGS: ReadonlySet<number> = new Set([2, 3, 4, 9])

/** The size of the sequence number and type that LevelDB appends to each key internally. */
const KEY_TRAILER_BYTES = 8

export interface LiveTable {
  readonly number: number
  readonly level: number
  readonly bytes: number
  /** The first and last row keys in the table. */
  readonly smallest: Buffer
  readonly largest: Buffer
}

/**
 * Returns the live tables, sorted by number. Parsing stops at the first unreadable record, because LevelDB itself rejects a corrupt
 * manifest.
 */
export function liveTables(manifest: Buffer): LiveTable[] {
  const live = new Map<string, LiveTable>()
  for (const record of records(manifest)) {
    if (!applyEdit(record, live)) break
  }
  return [...live.values()].toSorted((one, other) => one.number - other.number)
}

function applyEdit(record: Buffer, live: Map<string, LiveTable>): boolean {
  const reader = new VarintReader(record)
  const added: LiveTable[] = []
  while (!reader.ended) {
    const tag = reader.number()
    if (NUMBER_TAGS.has(tag)) reader.number()
    else if (tag === TAG.comparator) reader.skip(reader.number())
    else if (tag === TAG.compactPointer) {
      reader.number()
      reader.skip(reader.number())
    } else if (tag === TAG.deletedFile) live.delete(`${reader.number()} ${reader.number()}`)
    else if (tag === TAG.newFile) {
      const [level, number, bytes] = [reader.number(), reader.number(), reader.number()]
      added.push({ level, number, bytes, smallest: readRowKey(reader), largest: readRowKey(reader) })
    } else return false
  }
  // Apply additions after deletions, because an edit that moves a table both deletes and adds it, in either order.
  for (const table of added) live.set(`${table.level} ${table.number}`, table)
  return true
}

function readRowKey(reader: VarintReader): Buffer {
  const key = reader.take(reader.number())
  return key.subarray(0, Math.max(0, key.length - KEY_TRAILER_BYTES))
}

/** Yields the manifest's records, stopping at the first torn or corrupt record. */
function* records(file: Buffer): Generator<Buffer> {
  let fragments: Buffer[] = []
  let at = 0
  while (at + HEADER_BYTES <= file.length) {
    const left = BLOCK_BYTES - (at % BLOCK_BYTES)
    if (left < HEADER_BYTES) {
      at += left
      continue
    }
    const end = at + HEADER_BYTES + file.readUInt16LE(at + 4)
    if (end > file.length || file.readUInt32LE(at) !== maskedCrc32c(file.subarray(at + 6, end))) return
    const type = file.readUInt8(at + 6)
    if (type === FRAGMENT.full || type === FRAGMENT.first) fragments = []
    fragments.push(file.subarray(at + HEADER_BYTES, end))
    if (type === FRAGMENT.full || type === FRAGMENT.last) yield Buffer.concat(fragments)
    at = end
  }
}
