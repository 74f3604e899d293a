// Checks the health of a single node through one of its ports. It is meant for probes, which have short timeouts and must not depend on
// other nodes.
import { connectCodeOf, messageOf } from '@quorate/runtime'
import { BadFrameError, healthCheck } from '@quorate/protocol'
import { createWebSocketNetwork, Credentials, dnsProblemOf, isLoopback, isWildcard } from '@quorate/transport'
import type { ConnectAccess } from '../context.ts'
import { parseAddressArgument } from '../usage/arguments.ts'
import type { HealthVerdict } from '../operator/cluster-health.ts'
import { probeHttp } from './probe-http.ts'
import type { NodeHealth } from './evaluate-health.ts'

/** Resolves with `degraded` if the node is alive but not ready. */
export async function healthOfNode(
  address: string,
  timeoutMs: number,
  aborted: AbortSignal,
  access: ConnectAccess = {},
): Promise<HealthVerdict> {
  // Use a plain timer, because `AbortSignal.any` with `AbortSignal.timeout` may never fire after a garbage collection (nodejs/node#57736).
  const end = new AbortController()
  const abort = (): void => end.abort()
  const timer = setTimeout(abort, timeoutMs)
  aborted.addEventListener('abort', abort)
  if (aborted.aborted) abort()
  try {
    const { alive, ready } = await probe(address, end.signal, access)
    const checks = [alive, ...ready]
    return { verdict: !alive.ok ? 'unhealthy' : ready.every(({ ok }) => ok) ? 'healthy' : 'degraded', checks }
  } catch (error) {
    const reason = end.signal.aborted
      ? (dnsProblemOf(address) ?? `no answer within ${timeoutMs} ms`)
      : (connectCodeOf(error, address) ?? messageOf(error))
    return { verdict: 'unhealthy', checks: [healthCheck('alive', false, `${address}: ${reason}`)] }
  } finally {
    clearTimeout(timer)
    aborted.removeEventListener('abort', abort)
  }
}

async function probe(
  address: string,
  signal: AbortSignal,
  { tls, token }: ConnectAccess,
): Promise<NodeHealth> {
  const credentials = tls === undefined || tls === false ? null : new Credentials(tls)
  const answer = await probeHttp(address, signal, credentials?.context ?? null)
  if (typeof answer === 'object') return answer
  // Import the client protocol lazily, because most probes use the operator port.
  const { probeClientPort } = await import('./probe-client-port.ts')
  // A probe on the node's own machine usually has no CA. It then skips certificate verification on loopback, and therefore sends no token.
  const skipsVerification = answer === 'tls' && credentials === null
  const secure = {
    credentials: credentials ?? new Credentials({}),
    between: 'clients',
    skipsVerifyOnLoopback: skipsVerification,
  } as const
  const isSafe = answer === 'tls' ? !skipsVerification : tls === false || isLoopback(address)
  const network = createWebSocketNetwork({
    tls: answer === 'tls' ? secure : null,
    token: () => (isSafe ? (token ?? null) : null),
  })
  return probeClientPort(address, signal, network).catch((error: unknown) => {
    if (!(error instanceof BadFrameError)) throw error
    throw new Error(`${error.message}; is this the peer port?`, { cause: error })
  })
}

/** Returns the address of the node on this machine or in this container, based on its environment variables. */
export function localNodeAddress(environment: NodeJS.ProcessEnv, otherwise: string): string {
  const { QUORATE_HTTP, QUORATE_LISTEN } = environment
  const address = parseAddressArgument(
    QUORATE_HTTP ?? QUORATE_LISTEN ?? otherwise.replace(/^quorates:\/\//, ''),
  )
  // If the node listens on a wildcard address, connect to localhost.
  return isWildcard(address) ? `localhost${address.slice(address.lastIndexOf(':'))}` : address
}
