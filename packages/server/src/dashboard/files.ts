// Serves the static files of the dashboard, which `scripts/package.mjs` builds.
import { readFile } from 'node:fs/promises'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

export interface HttpReply {
  readonly status: number
  readonly body: string | Buffer
  readonly type?: string
  readonly headers?: OutgoingHttpHeaders
}

const directory = new URL('../../../../dist/page/', import.meta.url)

const types: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'charts.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
}

/** The content security policy allows only same-origin resources, and forbids inline scripts and framing. */
const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

/**
 * Every response closes its connection. The port limits its connections, so the keep-alive connections of browsers could lock out
 * scrapers and probes.
 */
export const dashboardHeaders: OutgoingHttpHeaders = {
  connection: 'close',
  'content-security-policy': policy,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-frame-options': 'DENY',
}

/** Returns true if the request accepts HTML, which distinguishes a user opening the URL in a browser from other programs. */
export const wantsDashboard = ({ accept = '' }: IncomingHttpHeaders): boolean => accept.includes('text/html')

/** Returns the static file for a path, or null if there is none. `secret` is embedded in the page to authorize its actions. */
export async function dashboardFile(path: string, secret: string | null = null): Promise<HttpReply | null> {
  const name = path === '/' ? 'index.html' : path.replace(/^\/page\//, '')
  const type = Object.hasOwn(types, name) ? types[name] : undefined
  if (type === undefined || (name === 'index.html') !== (path === '/')) return null
  const body =
    name === 'index.html' ? await gzipIndex(secret) : (gzipCache.get(name) ?? (await gzipFile(name)))
  return { status: 200, body, type, headers: { ...dashboardHeaders, 'content-encoding': 'gzip' } }
}

/** The overview of a small cluster is shorter than this, and not worth compressing. */
const COMPRESSED_LENGTH_MIN = 16_384

/** Compresses a long reply if the request allows it. */
export async function gzipReply(reply: HttpReply, headers: IncomingHttpHeaders): Promise<HttpReply> {
  if (reply.body.length < COMPRESSED_LENGTH_MIN || !/\bgzip\b(?!;)/.test(String(headers['accept-encoding'])))
    return reply
  const body = await promisify(gzip)(reply.body, { level: 1 })
  return { ...reply, body, headers: { ...reply.headers, 'content-encoding': 'gzip' } }
}

/** Gzipped files by name, so that each file is compressed only once, however many users open the page. */
const gzipCache = new Map<string, Buffer>()

async function gzipFile(name: string): Promise<Buffer> {
  const body = await promisify(gzip)(await readFile(new URL(name, directory)))
  gzipCache.set(name, body)
  return body
}

async function gzipIndex(secret: string | null): Promise<Buffer> {
  const text = await readFile(new URL('index.html', directory), 'utf8')
  const head = secret === null ? '' : `<meta name="quorate-orders" content="${secret}" />`
  return promisify(gzip)(text.replace('</head>', `${head}</head>`))
}
