// The runtime that a client uses unless the caller provides one.
import { hostname } from 'node:os'
import { messageOf, createRealRuntime, type TlsOptions } from '@quorate/runtime'
import { canBeBearer, createWebSocketNetwork, Credentials, isLoopback } from '@quorate/transport'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { HANDSHAKE_TIMEOUT_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** The client's TLS and authentication settings. */
export interface Access {
  /** Null for connections that are not encrypted. */
  readonly tls: TlsOptions | null
  /** Whether the token may be sent to other machines without TLS. */
  readonly isTrusted: boolean
  readonly token: string | null
}

/**
 * Returns a runtime with the real clock, event loop and randomness. Its network uses WebSocket, or direct calls for a node in the same
 * thread.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function createDefaultRuntime(
  { tls, token: given, isTrusted }: Access,
  addresses: readonly string[],
): ClientRuntime {
  // Trim the trailing newline of a token that was read from a file.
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

let knownName: string | undefined

/** Returns `host:pid`, short enough to name the holder of a lock. Only a lock calls it, because Deno needs a permission for the host. */
export const processName = (): string => (knownName ??= `${hostname().slice(0, 64)}:${process.pid}`)

function credentialsOf(tls: TlsOptions): Credentials {
  try {
    return new Credentials(tls)
  } catch (error) {
    throw argumentInvalid(`tls: ${messageOf(error)}`)
  }
}
