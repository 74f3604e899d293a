// Deletes the pages of a small collection together with its head. The garbage collector needs two commits for each collection, so it
// could not keep up with a queue whose every job has pages.
import { decodeHead } from './head.ts'
import type { CollectionHost } from './host.ts'
import { StoredPages } from './stored-pages.ts'
import { readAll } from './tree/page-store.ts'
import { UNREADABLE_PAGE } from './tree/page.ts'

const PAGE_NUMBERS_MAX = 16
/** The minimum size charged for each page number. It bounds the number of keys that a program reads. */
const PAGE_BYTES_MIN = 1024

/** Deletes the key's pages if it holds a collection with few pages. Call this before the key is deleted or overwritten. */
export function freePages(host: CollectionHost, key: Buffer): void {
  const head = host.replacedHead(key)
  if (head === null) return
  try {
    const summary = decodeHead(head).pages
    if (summary.bytes === 0 || summary.nextNumber > PAGE_NUMBERS_MAX) return
    if (!host.reserveFreeing(Math.max(summary.bytes, summary.nextNumber * PAGE_BYTES_MIN))) return
    const pages = new StoredPages(host, key, summary, 0)
    const numbers = Array.from({ length: summary.nextNumber }, (_, number) => number)
    readAll(numbers, (number) => pages.read(number))
    for (const number of numbers) pages.write(number, null)
    pages.save()
  } catch (error) {
    // A damaged collection must stay deletable.
    if (error !== UNREADABLE_PAGE) throw error
  }
}
