// Checks the health of one node at one of its ports. Probes use this: they have little time and must not depend on other nodes.
import { connectCodeOf, messageOf } from '@quorate/runtime'
import { BadFrameError, healthCheck } from '@quorate/protocol'
import { createWebSocketNetwork, Credentials, isLoopback, isWildcard } from '@quorate/transport'
import type { Access } from '../access.ts'
import { parseAddress } from '../arguments.ts'
import type { Health } from '../health.ts'
import { probeHttp } from './probe-http.ts'
import type { NodeHealth } from './evaluate-health.ts'

/** Resolves with `degraded` if the node lives but is not ready. */
export async function healthOfNode(
  address: string,
  timeoutMs: number,
  aborted: AbortSignal,
  access: Access = {},
): Promise<Health> {
  // `AbortSignal.any` with `AbortSignal.timeout` may never end if the garbage collector runs meanwhile (nodejs/node#57736).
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
      ? `no answer within ${timeoutMs} ms`
      : (connectCodeOf(error, address) ?? messageOf(error))
    return { verdict: 'unhealthy', checks: [healthCheck('alive', false, `${address}: ${reason}`)] }
  } finally {
    clearTimeout(timer)
    aborted.removeEventListener('abort', abort)
  }
}

async function probe(address: string, signal: AbortSignal, { tls, token }: Access): Promise<NodeHealth> {
  const credentials = tls === undefined || tls === false ? null : new Credentials(tls)
  const answer = await probeHttp(address, signal, credentials?.context ?? null)
  if (typeof answer === 'object') return answer
  // Most probes ask the port for operators, so the protocol of clients is loaded only here.
  const { probeClientPort } = await import('./probe-client-port.ts')
  // A probe on the node's own machine names no authority. It believes whoever listens there, and tells him no token.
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

/** Returns where the node of this machine or container listens, from the settings in its environment. */
export function localNodeAddress(environment: NodeJS.ProcessEnv, otherwise: string): string {
  const { QUORATE_HTTP, QUORATE_LISTEN } = environment
  const address = parseAddress(QUORATE_HTTP ?? QUORATE_LISTEN ?? otherwise.replace(/^quorates:\/\//, ''))
  // A node that listens on every address of its machine is reached at localhost.
  return isWildcard(address) ? `localhost${address.slice(address.lastIndexOf(':'))}` : address
}
