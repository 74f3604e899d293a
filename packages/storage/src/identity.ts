// `node.json`, the identity of a data directory. It is the first file created in the directory. Without it, no other file is trusted,
// because the files could belong to another node (A8).
import zlib from 'node:zlib'
import type { Disk } from '@quorate/runtime'
import type { LogPosition } from './log/log.ts'
import { isLogPosition } from './log/position.ts'
import { StorageRefusedError } from './failure.ts'
import { readSmallFile, replaceFile } from './small-file.ts'
import { directoryFormats, type DirectoryIdentity } from './storage.ts'

/**
 * The releases 0.8.0 to 0.11.0 gave at least this format to a directory whose log reached segment 2^21. The format says nothing about the
 * cluster's level, so such a directory stores the format of its level as `levelFormat` (docs/internals/storage-formats.md, "node.json").
 */
const LONG_LOG_FORMAT = 10
/** The newest directory format that this release supports. */
const FORMAT = Math.max(...directoryFormats)
/** A new directory begins with this format, and then follows the level of the cluster that its node joins. */
export const NEW_DIRECTORY_FORMAT = 2

/** The contents of `node.json`: the directory's identity, and how far its log has come. */
export interface NodeFile extends DirectoryIdentity {
  /** How far the log was synced when this file was written, or 0 if there was no log yet. A log that cannot be read this far is damaged. */
  readonly logPosition: LogPosition
  /**
   * If the node has had no contact with peers in its latest runs: how far the log was readable at the start of the first such run. Null if
   * the latest run had contact with peers.
   */
  readonly silentSince: LogPosition | null
  /** True if the file was found with a `levelFormat`. It keeps that field, because its stated format must never fall. */
  readonly hasLevelFormat: boolean
}

/**
 * Reads `node.json`, or returns null if it does not exist. Throws `StorageRefusedError` with code `DAMAGED` or `NEWER_FORMAT` instead of
 * guessing, because a wrong guess could lose Raft votes.
 */
export function readNodeFile(disk: Disk, file: string): NodeFile | null {
  const bytes = readSmallFile(disk, file)
  if (bytes === null) return null
  const parsed = parse(Buffer.from(bytes).toString('utf8'))
  const format = parsed?.['format']
  if (typeof format === 'number' && format > FORMAT) {
    throw new StorageRefusedError(
      'NEWER_FORMAT',
      `${file} has format ${format}, but this release supports formats up to ${FORMAT}`,
    )
  }
  const node = parsed === null ? null : validateNodeFile(parsed)
  if (node === null) throw new StorageRefusedError('DAMAGED', `${file} is damaged and cannot be read`)
  return node
}

/** Throws a `StorageRefusedError` if the directory belongs to another node. */
export function checkNodeName({ name: found }: NodeFile, name: string, directory: string): void {
  if (found !== name)
    throw new StorageRefusedError('WRONG_IDS', `${directory} belongs to node ${found}, not ${name}`)
}

/** Serializes updates to `node.json`, because concurrent updates would use the same temporary file. */
export class NodeFileWriter {
  /** The durable content. */
  content: NodeFile
  readonly #disk: Disk
  readonly #file: string
  #last: Promise<void> = Promise.resolve()

  constructor(disk: Disk, file: string, content: NodeFile) {
    this.#disk = disk
    this.#file = file
    this.content = content
  }

  /** Updates some fields of the file. The update is durable when the promise resolves. */
  change(patch: Partial<Omit<NodeFile, 'dirId' | 'name'>>): Promise<void> {
    const done = this.#last.then(async () => {
      const changed = { ...this.content, ...patch }
      const text = JSON.stringify(storedFieldsOf(changed), null, 2)
      await replaceFile(this.#disk, this.#file, Buffer.from(`${text}\n`))
      this.content = changed
    })
    this.#last = done.catch(() => {})
    return done
  }

  /** False if somebody has deleted the file while the node runs. */
  exists(): boolean {
    return this.#disk.exists(this.#file)
  }

  settled(): Promise<void> {
    return this.#last
  }
}

function parse(text: string): Record<string, unknown> | null {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : null
  } catch {
    return null
  }
}

function validateNodeFile(parsed: Record<string, unknown>): NodeFile | null {
  const hasLevelFormat = 'levelFormat' in parsed
  const format = directoryFormats.find((known) => known === parsed[hasLevelFormat ? 'levelFormat' : 'format'])
  const { dirId, clusterId, name, boot, logPosition, silentSince = null, checksum } = parsed
  if (format === undefined || typeof dirId !== 'string' || !/^[0-9a-f]{32}$/.test(dirId)) return null
  if (clusterId !== null && typeof clusterId !== 'string') return null
  if (typeof name !== 'string' || !isCount(boot) || boot < 1 || !isLogPosition(logPosition)) return null
  if (silentSince !== null && !isLogPosition(silentSince)) return null
  const node: NodeFile = { format, dirId, clusterId, name, boot, logPosition, silentSince, hasLevelFormat }
  const expected = storedFieldsOf(node)
  return checksum === expected['checksum'] && parsed['format'] === expected['format'] ? node : null
}

function storedFieldsOf({ hasLevelFormat, ...node }: NodeFile): Record<string, unknown> {
  const { dirId, clusterId, name, boot, logPosition, silentSince } = node
  const format = hasLevelFormat ? Math.max(LONG_LOG_FORMAT, node.format) : node.format
  const covered = [format, dirId, clusterId, name, boot, logPosition]
  if (silentSince !== null) covered.push(silentSince)
  if (hasLevelFormat) covered.push(node.format)
  const checksum = zlib.crc32(JSON.stringify(covered))
  return hasLevelFormat ? { ...node, format, levelFormat: node.format, checksum } : { ...node, checksum }
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}
