// Describes the build that this process serves. Next.js passes a handler only the build's folder (docs/internals/adapters.md, "Next.js").
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import type { Lifetime } from './next-types.ts'
import { hashOf } from './tags.ts'

/** A standalone build gets a copy of these two folders, and of few other files. An application may have either or both. */
const ROUTER_FOLDERS = ['app', 'pages']
const STAMP_FILE = 'quorate-build.json'

interface Stamp {
  readonly id: string
  /** A time before the build's first render. The times of files would not do, because a copy can make them later. */
  readonly startedAtMs: number
}

interface PrerenderManifest {
  readonly routes?: Partial<
    Record<
      string,
      { srcRoute?: string | null; initialRevalidateSeconds?: number | false; initialExpireSeconds?: number }
    >
  >
  readonly dynamicRoutes?: Partial<
    Record<string, { fallback?: unknown; fallbackRevalidate?: number | false; fallbackExpire?: number }>
  >
  readonly notFoundRoutes?: readonly string[]
  readonly preview?: { readonly previewModeId?: string }
}

export const isBuilding = (): boolean => process.env['NEXT_PHASE'] === 'phase-production-build'

/** Marks a running build with an ID and a time. Each worker calls this before it renders, and the first worker's stamp stays. */
export function stampBuild(serverDistDir: string): void {
  const stamp: Stamp = { id: randomUUID(), startedAtMs: Date.now() }
  for (const folder of ROUTER_FOLDERS.map((name) => path.join(serverDistDir, name))) {
    // Next.js takes the presence of a folder for the presence of its router.
    if (!existsSync(folder)) continue
    try {
      writeFileSync(path.join(folder, STAMP_FILE), JSON.stringify(stamp), { flag: 'wx' })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
  }
}

export class Build {
  readonly serverDistDir: string
  /** Undefined if the build ran without this handler. */
  readonly startedAtMs: number | undefined
  /** The secret with which `res.revalidate()` requests a page. */
  readonly previewModeId: string | undefined
  readonly #hash: string
  readonly #manifest: PrerenderManifest
  readonly #notFoundRoutes: ReadonlySet<string>

  /** Throws if the build's folder cannot be read. */
  constructor(serverDistDir: string) {
    const read = (...names: string[]): string | undefined => {
      const file = path.join(serverDistDir, ...names)
      return existsSync(file) ? readFileSync(file, 'utf8') : undefined
    }
    const buildId = readFileSync(path.join(serverDistDir, '..', 'BUILD_ID'), 'utf8').trim()
    const manifest = read('..', 'prerender-manifest.json') ?? '{}'
    const stamp = ROUTER_FOLDERS.map((folder) => read(folder, STAMP_FILE)).find((text) => text !== undefined)
    this.serverDistDir = serverDistDir
    this.startedAtMs = stamp === undefined ? undefined : (JSON.parse(stamp) as Stamp).startedAtMs
    // `generateBuildId` and `deploymentId` can give different builds the same `BUILD_ID`.
    this.#hash = hashOf(JSON.stringify([buildId, stamp, manifest]))
    this.#manifest = JSON.parse(manifest) as PrerenderManifest
    this.#notFoundRoutes = new Set(this.#manifest.notFoundRoutes)
    const preview = JSON.parse(read('preview-props.json') ?? 'null') as PrerenderManifest['preview'] | null
    this.previewModeId = (preview ?? this.#manifest.preview)?.previewModeId
  }

  get id(): string {
    return `${this.#hash}:${process.env['NEXT_DEPLOYMENT_ID'] ?? ''}`
  }

  get hasFixedPages(): boolean {
    return Object.values(this.#manifest.dynamicRoutes ?? {}).some((route) => route?.fallback === false)
  }

  hasRendered(route: string): boolean {
    return this.#manifest.routes?.[route] !== undefined || this.wasNotFound(route)
  }

  hasPattern(route: string): boolean {
    return this.#manifest.dynamicRoutes?.[route] !== undefined
  }

  /** Whether `getStaticProps` returned `notFound` during the build. */
  wasNotFound(route: string): boolean {
    return this.#notFoundRoutes.has(route)
  }

  /** Whether the route is one of the listed paths of a page with `dynamicParams = false`. */
  hasFixedParams(route: string): boolean {
    const source = this.#manifest.routes?.[route]?.srcRoute
    return typeof source === 'string' && this.#manifest.dynamicRoutes?.[source]?.fallback === false
  }

  lifetimeOf(route: string): Lifetime | undefined {
    const [page, shell] = [this.#manifest.routes?.[route], this.#manifest.dynamicRoutes?.[route]]
    if (page?.initialRevalidateSeconds !== undefined)
      return { revalidate: page.initialRevalidateSeconds, expire: page.initialExpireSeconds }
    if (shell?.fallbackRevalidate === undefined) return undefined
    return { revalidate: shell.fallbackRevalidate, expire: shell.fallbackExpire }
  }
}
