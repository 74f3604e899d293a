// Small files that are replaced as a whole: temporary file, sync, rename, sync of the directory (G8).
import path from 'node:path'
import zlib from 'node:zlib'
import type { Disk } from '@quorate/runtime'
import { DamageError } from './log/log.ts'

const TEMPORARY = '.new'
/** Names in a data directory with another use. */
const RESERVED: readonly string[] = ['node.json', 'lock', 'guard', 'log', 'state', 'ballast']
const CHECKSUM_BYTES = 4

/**
 * Replaces a file. When the promise resolves, the new content is durable; after a crash the file is the old or the new one, never a
 * mixture. One writer per file.
 */
export async function replaceFile(disk: Disk, file: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${file}${TEMPORARY}`
  // A crash left this file, which was never visible under its real name.
  if (disk.exists(temporary)) disk.unlink(temporary)
  const handle = disk.create(temporary)
  try {
    handle.write([bytes], 0)
    await handle.datasync()
  } finally {
    handle.close()
  }
  await disk.replace(temporary, file)
  await disk.syncDirectory(path.dirname(file))
}

/** Reads a file; null if there is none. */
export function readSmallFile(disk: Disk, file: string): Uint8Array | null {
  if (!disk.exists(file)) return null
  const handle = disk.open(file)
  try {
    return handle.read(0, handle.size())
  } finally {
    handle.close()
  }
}

/**
 * Returns the path for a small file. Throws `RangeError` for a name in use, or one with other characters than lower case letters, digits,
 * `.` and `-`.
 */
export function smallFilePath(directory: string, name: string): string {
  if (!/^[a-z0-9][a-z0-9.-]*$/.test(name) || name.endsWith(TEMPORARY) || RESERVED.includes(name)) {
    throw new RangeError(`invalid or reserved file name: ${name}`)
  }
  return path.join(directory, name)
}

/** Returns the content, preceded by a checksum that starts from the directory's id. */
export function addFileChecksum(bytes: Uint8Array, dirId: string): Buffer {
  const sealed = Buffer.alloc(CHECKSUM_BYTES + bytes.byteLength)
  sealed.set(bytes, CHECKSUM_BYTES)
  sealed.writeUInt32LE(zlib.crc32(bytes, zlib.crc32(dirId)))
  return sealed
}

/** Returns the content; throws `DamageError` if it is not what was written. */
export function verifyFileChecksum(
  sealed: Uint8Array | null,
  name: string,
  dirId: string,
): Uint8Array | null {
  if (sealed === null) return null
  const bytes = sealed.slice(CHECKSUM_BYTES)
  if (sealed.byteLength < CHECKSUM_BYTES || !addFileChecksum(bytes, dirId).equals(sealed)) {
    throw new DamageError(`the file ${name} fails its checksum`)
  }
  return bytes
}
