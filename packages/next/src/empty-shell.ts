// Reads the empty shell of a dynamic route from the build. A page has such a shell if it awaits its `params` outside `Suspense`. With
// `partialPrefetching`, Next.js needs the shell, but refuses to render an empty one at run time, so a miss would fail every request.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Build } from './build.ts'
import type { IncrementalValue } from './next-types.ts'
import { fileOf, routeOf } from './page-keys.ts'

interface ShellMeta {
  readonly status?: number
  readonly headers?: unknown
  /** `LENGTH:`, React's state of that length, and the cached data of the build or `null`. */
  readonly postponed?: string
  readonly routeCache?: { readonly key: string }
}

/** Returns the shell without any data of the build, so that no invalidation concerns it. Returns null if the key names no empty shell. */
export async function readEmptyShell(build: Build, key: string): Promise<IncrementalValue | null> {
  // A visitor chooses the path, so only the build's own patterns may reach the file system.
  if (!build.hasPattern(routeOf(key))) return null
  const file = path.join(build.serverDistDir, 'app', fileOf(key))
  const read = (suffix: string): Promise<Buffer> => readFile(file + suffix)
  try {
    if ((await read('.html')).length > 0) return null
    const { status, headers, postponed, routeCache } = JSON.parse(String(await read('.meta'))) as ShellMeta
    if (routeCache?.key !== key || postponed === undefined) return null
    const dataStart = postponed.indexOf(':') + 1 + Number.parseInt(postponed, 10)
    // The other segments can hold data. A browser that cannot prefetch them loads them when it navigates.
    const segmentData = new Map([['/_tree', await read('.segments/_tree.segment.rsc')]])
    return {
      kind: 'APP_PAGE',
      html: '',
      status,
      headers,
      postponed: `${postponed.slice(0, dataStart)}null`,
      segmentData,
    }
  } catch {
    // The build has no shell for this route.
    return null
  }
}
