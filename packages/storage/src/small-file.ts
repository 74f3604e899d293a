// Replaces small files atomically: write a temporary file, sync it, rename it, and sync the directory (G8).
import path from 'node:path'
import zlib from 'node:zlib'
import type { Disk } from '@quorate/runtime'
import { ACCEPT_LOSS_FILE } from './accept-loss.ts'
import { DamageError } from './log/log.ts'
import { offHeap } from './off-heap.ts'

const TEMPORARY = '.new'
/** File names in the data directory that are reserved for other purposes. */
const RESERVED: readonly string[] = [
  'node.json',
  'lock',
  'guard',
  'log',
  'state',
  'ballast',
  ACCEPT_LOSS_FILE,
]
const CHECKSUM_BYTES = 4

/**
 * Replaces a file atomically: after a crash, it has either the old or the new content. The new content is durable when the promise
 * resolves. Calls for the same file must not overlap.
 */
export async function replaceFile(disk: Disk, file: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${file}${TEMPORARY}`
  // Delete any temporary file left by a crash. Its content was never visible under the real name.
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
 * Returns the path for a small file. Throws `RangeError` if the name is reserved or contains anything other than lowercase letters, digits,
 * `.` and `-`.
 */
export function smallFilePath(directory: string, name: string): string {
  if (!/^[a-z0-9][a-z0-9.-]*$/.test(name) || name.endsWith(TEMPORARY) || RESERVED.includes(name)) {
    throw new RangeError(`invalid or reserved file name: ${name}`)
  }
  return path.join(directory, name)
}

/** Prefixes the content with a checksum that is seeded with the directory's id. */
export function addFileChecksum(bytes: Uint8Array, dirId: string): Buffer {
  const sealed = offHeap(Buffer.alloc(CHECKSUM_BYTES + bytes.byteLength))
  sealed.set(bytes, CHECKSUM_BYTES)
  sealed.writeUInt32LE(zlib.crc32(offHeap(bytes), zlib.crc32(dirId)))
  return sealed
}

/** Verifies and strips the checksum. Throws `DamageError` if it does not match. */
export function verifyFileChecksum(
  sealed: Uint8Array | null,
  name: string,
  dirId: string,
): Uint8Array | null {
  if (sealed === null) return null
  const bytes = sealed.slice(CHECKSUM_BYTES)
  if (sealed.byteLength < CHECKSUM_BYTES || !addFileChecksum(bytes, dirId).equals(offHeap(sealed))) {
    throw new DamageError(`the file ${name} fails its checksum`)
  }
  return bytes
}
