// Measures the key browser's requests in a small and in a large cache, for the run `page-cost`.
import { connect } from '@quorate/client'
import { type DevCluster, percentile, printLine } from '@quorate/harness'
import type { EntryPage } from '@quorate/dashboard'

const SMALL_SIZE = 10_000
const BATCH = 5000
const searches: Readonly<Record<string, string>> = {
  'a page of keys': '',
  'a common prefix': 'item:1',
  'a whole key': 'item:4242:row',
  'an unused prefix': 'none:',
  'a pattern without a match': '*none*',
}

export async function measureSearch(
  { url, pageUrl }: DevCluster,
  runs: number,
  largeSize: number,
): Promise<void> {
  const cache = await connect(url, { timeout: 60_000 })
  let keys = 0
  for (const size of [SMALL_SIZE, largeSize]) {
    for (; keys < size; keys += BATCH) {
      const first = keys
      await Promise.all(
        Array.from({ length: BATCH }, (_, at) => cache.set(`item:${first + at}:row`, 'x'.repeat(20))),
      )
    }
    for (const [name, match] of Object.entries(searches)) {
      const results: TimedPage[] = []
      for (let run = 0; run < runs; run += 1) results.push(await search(pageUrl, match))
      const median = (of: (result: TimedPage) => number): string =>
        percentile(results.map(of), 0.5).toFixed(0)
      printLine(
        `${size} keys, ${name}: ${median(({ ms }) => ms)} ms; found ${median(({ rows }) => rows.length)}, ` +
          `read ${median(({ scanned }) => scanned)}, searched ${median(({ progress }) => 100 * (progress ?? 0))} % of the slots`,
      )
    }
  }
  await cache.close()
}

type TimedPage = EntryPage & { readonly ms: number }

async function search(pageUrl: string, match: string): Promise<TimedPage> {
  const start = performance.now()
  const response = await fetch(`${pageUrl}page/entries?match=${encodeURIComponent(match)}`)
  if (!response.ok) throw new Error(`the search for "${match}" failed: ${await response.text()}`)
  return { ...((await response.json()) as EntryPage), ms: performance.now() - start }
}
