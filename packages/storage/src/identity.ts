// `node.json`, the identity of a data directory. It is the first file in the directory, and without it no other file counts: they could
// belong to another node (A8).
import zlib from 'node:zlib'
import type { Disk } from '@quorate/runtime'
import type { LogPosition } from './log/log.ts'
import { StorageRefusedError } from './failure.ts'
import { readSmallFile, replaceFile } from './small-file.ts'
import { directoryFormats, type DirectoryIdentity } from './storage.ts'

/** The newest format that this program knows. Its fields are those of the first one. */
const FORMAT = Math.max(...directoryFormats)
/** A new directory stays open to the release before, until its node uses something that needs a higher format. */
export const NEW_DIRECTORY_FORMAT = 2

/** The identity, and what else the file holds. */
export interface NodeFile extends DirectoryIdentity {
  /** The log was synced up to here when the file was written. A log that cannot be read this far is damaged. 0 if there was none yet. */
  readonly logPosition: LogPosition
  /** How far the log could be read at the first start since a process last spoke to peers; null if the last process did. */
  readonly silentSince: LogPosition | null
}

/** Reads the file; null if there is none. Throws `StorageRefusedError` `DAMAGED` or `NEWER_FORMAT`: a guess would forget votes. */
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

/** Throws a `StorageRefusedError` if the directory is another node's. */
export function checkNodeName({ name: found }: NodeFile, name: string, directory: string): void {
  if (found !== name)
    throw new StorageRefusedError('WRONG_IDS', `${directory} belongs to node ${found}, not ${name}`)
}

/** Changes the file, one change after another: two at once would share a temporary file. */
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

  /** Changes a part of the file. The change is durable when the promise resolves. */
  change(
    patch: Partial<Pick<NodeFile, 'format' | 'boot' | 'clusterId' | 'logPosition' | 'silentSince'>>,
  ): Promise<void> {
    const done = this.#last.then(async () => {
      const changed = { ...this.content, ...patch }
      const text = JSON.stringify({ ...changed, checksum: checksumOf(changed) }, null, 2)
      await replaceFile(this.#disk, this.#file, Buffer.from(`${text}\n`))
      this.content = changed
    })
    this.#last = done.catch(() => {})
    return done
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
  const format = directoryFormats.find((known) => known === parsed['format'])
  const { dirId, clusterId, name, boot, logPosition, silentSince = null, checksum } = parsed
  if (format === undefined || typeof dirId !== 'string' || !/^[0-9a-f]{32}$/.test(dirId)) return null
  if (clusterId !== null && typeof clusterId !== 'string') return null
  if (typeof name !== 'string' || !isCount(boot) || boot < 1 || !isCount(logPosition)) return null
  if (silentSince !== null && !isCount(silentSince)) return null
  const node: NodeFile = { format, dirId, clusterId, name, boot, logPosition, silentSince }
  return checksum === checksumOf(node) ? node : null
}

function checksumOf({ format, dirId, clusterId, name, boot, logPosition, silentSince }: NodeFile): number {
  const fields = [format, dirId, clusterId, name, boot, logPosition]
  return zlib.crc32(JSON.stringify(silentSince === null ? fields : [...fields, silentSince]))
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}
