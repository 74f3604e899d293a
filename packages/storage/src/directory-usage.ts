// Adds up the space of a data directory by the purpose of its files (docs/internals/storage-formats.md, "The data directory").
import type { FileUsage } from '@quorate/runtime'
import { VALUES_DIRECTORY } from './state/value-files/directory.ts'

export interface DirectoryUsage {
  readonly logBytes: number
  /** All of LevelDB's files. */
  readonly tableBytes: number
  /** Includes the dead values. */
  readonly valueFileBytes: number
  readonly otherBytes: number
  readonly files: number
}

export async function sumUsage(files: AsyncIterable<FileUsage>): Promise<DirectoryUsage> {
  const usage = { logBytes: 0, tableBytes: 0, valueFileBytes: 0, otherBytes: 0, files: 0 }
  for await (const { names, bytes } of files) {
    usage[partOf(names)] += bytes
    usage.files += 1
  }
  return usage
}

function partOf([first, second, third]: readonly string[]): Exclude<keyof DirectoryUsage, 'files'> {
  if (first === 'log') return 'logBytes'
  if (first !== 'state') return 'otherBytes'
  return second === VALUES_DIRECTORY && third !== undefined ? 'valueFileBytes' : 'tableBytes'
}
