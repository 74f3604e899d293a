// Bytes that a disk cannot read are damage of the replicas that own them, and no failure of the whole disk (rule 12).
import { DiskError, type DiskFile } from '@quorate/runtime'

/** As `file.read`; null if the disk reports that it cannot read all of it. */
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
