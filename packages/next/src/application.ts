// What all requests of a process know about their application: its release of Next.js, and its build.
import { Build, isBuilding, stampBuild } from './build.ts'
import { FixedPages } from './fixed-pages.ts'
import type { HandlerStore } from './handler-store.ts'
import { findNextRelease, type NextRelease } from './next-release.ts'

export class Application {
  readonly release: NextRelease
  /** Null during `next build` and `next dev`, which cache no pages, and if the build cannot be read. */
  readonly build: Build | null = null
  /** Null unless Next.js 15 serves a build that has pages with `dynamicParams = false`. */
  readonly fixedPages: FixedPages | null = null
  /** Why `build` is null. */
  readonly failure: unknown = 'the build is not finished'

  constructor(serverDistDir: string | undefined, store: HandlerStore) {
    this.release = findNextRelease(serverDistDir ?? '', store.report)
    try {
      if (serverDistDir === undefined) throw new Error('Next.js has passed no serverDistDir')
      if (isBuilding()) stampBuild(serverDistDir)
      else this.build = new Build(serverDistDir)
      if (this.build === null || this.build.startedAtMs !== undefined) store.keepHistory()
      if (!this.release.rendersExpiredEntries && this.build?.hasFixedPages === true)
        this.fixedPages = new FixedPages(store)
    } catch (error) {
      this.failure = error
    }
  }
}
