// Parses LevelDB's MANIFEST to find the tables that belong to the database. A crash while writing a table can leave a partial file that the
// manifest does not list, and such a file is not damage.
// Layout: LevelDB 1.20, doc/log_format.md and db/version_edit.cc.
import { open } from 'node:fs/promises'
import { maskedCrc32c } from './crc32c.ts'
import { readInto } from './read-into.ts'
import { VarintReader } from './varint-reader.ts'

const BLOCK_BYTES = 32 * 1024
/** The number of bytes parsed per event loop turn, which takes about 2 ms. */
const SLICE_BYTES = 2 * BLOCK_BYTES
const HEADER_BYTES = 7
const FRAGMENT = { full: 1, first: 2, last: 4 } as const
const TAG = { comparator: 1, logNumber: 2, compactPointer: 5, deletedFile: 6, newFile: 7 } as const
/** The other tags that are followed by a single number: next file number, last sequence and previous log number. */
const NUMBER_TAGS: ReadonlySet<number> = new Set([3, 4, 9])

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

export interface Manifest {
  /** Sorted by number. */
  readonly tables: readonly LiveTable[]
  /** The number of the oldest log whose rows are in no table yet, or 0 if the database has never had a log. */
  readonly logNumber: number
  /** False if a torn or corrupt record has ended the parsing. LevelDB itself rejects a corrupt manifest when it opens. */
  readonly isIntact: boolean
}

/** Reads a manifest in slices, so that neither the pause nor the memory depends on the length of the file. */
export async function parseManifest(path: string): Promise<Manifest> {
  const parser = new ManifestParser()
  const file = await open(path)
  try {
    const { size } = await file.stat()
    for (let at = 0; at < size && parser.isIntact; at += SLICE_BYTES) {
      // Each slice has its own buffer, because the parser keeps the fragments of an unfinished record.
      const slice = Buffer.allocUnsafeSlow(Math.min(SLICE_BYTES, size - at))
      parser.push(await readInto(file, slice, at))
    }
  } finally {
    await file.close()
  }
  return parser.finish()
}

/** The result of the edits so far. */
interface Version {
  readonly live: Map<string, LiveTable>
  logNumber: number
}

class ManifestParser {
  isIntact = true
  readonly #version: Version = { live: new Map(), logNumber: 0 }
  /** The fragments of a record whose last fragment has not been read yet. */
  #fragments: Buffer[] = []

  /** Parses the next bytes of the file. They must begin at a block, because no fragment crosses the end of a block. */
  push(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && this.isIntact; at += BLOCK_BYTES)
      this.isIntact = this.#parseBlock(bytes.subarray(at, at + BLOCK_BYTES))
  }

  finish(): Manifest {
    const { live, logNumber } = this.#version
    const tables = [...live.values()].toSorted((one, other) => one.number - other.number)
    return { tables, logNumber, isIntact: this.isIntact && this.#fragments.length === 0 }
  }

  #parseBlock(block: Buffer): boolean {
    let at = 0
    while (at + HEADER_BYTES <= block.length) {
      const end = at + HEADER_BYTES + block.readUInt16LE(at + 4)
      if (end > block.length || block.readUInt32LE(at) !== maskedCrc32c(block.subarray(at + 6, end)))
        return false
      const type = block.readUInt8(at + 6)
      if (type === FRAGMENT.full || type === FRAGMENT.first) this.#fragments = []
      this.#fragments.push(block.subarray(at + HEADER_BYTES, end))
      const endsRecord = type === FRAGMENT.full || type === FRAGMENT.last
      if (endsRecord && !applyEdit(Buffer.concat(this.#fragments.splice(0)), this.#version)) return false
      at = end
    }
    // Only a full block ends with padding.
    return at === block.length || block.length === BLOCK_BYTES
  }
}

function applyEdit(record: Buffer, version: Version): boolean {
  const { live } = version
  const reader = new VarintReader(record)
  const added: LiveTable[] = []
  while (!reader.ended) {
    const tag = reader.number()
    if (NUMBER_TAGS.has(tag)) reader.number()
    else if (tag === TAG.logNumber) version.logNumber = reader.number()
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
