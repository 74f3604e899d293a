// A cluster client that runs inside a node, on behalf of users of the node's Redis and operator ports.
import { type Cache, type Codec, connect, QuorateError } from '@quorate/client'
import { createRealRuntime } from '@quorate/runtime'
import { canBeBearer, createWebSocketNetwork, Credentials } from '@quorate/transport'
import type { ServeFlags } from './options.ts'

/**
 * Connects to the cluster as a client with the given token. Without TLS the token is forwarded unencrypted, which is also how this node
 * received it.
 *
 * `tlsOptional` covers a migration to TLS, during which some nodes do not support TLS yet and others require it.
 */
export async function connectInternalClient(
  address: string,
  { tlsCert, tlsCa: ca, tlsOptional: optional = false }: Pick<ServeFlags, `tls${'Cert' | 'Ca' | 'Optional'}`>,
  token: string | null,
  codec: Codec,
): Promise<Cache> {
  if (token !== null && !canBeBearer(token))
    throw new QuorateError('NOT_ALLOWED', 'not-done', 'the token contains invalid characters')
  const credentials = tlsCert === undefined ? null : new Credentials(ca === undefined ? {} : { ca })
  const network = createWebSocketNetwork({
    tls: credentials === null ? null : { credentials, between: 'clients', optional },
    token: () => token,
    direct: true,
  })
  // Disable the near cache, because the ports that use this client promise linearizable reads that do not depend on clocks.
  return connect([address], { codec, nearCacheBytes: 0, runtime: createRealRuntime({ network }) })
}
