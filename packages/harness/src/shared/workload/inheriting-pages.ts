// The step of the `tags` workload that loads pages without tags of their own. They must inherit those of the rows and pages that they read.
import type { GetOrSetOptions, Keyspace } from '@quorate/client'
import type { LoadedRows, TagChecker, TaggedRead } from '../check/tags.ts'
import type { Worker } from './worker.ts'

/** A page may read those after it, so no loader waits for itself. */
export const INHERITING_PAGES: readonly string[] = ['site', 'section', 'list']

const PARTS_MAX = 3
const PAUSE_MS_MEAN = 10
const TTLS_MS = [1_000, 600_000]

export interface InheritingPageDeps {
  readonly worker: Worker
  readonly checker: TagChecker
  readonly entries: Keyspace<LoadedRows>
  /** The keys of the rows. */
  readonly rows: readonly string[]
  readonly options: GetOrSetOptions & { readonly timeout: number }
  readonly loadRow: () => Promise<LoadedRows>
  readonly beginRead: (read: TaggedRead) => (value: LoadedRows | undefined) => void
}

/** Loads one of the `pages`. Only a page outside any loader may be served stale. */
export async function loadInheritingPage(
  deps: InheritingPageDeps,
  pages: readonly string[] = INHERITING_PAGES,
): Promise<LoadedRows> {
  const { worker, checker, entries, beginRead } = deps
  const { random, clock } = worker
  const key = random.pick(pages)
  const inner = pages.slice(pages.indexOf(key) + 1)
  const loader = async (): Promise<LoadedRows> => {
    const reads = Array.from({ length: 1 + Math.floor(random.next() * PARTS_MAX) }, async () => {
      await clock.sleep(random.exponential(PAUSE_MS_MEAN))
      const check = beginRead({ description: `read inside the loader of ${key}`, isRecheck: true })
      const parts = await readParts(deps, inner)
      for (const part of parts) check(part)
      return parts
    })
    const parts = (await Promise.all(reads)).flat()
    await clock.sleep(random.exponential(PAUSE_MS_MEAN))
    return checker.combine(parts)
  }
  const staleWhileRevalidate = random.chance(0.3) ? 500 : undefined
  const allowStale = staleWhileRevalidate !== undefined && pages === INHERITING_PAGES
  const check = beginRead({ description: `getOrSet of ${key}`, allowStale })
  const value = await entries.getOrSet(key, loader, {
    ...deps.options,
    ttl: random.pick(TTLS_MS),
    staleWhileRevalidate,
  })
  check(value)
  return value
}

async function readParts(deps: InheritingPageDeps, pages: readonly string[]): Promise<LoadedRows[]> {
  const { worker, entries, rows, options, loadRow } = deps
  const { random } = worker
  const { timeout } = options
  if (pages.length > 0 && random.chance(0.3)) return [await loadInheritingPage(deps, pages)]
  if (random.chance(0.15)) return [...(await entries.getMany(rows, { timeout })).values()]
  const hit = random.chance(0.4)
    ? await entries.get(random.pick(rows), { timeout, consistency: 'lease' })
    : undefined
  return [hit ?? (await loadRow())]
}
