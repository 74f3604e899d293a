// The runtime of a client that was given none.
import { hostname } from 'node:os'
import { messageOf, createRealRuntime, type TlsOptions } from '@quorate/runtime'
import { canBeBearer, createWebSocketNetwork, Credentials, isLoopback } from '@quorate/transport'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { HANDSHAKE_TIMEOUT_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** How a client proves who it is, and whom it believes. */
export interface Access {
  /** Null for connections that are not encrypted. */
  readonly tls: TlsOptions | null
  /** A token may travel without TLS beyond this machine, too. */
  readonly isTrusted: boolean
  readonly token: string | null
}

/**
 * Returns this machine's clock, event loop and randomness, with WebSocket as the network, and calls to a node in this thread.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function createDefaultRuntime(
  { tls, token: given, isTrusted }: Access,
  addresses: readonly string[],
): ClientRuntime {
  // A token that was read from a file ends with a line end.
  const token = given?.trim() ?? null
  // The message must not show the token.
  if (token !== null && !canBeBearer(token))
    throw argumentInvalid('the token is empty or contains invalid characters')
  const isSafe = (address: string): boolean => tls !== null || isTrusted || isLoopback(address)
  const insecureAddress = addresses.find((address) => !isSafe(address))
  if (token !== null && insecureAddress !== undefined)
    throw argumentInvalid(
      `refusing to connect to ${insecureAddress} without TLS: anyone on the network could read the token`,
      'connect to quorates://..., or set tls: false if you trust the network',
    )
  const secure = tls === null ? null : ({ credentials: credentialsOf(tls), between: 'clients' } as const)
  return createRealRuntime({
    network: createWebSocketNetwork({
      tls: secure,
      token: (address) => (isSafe(address) ? token : null),
      handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
      direct: true,
    }),
  })
}

/** Returns `host:pid`, short enough to name the holder of a lock. */
export const processName = (): string => `${hostname().slice(0, 64)}:${process.pid}`

function credentialsOf(tls: TlsOptions): Credentials {
  try {
    return new Credentials(tls)
  } catch (error) {
    throw argumentInvalid(`tls: ${messageOf(error)}`)
  }
}
