// The application of the run `next-compare`: both routers, a middleware, an image and static params. One build serves all deployments.
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { outputOf } from '../../../shared/os/restartable-process.ts'
import { BUILD_TIMEOUT_MS, EXAMPLE, NEXT, NO_TELEMETRY, writeFiles } from './application.ts'

/** The folders from which the build is served. */
export interface Deployments {
  /** Configured for Next.js's own cache. */
  readonly own: string
  readonly start: string
  /** Lies outside the installation, so that it has only the packages that the build has traced. */
  readonly standalone: string
}

const PNG = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=='

const appPage = (topics: readonly string[], declaration: string): string => `
  import { tagged } from '../../../cms.js'
  ${declaration}
  export const generateStaticParams = () => ${JSON.stringify(topics.map((topic) => ({ topic })))}
  export default async function Page({ params }) {
    return <h1>{await tagged((await params).topic)}</h1>
  }`

const files = {
  'public/dot.png': Buffer.from(PNG, 'base64'),
  'cms.js': `
    export const read = async (topic, options) =>
      (await fetch('http://127.0.0.1:' + process.env.CMS_PORT + '/' + topic, options)).text()
    export const tagged = (topic) => read(topic, { cache: 'force-cache', next: { tags: ['topic:' + topic] } })`,
  'middleware.js': `
    import { NextResponse } from 'next/server'
    export function middleware({ nextUrl }) {
      if (nextUrl.pathname === '/alias') return NextResponse.redirect(new URL('/open/news', nextUrl))
    }`,
  'app/layout.js':
    'export default function Layout({ children }) { return <html><body>{children}</body></html> }',
  'app/open/[topic]/page.js': appPage(['news', 'sport'], 'export const revalidate = 3600'),
  'app/fixed/[topic]/page.js': appPage(['about'], 'export const dynamicParams = false'),
  'app/feed/route.js': `
    import { tagged } from '../../cms.js'
    export const dynamic = 'force-static'
    export const GET = async () => new Response('<h1>' + (await tagged('feed')) + '</h1>')`,
  'app/edge/route.js': `
    import { connect } from 'quorate'
    export const runtime = 'edge'
    export async function GET() {
      try {
        return new Response(await (await connect({ lazy: true })).get('key'))
      } catch (error) {
        return new Response('<h1>' + error.message + '</h1>')
      }
    }`,
  'app/revalidate/route.js': `
    import { revalidatePath, revalidateTag } from 'next/cache'
    export async function POST(request) {
      const { path, tag, profile = { expire: 0 } } = await request.json()
      if (path) revalidatePath(path)
      else revalidateTag(tag, profile)
      return new Response()
    }`,
  'pages/index.js': `
    import { read } from '../cms.js'
    export const getStaticProps = async () => ({ props: { headline: await read('home') } })
    export default function Home({ headline }) { return <h1>{headline}</h1> }`,
  'pages/post/[topic].js': `
    import { read } from '../../cms.js'
    export const getStaticPaths = () => ({ paths: ['/post/post', '/post/draft'], fallback: 'blocking' })
    export async function getStaticProps({ params }) {
      const headline = await read(params.topic)
      return headline === 'none' ? { notFound: true, revalidate: 3600 } : { props: { headline }, revalidate: 3600 }
    }
    export default function Post({ headline }) { return <h1>{headline}</h1> }`,
  'pages/api/regenerate.js': `
    export default async function regenerate(request, response) {
      await response.revalidate(request.query.path)
      response.end()
    }`,
}

/** `agentUpgrade` is the update check of Next.js 16. */
function configOf(installation: string, major: number, handler: string | null): string {
  const useCache = handler === null ? {} : { cacheHandlers: { default: handler, remote: handler } }
  const config = {
    ...(handler !== null && { cacheHandler: handler, cacheMaxMemorySize: 0, output: 'standalone' }),
    outputFileTracingRoot: installation,
    ...(major === 15
      ? { experimental: { ...useCache, cpus: 1 } }
      : {
          ...useCache,
          images: { customCacheHandler: handler !== null },
          experimental: { agentUpgrade: false, cpus: 1 },
        }),
  }
  return `export default ${JSON.stringify(config)}`
}

/** Builds the application beside the installation's `node_modules`, with the handler file of the guide. */
export async function buildSite(
  installation: string,
  major: number,
  flags: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<Deployments> {
  const [start, own, moved] = [
    path.join(installation, 'site'),
    path.join(installation, 'own'),
    `${installation}-standalone`,
  ]
  writeFiles(start, {
    ...files,
    'cache-handler.mjs': readFileSync(path.join(EXAMPLE, 'cache-handler.mjs')),
    'next.config.mjs': configOf(installation, major, path.join(start, 'cache-handler.mjs')),
  })
  const env = { ...process.env, ...environment, ...NO_TELEMETRY }
  await outputOf(process.execPath, [NEXT, 'build', ...flags], { cwd: start, env, timeout: BUILD_TIMEOUT_MS })
  renameSync(path.join(start, '.next/standalone'), moved)
  const standalone = path.join(moved, 'site')
  cpSync(path.join(start, 'public'), path.join(standalone, 'public'), { recursive: true })
  cpSync(start, own, { recursive: true, verbatimSymlinks: true })
  writeFiles(own, { 'next.config.mjs': configOf(installation, major, null) })
  removeHandlers(path.join(own, '.next/required-server-files.json'))
  return { own, start, standalone }
}

/** Routes read the configuration from this file of the build. Editing it saves a second build. */
function removeHandlers(file: string): void {
  const replacements: Record<string, unknown> = {
    cacheHandler: undefined,
    cacheHandlers: {},
    customCacheHandler: false,
    cacheMaxMemorySize: 50 * 2 ** 20,
  }
  const manifest: unknown = JSON.parse(readFileSync(file, 'utf8'))
  writeFileSync(
    file,
    JSON.stringify(manifest, (name, value: unknown) =>
      Object.hasOwn(replacements, name) ? replacements[name] : value,
    ),
  )
}
