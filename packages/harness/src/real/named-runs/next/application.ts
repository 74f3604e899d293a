// Installs, builds and starts the example application, with added routes for the cases that an example does not need.
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { checkout, installInto } from '../../install/package.ts'
import { type Launch, outputOf, RestartableProcess } from '../../../shared/os/restartable-process.ts'

/** Changes to the example's configuration. Next.js renders differently with each, and only `classic` allows `dynamicParams`. */
export const modes = {
  example: { experimental: {} },
  blocking: { partialPrefetching: false, experimental: {} },
  classic: { cacheComponents: false, partialPrefetching: false, experimental: { useCache: true } },
} as const

export type Mode = keyof typeof modes

type Environment = Readonly<Record<string, string>>

export const EXAMPLE: string = path.join(checkout, 'docs/examples/next')
/** Relative to the folder of a mode. */
export const NEXT = '../node_modules/next/dist/bin/next'
export const NO_TELEMETRY = { NEXT_TELEMETRY_DISABLED: '1' }
export const BUILD_TIMEOUT_MS = 600_000
/** Each block is 88 characters that hardly compress, so the page needs several chunks. */
export const LARGE_BLOCKS = 30_000

const pageOf = (content: string, declarations = ''): string => `
  import { headlineOf, urlOf } from '../../headlines.js'
  ${declarations}
  export const generateStaticParams = () => [{ topic: 'news' }]
  export default async function Page({ params }) {
    const { topic } = await params
    return <main>${content}</main>
  }`

const FETCHED = `const fetched = async (topic) =>
  (await fetch(urlOf(topic), { cache: 'force-cache', next: { tags: ['topic:' + topic] } })).text()`

const routes = {
  'app/fetched/[topic]/page.jsx': pageOf('<h1>{await fetched(topic)}</h1>', FETCHED),
  'app/dynamic/page.jsx': `
    import { Suspense } from 'react'
    import { urlOf } from '../headlines.js'
    ${FETCHED}
    const Headline = async ({ searchParams }) => <h1>{await fetched((await searchParams).topic)}</h1>
    export default ({ searchParams }) => <Suspense><Headline searchParams={searchParams} /></Suspense>`,
  'app/unstable/[topic]/page.jsx': pageOf(
    `<h1>{await unstable_cache(load, [], { tags: ['topic:' + topic] })(topic)}</h1>`,
    `import { unstable_cache } from 'next/cache'
    const load = async (topic) => (await fetch(urlOf(topic))).text()`,
  ),
  // The read of `joining` tells the run that this page has called `headlineOf`.
  'app/nested/[topic]/page.jsx': pageOf(
    '<h1>{await outer(topic)}</h1>',
    `async function outer(topic) {
      'use cache'
      return (await Promise.all([headlineOf(topic), fetch(urlOf('joining'))]))[0]
    }`,
  ),
  'app/large/[topic]/page.jsx': pageOf(
    '<h1>{await headlineOf(topic)}</h1><p hidden>{await blocks()}</p>',
    `import { createHash } from 'node:crypto'
    async function blocks() {
      'use cache'
      return Array.from({ length: ${LARGE_BLOCKS} }, (_, at) => createHash('sha512').update(String(at)).digest('base64')).join('')
    }`,
  ),
  'app/api/revalidate/route.js': `
    import { revalidatePath, revalidateTag } from 'next/cache'
    export async function POST(request) {
      const { path, tag, profile = { expire: 0 } } = await request.json()
      if (path) revalidatePath(path)
      else revalidateTag(tag, profile)
      return new Response()
    }`,
}

const classicRoutes = {
  'app/fixed/[topic]/page.jsx': pageOf(
    '<h1>{await headlineOf(topic)}</h1>',
    'export const dynamicParams = false',
  ),
  'pages/props/[topic].jsx': `
    export const getStaticPaths = () => ({ paths: [], fallback: 'blocking' })
    export async function getStaticProps({ params }) {
      const response = await fetch('http://127.0.0.1:' + process.env.CMS_PORT + '/' + params.topic)
      return { props: { headline: await response.text() } }
    }
    export default ({ headline }) => <h1>{headline}</h1>`,
  'pages/api/regenerate.js': `
    export default async function regenerate(request, response) {
      await response.revalidate(request.query.path)
      response.end()
    }`,
}

/** Installs the packed package and the example's dependencies for all modes. An empty `version` keeps the example's Next.js. */
export async function installDependencies(
  directory: string,
  tarball: string,
  version: string,
): Promise<void> {
  const { dependencies } = JSON.parse(readFileSync(path.join(EXAMPLE, 'package.json'), 'utf8')) as {
    dependencies: Record<string, string>
  }
  const specs = Object.entries({ ...dependencies, ...(version !== '' && { next: version }) })
  await installInto(directory, tarball, ...specs.map((spec) => spec.join('@')))
}

/** Builds the application in a new folder beside `node_modules`. */
export async function buildApplication(folder: string, mode: Mode, environment: Environment): Promise<void> {
  cpSync(EXAMPLE, folder, {
    recursive: true,
    filter: (file) => !['node_modules', '.next'].includes(path.basename(file)),
  })
  renameSync(path.join(folder, 'next.config.mjs'), path.join(folder, 'example.config.mjs'))
  // `agentUpgrade` is Next.js's update check.
  const overrides = { ...modes[mode], experimental: { ...modes[mode].experimental, agentUpgrade: false } }
  const config = `import example from './example.config.mjs'
    export default { ...example, ...${JSON.stringify(overrides)} }`
  const files = { 'next.config.mjs': config, ...routes, ...(mode === 'classic' && classicRoutes) }
  writeFiles(folder, files)
  const env = { ...process.env, ...environment, ...NO_TELEMETRY }
  await outputOf(process.execPath, [NEXT, 'build'], { cwd: folder, env, timeout: BUILD_TIMEOUT_MS })
}

export function writeFiles(folder: string, files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
    writeFileSync(path.join(folder, name), content)
  }
}

export class NextServer extends RestartableProcess {
  readonly url: string
  readonly #launch: Launch

  constructor(folder: string, port: number, environment: Environment, isStandalone: boolean = false) {
    super(`next-${port}`, path.join(folder, `next-${port}.log`))
    this.url = `http://127.0.0.1:${port}`
    this.#launch = {
      program: process.execPath,
      arguments: isStandalone
        ? ['server.js']
        : [NEXT, 'start', '--hostname', '127.0.0.1', '--port', String(port)],
      environment: { ...environment, ...NO_TELEMETRY, HOSTNAME: '127.0.0.1', PORT: String(port) },
      directory: folder,
    }
  }

  protected launches(): readonly Launch[] {
    return [this.#launch]
  }
}
