// Asks a node at its port for operators whether it lives and is ready.
import { get, type IncomingMessage } from 'node:http'
import { get as getSecurely } from 'node:https'
import type { SecureContextOptions } from 'node:tls'
import { healthCheck } from '@quorate/protocol'
import { isLoopback } from '@quorate/transport'
import type { NodeHealth } from './evaluate-health.ts'

/** Room for a line for each of a thousand shards, and more. */
const bodyBytesMax = 1_048_576

/** The status with which a port for TLS answers plain HTTP. */
export const badRequest = 400

/** The status with which a port for WebSocket answers plain HTTP. */
export const upgradeRequired = 426

/**
 * `credentials`: for a port that speaks TLS; null for those that Node has. On this machine any certificate will do: it need not name
 * loopback, and the question has no secret. If a port for clients or peers answers, resolves with what it speaks. Rejects with the error of the network.
 */
export async function probeHttp(
  address: string,
  signal: AbortSignal,
  credentials: SecureContextOptions | null,
): Promise<NodeHealth | 'plain' | 'tls'> {
  // A probe is told an address, and need not be told what the node was told.
  let health = await request(address, '/healthz', signal, null)
  const isSecure = health.status === badRequest
  const tls = isSecure ? (credentials ?? {}) : null
  if (isSecure) health = await request(address, '/healthz', signal, tls)
  if (health.status === upgradeRequired) return tls === null ? 'plain' : 'tls'
  const alive = healthCheck('alive', health.status === 200, health.body.trim())
  if (!alive.ok) return { alive, ready: [] }
  const { status, body } = await request(address, '/readyz?verbose', signal, tls)
  const checks = [...body.matchAll(/^\[([+-])\] ([^:\n]+): (.*)$/gm)].map(
    ([, mark, name = '', detail = '']) => healthCheck(name, mark === '+', detail),
  )
  // The status decides whether the node is ready; the lines only say why.
  const agrees = checks.length > 0 && checks.every(({ ok }) => ok) === (status === 200)
  return { alive, ready: agrees ? checks : [healthCheck('ready', status === 200, body.trim())] }
}

/** With a `token` the other side has to prove itself on this machine, too. */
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
    const options = { agent: false, signal, headers } as const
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
