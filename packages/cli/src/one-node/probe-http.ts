// Queries a node's liveness and readiness through its operator port.
import { get, type IncomingMessage } from 'node:http'
import { get as getSecurely } from 'node:https'
import type { SecureContextOptions } from 'node:tls'
import { healthCheck } from '@quorate/protocol'
import { isLoopback, lookup } from '@quorate/transport'
import type { NodeHealth } from './evaluate-health.ts'

/** More than enough for one line per shard with a thousand shards. */
const bodyBytesMax = 1_048_576

/** The status that a TLS port returns for a plain HTTP request. */
export const BAD_REQUEST_STATUS = 400

/** The status that a WebSocket port returns for an ordinary HTTP request. */
export const upgradeRequired = 426

/**
 * Resolves with the node's health, or with the transport (`plain` or `tls`) if the address turns out to be a client or peer port. Rejects
 * on a network error.
 *
 * `credentials` are used if the port requires TLS; null selects Node's defaults. On loopback any certificate is accepted, because it might
 * not list a loopback name and the request contains no secret.
 */
export async function probeHttp(
  address: string,
  signal: AbortSignal,
  credentials: SecureContextOptions | null,
): Promise<NodeHealth | 'plain' | 'tls'> {
  // Detect TLS by trying plain HTTP first, so that a probe needs only the address and not the node's settings.
  let health = await request(address, '/healthz', signal, null)
  const isSecure = health.status === BAD_REQUEST_STATUS
  const tls = isSecure ? (credentials ?? {}) : null
  if (isSecure) health = await request(address, '/healthz', signal, tls)
  if (health.status === upgradeRequired) return tls === null ? 'plain' : 'tls'
  const alive = healthCheck('alive', health.status === 200, health.body.trim())
  if (!alive.ok) return { alive, ready: [] }
  const { status, body } = await request(address, '/readyz?verbose', signal, tls)
  const checks = [...body.matchAll(/^\[([+-])\] ([^:\n]+): (.*)$/gm)].map(
    ([, mark, name = '', detail = '']) => healthCheck(name, mark === '+', detail),
  )
  // The HTTP status determines readiness. The lines in the body only give the reasons.
  const agrees = checks.length > 0 && checks.every(({ ok }) => ok) === (status === 200)
  return { alive, ready: agrees ? checks : [healthCheck('ready', status === 200, body.trim())] }
}

/** If a `token` is sent, the server's certificate is verified even on loopback. */
export function request(
  address: string,
  path: string,
  signal: AbortSignal,
  tls: SecureContextOptions | null,
  { token, lengthMax = bodyBytesMax }: { readonly token?: string; readonly lengthMax?: number } = {},
): Promise<{ readonly status: number; readonly body: string }> {
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage): void => {
      let body = ''
      response
        .setEncoding('utf8')
        .on('data', (text: string) => {
          body += text
          if (body.length > lengthMax) response.destroy(new Error('the response is too large'))
        })
        .on('error', reject)
        .on('end', () => resolve({ status: response.statusCode ?? 0, body }))
    }
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const options = { agent: false, signal, headers, lookup } as const
    const skipsVerification = isLoopback(address) && token === undefined
    const httpRequest =
      tls === null
        ? get(`http://${address}${path}`, options, onResponse)
        : getSecurely(
            `https://${address}${path}`,
            { ...options, ...tls, ...(skipsVerification ? { rejectUnauthorized: false } : {}) },
            onResponse,
          )
    httpRequest.on('error', reject)
  })
}
