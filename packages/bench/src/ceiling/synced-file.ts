// An append-only file with at most one write and sync in flight. Bytes appended in the meantime are batched into the next write.
import { fdatasync, openSync, writev } from 'node:fs'

interface PendingWrite {
  readonly bytes: Uint8Array
  readonly synced: () => void
}

/** Returns a function that appends bytes and calls `synced` when they are on disk. A failure ends the process. */
export function openSyncedFile(file: string): (bytes: Uint8Array, synced: () => void) => void {
  const descriptor = openSync(file, 'w')
  let waiting: PendingWrite[] = []
  let busy = false
  const proceed = (): void => {
    if (busy || waiting.length === 0) return
    busy = true
    const pieces = waiting
    waiting = []
    const buffers = pieces.map(({ bytes }) => bytes)
    writev(descriptor, buffers, (writeError) => {
      if (writeError !== null) throw writeError
      fdatasync(descriptor, (syncError) => {
        if (syncError !== null) throw syncError
        busy = false
        for (const { synced } of pieces) synced()
        proceed()
      })
    })
  }
  return (bytes, synced) => {
    waiting.push({ bytes, synced })
    proceed()
  }
}
