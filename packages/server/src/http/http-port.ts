// An HTTP listener with its limits, its origin and host checks, and the headers common to all responses.
import { messageOf, openSockets, type PortUsage } from '@quorate/runtime'
import {
  type NetworkTls,
  createHttpListener,
  createHttpsListener,
  type OriginGuard,
} from '@quorate/transport'
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import type { HostGuard } from './host-guard.ts'
import type { HttpReply } from '../dashboard/files.ts'

/** A browser opens up to six connections at once. In an incident many people open the page together, and probes must still get through. */
const connectionsMax = 512
/** Counts from the connection's start. A busy browser may send its request many seconds later, and a 408 would leave its page blank. */
const defaultRequestTimeoutMs = 60_000
/** How often to check for requests that have timed out. */
const checkMs = 500
const headerBytesMax = 8192

export interface HttpPort {
  /** The bound address. If port 0 was requested, it contains the assigned port. */
  readonly address: string
  readonly usage: () => PortUsage
  close(): Promise<void>
}

export interface HttpPortDeps {
  /** The address to listen on, as `host:port`. */
  readonly address: string
  readonly pages: OriginGuard
  readonly hosts: HostGuard
  /** Null for plain HTTP. */
  readonly tls: NetworkTls | null
  /** Default: one minute. */
  readonly requestTimeoutMs?: number
  readonly answer: (request: IncomingMessage) => Promise<HttpReply>
}

/** Starts listening. Rejects with the underlying network error, such as `EADDRINUSE`. */
export async function openHttpPort(deps: HttpPortDeps): Promise<HttpPort> {
  const { address, pages, hosts, tls, requestTimeoutMs = defaultRequestTimeoutMs } = deps
  const options = {
    headersTimeout: requestTimeoutMs,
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
        // Close the connection, because a browser would keep it alive, and it counts towards the limit.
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
  const usage = openSockets.limit(listener.tcpServer, { connectionsMax })
  const bound = await listen(listener.tcpServer, address)
  return {
    address: bound,
    usage,
    close: () => new Promise((resolve) => listener.close(resolve)),
  }
}

/**
 * Browsers send `Origin` even for this port's own page, when it loads a module or sends a POST request. With a proxy in front, the scheme
 * may be `https` although the port has no TLS. The host name itself is validated by `HostGuard`.
 */
const isSameOrigin = ({ origin, host }: IncomingHttpHeaders): boolean =>
  host !== undefined && (origin === `http://${host}` || origin === `https://${host}`)

async function listen(server: Server, address: string): Promise<string> {
  const { host, port } = hostAndPort(address)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    // Without a host Node listens on all addresses of both families, or of IPv4 if the machine has no IPv6.
    // Without `exclusive`, the nodes in the workers of `node:cluster` would share one port.
    server.listen({ port, exclusive: true, ...(host !== '::' && { host }) }, () => {
      server.removeListener('error', reject)
      resolve()
    })
  })
  // Ignore later errors, so that a failing connection does not crash the process.
  server.on('error', () => undefined)
  const { port: chosen } = server.address() as AddressInfo
  return `${address.slice(0, address.lastIndexOf(':'))}:${chosen}`
}

function hostAndPort(address: string): { readonly host: string; readonly port: number } {
  const at = address.lastIndexOf(':')
  return { host: address.slice(0, at).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(at + 1)) }
}

const failed = (error: unknown): HttpReply => ({
  status: 500,
  body: `${messageOf(error)}\n`,
})

function send(
  request: IncomingMessage,
  response: ServerResponse,
  { status, body, type, headers }: HttpReply,
): void {
  response.writeHead(status, {
    'content-type': type ?? 'text/plain; charset=utf-8',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    // Without this header, another site could load the response as a script and detect that it exists.
    'x-content-type-options': 'nosniff',
    ...(status === 405 ? { allow: 'GET, HEAD' } : {}),
    ...(status === 401 ? { 'www-authenticate': 'Bearer' } : {}),
    ...headers,
  })
  response.end(request.method === 'HEAD' ? undefined : body)
}
