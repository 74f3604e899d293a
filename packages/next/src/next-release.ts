// Finds the release of Next.js that runs the handler. The package has no peer dependency on Next.js, so that no install fails over it.
import { createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'
import type { Lifetime } from './next-types.ts'
import type { Reporter } from './reporter.ts'

/** The oldest supported release of each major version. The guide states the same range. */
const OLDEST_RELEASES = ['15.5.31', '16.5.3']
const CACHE_CONTROLS = 'next/dist/server/lib/incremental-cache/shared-cache-controls.external.js'

export interface NextRelease {
  /** False for Next.js 15, which serves any entry that a handler returns, even an expired entry. */
  readonly rendersExpiredEntries: boolean
  /** Tells Next.js 15 the lifetime of a page. It ignores the lifetime in an entry, and knows only those of its own process. */
  shareLifetime(key: string, lifetime: Lifetime): void
}

interface CacheControlsModule {
  readonly SharedCacheControls: new (manifest: object) => { set(key: string, lifetime: Lifetime): void }
}

const CURRENT: NextRelease = { rendersExpiredEntries: true, shareLifetime: () => undefined }

/** Reports an unsupported release. A release that cannot be found counts as the current one. */
export function findNextRelease(serverDistDir: string, report: Reporter): NextRelease {
  // The folder of the build can lie outside the application, but the running script cannot.
  for (const from of [path.join(serverDistDir, 'index.js'), process.argv[1] ?? '']) {
    try {
      const load = createRequire(from)
      const { version } = load('next/package.json') as { version: string }
      if (!isSupported(version))
        report(
          'unsupported release of Next.js',
          `found ${version}, but the handler is made for ${OLDEST_RELEASES.map((oldest) => `^${oldest}`).join(' and ')}`,
        )
      return Number.parseInt(version, 10) > 15 ? CURRENT : release15(() => load(CACHE_CONTROLS), report)
    } catch {
      // Next.js is not installed there.
    }
  }
  return CURRENT
}

function release15(load: () => unknown, report: Reporter): NextRelease {
  try {
    const { SharedCacheControls } = load() as CacheControlsModule
    const lifetimes = new SharedCacheControls({})
    return { rendersExpiredEntries: false, shareLifetime: (key, lifetime) => lifetimes.set(key, lifetime) }
  } catch (error) {
    report('cannot share the lifetimes of pages', error)
    return { ...CURRENT, rendersExpiredEntries: false }
  }
}

function isSupported(version: string): boolean {
  const oldest = OLDEST_RELEASES.find((release) => release.split('.')[0] === version.split('.')[0])
  return oldest !== undefined && version.localeCompare(oldest, 'en', { numeric: true }) >= 0
}
