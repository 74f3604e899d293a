// A cluster client that runs inside a node, on behalf of users of the node's Redis and operator ports.
import { type Cache, type Codec, connect, QuorateError } from '@quorate/client'
import type { QuorateNode } from '@quorate/node'
import { createRealRuntime } from '@quorate/runtime'
import { canBeBearer } from '@quorate/transport'
import { createInternalNetwork, type NetworkFlags } from './internal-network.ts'
import { withNodeLinks } from './node-links.ts'

/**
 * Connects to the cluster as a client with the given token. Without TLS the token is forwarded unencrypted, which is also how this node
 * received it.
 */
export async function connectInternalClient(
  node: Pick<QuorateNode, 'clientAddress' | 'credentials' | 'portLink'>,
  flags: NetworkFlags,
  token: string | null,
  codec: Codec,
): Promise<Cache> {
  if (token !== null && !canBeBearer(token))
    throw new QuorateError('NOT_ALLOWED', 'not-done', 'the token contains invalid characters')
  const internal = createInternalNetwork({
    flags,
    token: () => token,
    nodes: () => node.portLink().members(),
    peerCredentials: node.credentials?.nodes,
  })
  const network = withNodeLinks(
    internal,
    () =>
      node
        .portLink()
        .members()
        .find(({ isOwn }) => isOwn)?.name ?? null,
  )
  // Disable the near cache, because the ports that use this client promise linearizable reads that do not depend on clocks.
  // Repeat no removal either, because a Redis client or a viewer that has got an error expects nothing to happen later.
  const options = { codec, nearCacheBytes: 0, retryInvalidations: false }
  return connect([node.clientAddress], { ...options, runtime: createRealRuntime({ network }) })
}
