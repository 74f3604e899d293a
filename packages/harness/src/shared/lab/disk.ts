// A machine's disk: either a disk image, which can lose power and fill up, or a plain directory, which cannot.
import { mkdirSync } from 'node:fs'
import { LoopImage, loopMountBlocker } from '../os/loop-image.ts'

/** Large enough for the logs that third-party stores preallocate. The image is sparse, so unwritten blocks take no space. */
const IMAGE_MEBIBYTES = 1_024

export interface Disk {
  readonly kind: 'image' | 'folder'
  readonly directory: string
  /** Discards all unsynced data. The node must be killed first. Not available for a plain directory. */
  losePower?(): Promise<void>
  dispose(): void
}

/** Creates a disk under `path`. It is an image if a fault needs that and the system supports it, and otherwise a faster plain directory. */
export function openDisk(path: string, needsImage: boolean): Disk {
  return needsImage && loopMountBlocker() === null ? new ImageDisk(path) : folderDisk(path)
}

/** Returns the reason why faults that need disk images are unsupported, or null if they are supported. */
export function imageUnsupportedReason(disks: readonly Disk[]): string | null {
  return disks.every(({ kind }) => kind === 'image')
    ? null
    : (loopMountBlocker() ?? 'the disks are plain directories, not disk images')
}

class ImageDisk extends LoopImage implements Disk {
  readonly kind = 'image'

  constructor(path: string) {
    super(path, IMAGE_MEBIBYTES)
  }
}

function folderDisk(directory: string): Disk {
  mkdirSync(directory, { recursive: true })
  // There is nothing to dispose, because the run's whole directory is removed when the run ends.
  return { kind: 'folder', directory, dispose: () => {} }
}
