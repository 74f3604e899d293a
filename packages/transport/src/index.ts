export { isLoopback, isWildcard, localAddressOf, normalizeAddress } from './address.ts'
export { dnsProblemOf, lookup } from './dns/lookup.ts'
export type { ConnectionInfo, FrameFault, BlackHolePredicate, LinkPredicate } from './memory/faults.ts'
export { createMemoryNetwork, type MemoryHub, type MemoryNetworkOptions } from './memory/hub.ts'
export { onceForEach, OriginGuard, parseOrigin, sanitizeName } from './origin-guard.ts'
export { AUTHORITY_WARN_DAYS, CERTIFICATE_WARN_DAYS } from './tls/chain.ts'
export { Credentials, type CredentialsUse } from './tls/credentials.ts'
export { NODE_URI } from './tls/node-names.ts'
export { PeerSockets } from './tls/peer-sockets.ts'
export { mayBeKey, readPem } from './tls/pem.ts'
export { type HttpListener, createHttpListener, createHttpsListener } from './websocket/http-listener.ts'
export { bearerOf, canBeBearer, createWebSocketNetwork } from './websocket/network.ts'
export type {
  FailedHandshake,
  NetworkTls,
  RefusedPage,
  WebSocketNetworkOptions,
} from './websocket/options.ts'
export { createPeerPortNetwork } from './websocket/peer-port-network.ts'
