// Fills a page of the key browser. The server searches only for a moment per request, so a rare prefix needs several requests.
import type { EntryPage } from './entries.ts'

const ROWS_WANTED = 50
/** After this many requests, the user decides whether the search is worth continuing. */
export const REQUESTS_MAX = 15

const byName = new Intl.Collator('en', { numeric: true })

/** `onProgress` gets the keys found so far, and returns false if the user no longer waits for this search. */
export async function fillPage(
  fetchPage: (cursor: string) => Promise<EntryPage>,
  cursor: string,
  onProgress: (page: EntryPage) => boolean,
): Promise<EntryPage> {
  let page = await fetchPage(cursor)
  for (let requests = 1; requests < REQUESTS_MAX; requests += 1) {
    if (page.next === null || page.rows.length >= ROWS_WANTED || !onProgress(page)) break
    const more = await fetchPage(page.next)
    const rows = [...page.rows, ...more.rows].toSorted((one, other) => byName.compare(one.name, other.name))
    page = { ...more, rows, scanned: page.scanned + more.scanned }
  }
  return page
}
