// The files of the page, as a browser loads them. `scripts/package.mjs` makes them.
import { readFile } from 'node:fs/promises'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Reply } from '../serve/http-port.ts'

/** The same path from `src` and from what it is compiled to. */
const directory = new URL('../../../../dist/page/', import.meta.url)

const types: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'charts.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
}

/** The page loads from its own server alone, runs no script that stands in its text, and is shown in no frame. */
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

/** A browser would keep its connections, and a port has few. Each answer to the page gives its connection back to scrapers and probes. */
export const pageHeaders: OutgoingHttpHeaders = {
  connection: 'close',
  'content-security-policy': policy,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-frame-options': 'DENY',
}

/** A browser asks for HTML where a person has typed an address; programs do not. */
export const wantsPage = ({ accept = '' }: IncomingHttpHeaders): boolean => accept.includes('text/html')

/** Returns the file that a path names; null if there is none. `secret`: with which the page gives orders. */
export async function pageFile(path: string, secret: string | null = null): Promise<Reply | null> {
  const name = path === '/' ? 'index.html' : path.replace(/^\/page\//, '')
  const type = Object.hasOwn(types, name) ? types[name] : undefined
  if (type === undefined || (name === 'index.html') !== (path === '/')) return null
  const body =
    name === 'index.html' ? await gzipIndex(secret) : (gzipCache.get(name) ?? (await gzipFile(name)))
  return { status: 200, body, type, headers: { ...pageHeaders, 'content-encoding': 'gzip' } }
}

/** Files by name, as they are sent: a node compresses each only once, however many people open the page. */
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
