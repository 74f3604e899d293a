// Collection support for DEL, RENAME, COPY, OBJECT and MEMORY. Keys include the prefix of their database.
import type { CommandContext } from '../command.ts'
import { Collection } from './collection.ts'
import { freePages } from './free-pages.ts'
import { withHost } from './host.ts'

/** The closest encodings of Redis 7.4, for a small and for a large collection. */
const encodings = {
  hash: ['listpack', 'hashtable'],
  set: ['listpack', 'hashtable'],
  zset: ['listpack', 'skiplist'],
  list: ['listpack', 'quicklist'],
  stream: ['stream', 'stream'],
} as const

/** Frees the key's pages if it holds a small collection. Call this before a key of any type is deleted or overwritten. */
export function discardPages(context: CommandContext, key: Buffer): void {
  if (context.draft.freeableBytes > 0) withHost(context, (host) => freePages(host, key))
}

/** Gives the pages to the target. The caller then moves the head like any other value. */
export function transferPages(context: CommandContext, source: Buffer, target: Buffer): void {
  withHost(context, (host) => Collection.at(host, source)?.transferPagesTo(target))
}

/** Copies a collection with its pages. The copy has no deadline. */
export function copyCollection(context: CommandContext, source: Buffer, target: Buffer): void {
  withHost(context, (host) => Collection.at(host, source)?.copyTo(target))
}

export function describeCollection(
  context: CommandContext,
  key: Buffer,
): { encoding: string; bytes: number } | null {
  const collection = withHost(context, (host) => Collection.at(host, key))
  if (collection === null) return null
  const isLarge = collection.type === 'list' ? !collection.fitsHead(0) : collection.isHashed
  return { encoding: encodings[collection.type][isLarge ? 1 : 0], bytes: collection.openedBytes }
}
