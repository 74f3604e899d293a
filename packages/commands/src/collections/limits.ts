// The limits of collections, and their errors (docs/operations/limits.md, "Collections").
import { limits } from '@quorate/protocol'
import { CommandError } from '../errors.ts'

const collectionLimits = {
  /** 256 KiB. An inner page can hold three members of a sorted set as separators, and must still fit into one value. */
  sortedMemberBytes: 262_144,
  /** The pages that one command may read. The leader keeps them in memory together. */
  pagesRead: 4096,
  /** The work of one command, in estimated microseconds. A command cannot yield, so this must stay well below the election timeout. */
  commandWork: 100_000,
} as const

const ADVICE = 'work on fewer members at a time, with a count, a range, or HSCAN, SSCAN or ZSCAN'

export function checkSortedMember(name: Buffer): void {
  if (name.length > collectionLimits.sortedMemberBytes)
    throw new CommandError(
      `ERR a member of a sorted set must not exceed ${collectionLimits.sortedMemberBytes} bytes`,
    )
}

/** Rejects a page that exceeds the value size limit. Only a page with a single member can be this large. */
export function checkPageSize(page: Buffer): void {
  if (page.length > limits.valueBytes)
    throw new CommandError('ERR a member of a collection, with its field names, must be smaller than 1 MiB')
}

export function checkPagesRead(pages: number): void {
  if (pages > collectionLimits.pagesRead)
    throw new CommandError(
      `ERR one command may read at most ${collectionLimits.pagesRead} pages of collections (about 8 MiB): ${ADVICE}`,
    )
}

export function checkWork(work: number): void {
  if (work > collectionLimits.commandWork)
    throw new CommandError(
      `ERR the command would block its node for more than ${collectionLimits.commandWork / 1000} ms: ${ADVICE}`,
    )
}

export function checkCollectionSize(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new CommandError(
      `OOM a collection may take at most ${Math.floor(bytesMax)} bytes, half of its shard's size limit: ` +
        'raise the limit, or use one of the databases 16 to 31',
    )
}
