// Fills a buffer from a file. A single read may return fewer bytes than the file has.
import type { FileHandle } from 'node:fs/promises'

/** Returns the filled part of `buffer`, which is shorter than the buffer only if the file ends. */
export async function readInto(file: FileHandle, buffer: Buffer, position: number): Promise<Buffer> {
  let filled = 0
  while (filled < buffer.length) {
    const { bytesRead } = await file.read(buffer, filled, buffer.length - filled, position + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return buffer.subarray(0, filled)
}
