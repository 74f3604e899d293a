// Damages a value file on the disk of a stopped node.
import type { MemoryDisk } from '@quorate/runtime'
import type { SeededRandom } from '../../shared/seeded-random.ts'

/** Returns a description for the trace. Returns null if there is no value file, and in a third of the other calls, which leaves the rows. */
export function damageValueFile(disk: MemoryDisk, directory: string, random: SeededRandom): string | null {
  const files = disk.paths().filter((path) => path.startsWith(directory) && disk.sizeOf(path) > 0)
  if (files.length === 0 || random.chance(1 / 3)) return null
  const file = random.pick(files)
  const position = random.below(disk.sizeOf(file))
  switch (random.pick(['flip', 'truncate', 'lose'] as const)) {
    case 'flip':
      disk.flipBits(file, position, 1 << random.below(8))
      return `bit rot in ${file} at ${position}`
    case 'truncate':
      disk.truncate(file, position)
      return `${file} ends at ${position}`
    case 'lose':
      disk.lose(file)
      return `${file} is gone`
  }
}
