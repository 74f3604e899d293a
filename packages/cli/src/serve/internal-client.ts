// A client of the cluster inside of a node, for those who reach the cluster by another port of this node.
import { type Cache, type Codec, connect, QuorateError } from '@quorate/client'
import { createRealRuntime } from '@quorate/runtime'
import { canBeBearer, createWebSocketNetwork, Credentials } from '@quorate/transport'
import type { ServeFlags } from './options.ts'

/**
 * Connects to the cluster as a client with this token. Without TLS the token travels as it came to this port, which the operator has
 * allowed. While the cluster changes over to TLS, some nodes speak none yet, and others speak nothing else.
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
  // No near cache: these ports promise linearizable reads, which do not depend on clocks.
  return connect([address], { codec, nearCacheBytes: 0, runtime: createRealRuntime({ network }) })
}
