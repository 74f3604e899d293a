// A port that answers HTTP: its limits, whom it refuses before it looks at a request, and the headers of all answers.
import { messageOf, openSockets } from '@quorate/runtime'
import {
  type NetworkTls,
  createHttpListener,
  createHttpsListener,
  type OriginGuard,
} from '@quorate/transport'
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import type { HostGuard } from './host-guard.ts'

/** Enough for a scraper, a load balancer and a few people. */
const connectionsMax = 64
const headersTimeoutMs = 5000
const requestTimeoutMs = 10_000
/** How often requests that take too long are looked for. */
const checkMs = 500
const headerBytesMax = 8192

export interface HttpPort {
  /** The address as bound: with the real port after port 0. */
  readonly address: string
  close(): Promise<void>
}

export interface Reply {
  readonly status: number
  readonly body: string | Buffer
  readonly type?: string
  readonly headers?: OutgoingHttpHeaders
}

export interface HttpPortDeps {
  /** `host:port`. */
  readonly address: string
  readonly pages: OriginGuard
  readonly hosts: HostGuard
  /** Null for answers that are not encrypted. */
  readonly tls: NetworkTls | null
  readonly answer: (request: IncomingMessage) => Promise<Reply>
}

/** Listens. Rejects with the error of the network, `EADDRINUSE` for instance. */
export async function openHttpPort(deps: HttpPortDeps): Promise<HttpPort> {
  const { address, pages, hosts, tls } = deps
  const options = {
    headersTimeout: headersTimeoutMs,
    requestTimeout: requestTimeoutMs,
    connectionsCheckingInterval: checkMs,
    maxHeaderSize: headerBytesMax,
  }
  const handlers = {
    request: (request: IncomingMessage, response: ServerResponse) => {
      const { headers } = request
      const refusal =
        (isSameOrigin(headers) ? null : pages.refusalOf(headers)) ?? hosts.refusalOf(headers.host)
      if (refusal !== null) {
        // Closes the connection: a browser would keep it for more such requests, and only few are allowed.
        response.setHeader('connection', 'close')
        return send(request, response, { status: 403, body: refusal })
      }
      const reader = pages.allowedOrigin(headers)
      if (reader !== null)
        response.setHeader('access-control-allow-origin', reader).setHeader('vary', 'origin')
      deps
        .answer(request)
        .then((reply) => send(request, response, reply))
        .catch((error: unknown) => send(request, response, failed(error)))
    },
  }
  const listener =
    tls === null ? createHttpListener(options, handlers) : createHttpsListener(options, handlers, tls)
  openSockets.limit(listener.tcpServer, { connectionsMax })
  const bound = await listen(listener.tcpServer, address)
  return {
    address: bound,
    close: () => new Promise((resolve) => listener.close(resolve)),
  }
}

/**
 * A browser names the origin of this port's own page when that page loads a module or sends a POST. The scheme may be `https` although
 * the port has no TLS, behind a proxy. `HostGuard` decides under which names the page may be.
 */
const isSameOrigin = ({ origin, host }: IncomingHttpHeaders): boolean =>
  host !== undefined && (origin === `http://${host}` || origin === `https://${host}`)

async function listen(server: Server, address: string): Promise<string> {
  const { host, port } = hostAndPort(address)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    // Without a host Node listens on all addresses of both families, or of IPv4 if the machine has no IPv6.
    server.listen(host === '::' ? { port } : { host, port }, () => {
      server.removeListener('error', reject)
      resolve()
    })
  })
  // A later error of one connection ends that connection, not the process.
  server.on('error', () => undefined)
  const { port: chosen } = server.address() as AddressInfo
  return `${address.slice(0, address.lastIndexOf(':'))}:${chosen}`
}

function hostAndPort(address: string): { readonly host: string; readonly port: number } {
  const at = address.lastIndexOf(':')
  return { host: address.slice(0, at).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(at + 1)) }
}

const failed = (error: unknown): Reply => ({
  status: 500,
  body: `${messageOf(error)}\n`,
})

function send(
  request: IncomingMessage,
  response: ServerResponse,
  { status, body, type, headers }: Reply,
): void {
  response.writeHead(status, {
    'content-type': type ?? 'text/plain; charset=utf-8',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    // Without this a page could load the answer as a script, and learn whether there was one.
    'x-content-type-options': 'nosniff',
    ...(status === 405 ? { allow: 'GET, HEAD' } : {}),
    ...(status === 401 ? { 'www-authenticate': 'Bearer' } : {}),
    ...headers,
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}
