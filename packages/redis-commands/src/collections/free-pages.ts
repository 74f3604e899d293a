// Deletes the pages of a small collection together with its head. The garbage collector needs two commits for each collection, so it
// could not keep up with a queue whose every job has pages.
//
// In a program, `DEL` and the commands that replace a key by another (`RENAME`, `COPY`, `SUNIONSTORE` and the like) also delete the pages
// of a collection that has used at most 16 page numbers, up to 2 MiB for each program.
import { HeadValue, NO_PAGES } from '../formats/head.ts'
import type { CollectionHost } from './host.ts'
import { pageNumbersOf } from './small-collection.ts'
import { StoredPages } from './stored-pages.ts'
import { readAll } from './tree/page-store.ts'
import { UNREADABLE_PAGE } from '../formats/page.ts'

/** The minimum size charged for each page number. It bounds the number of keys that a program reads. */
const PAGE_BYTES_MIN = 1024

/** Deletes the key's pages if it holds a collection with few pages. Call this before the key is deleted or overwritten. */
export function freePages(host: CollectionHost, key: Buffer): void {
  const value = host.replacedValue(key)
  if (value === null) return
  try {
    // The collector frees the pages of a large value.
    const summary = HeadValue.headOf(value)?.pages ?? NO_PAGES
    const numbers = pageNumbersOf(summary)
    if (numbers.length === 0) return
    if (!host.reserveFreeing(Math.max(summary.bytes, summary.nextNumber * PAGE_BYTES_MIN))) return
    const pages = new StoredPages(host, key, summary, 0)
    readAll(numbers, (number) => pages.deleteRow(number))
    pages.save()
  } catch (error) {
    // A damaged collection must stay deletable.
    if (error !== UNREADABLE_PAGE) throw error
  }
}
