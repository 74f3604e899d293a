// The disk of a machine: an image of its own, which can lose power and fill up, or a folder, which cannot.
import { mkdirSync } from 'node:fs'
import { LoopImage, loopMountBlocker } from '../process/loop-image.ts'

/** Room for the logs that stores of others preallocate. What is not written takes no space. */
const IMAGE_MEBIBYTES = 1_024

export interface Disk {
  readonly kind: 'image' | 'folder'
  readonly directory: string
  /** Loses everything that was not synced. The node must have been killed before. Missing on a folder. */
  losePower?(): Promise<void>
  dispose(): void
}

/** Makes a disk below this path: an image if a fault needs one and this system allows it, else a folder, which is faster. */
export function openDisk(path: string, needsImage: boolean): Disk {
  return needsImage && loopMountBlocker() === null ? new ImageDisk(path) : folderDisk(path)
}

/** Returns why a fault that needs images is not possible; null if it is. */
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
  // The directory of the whole run is removed at its end.
  return { kind: 'folder', directory, dispose: () => {} }
}
