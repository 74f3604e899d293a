// A read error is treated as damage to the replicas that own the unreadable bytes, not as a failure of the whole disk (rule 12).
import { DiskError, type DiskFile } from '@quorate/runtime'

/** Like `file.read`, but returns null if the disk reports an I/O error. */
export function tryRead(
  file: DiskFile,
  position: number,
  length: number,
  memory?: Uint8Array,
): Buffer | null {
  try {
    const bytes = file.read(position, length, memory)
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  } catch (error) {
    if (error instanceof DiskError && error.code === 'EIO') return null
    throw error
  }
}
