// Direct connections to the cluster's nodes for backup-specific requests. All other requests use the regular client.
import {
  negotiateProtocol,
  type ClusterId,
  type CopyAnswer,
  type ShardCopyRequest,
  decodeServerFrame,
  encodeClientFrame,
  type ErrorCode,
  FEATURE_COPIES,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type ServerFrame,
  type ShardMap,
} from '@quorate/protocol'
import { type Connection, messageOf, type Network } from '@quorate/runtime'
import { createWebSocketNetwork, Credentials, isLoopback } from '@quorate/transport'
import { type Access, requiresTls } from '../access.ts'

/**
 * A node that does not respond within this time is considered dead. Starting a copy requires a checkpoint, which can take several seconds
 * on a busy disk.
 */
const REQUEST_TIMEOUT_MS = 20_000

type Refusal = Extract<CopyAnswer, { type: 'refused' }>

/** Creates a `Network` that connects to nodes in the same way as a client with these options. */
export function networkOf({ tls, token }: Access, endpoints: readonly string[]): Network {
  const isSecure = requiresTls(endpoints) || (tls !== undefined && tls !== false)
  const credentials = isSecure ? new Credentials(tls === undefined || tls === false ? {} : tls) : null
  // Without TLS, the token is only sent over loopback, or if the user has declared the network trusted.
  const isSafe = (address: string): boolean => isSecure || tls === false || isLoopback(address)
  return createWebSocketNetwork({
    tls: credentials === null ? null : { credentials, between: 'clients' },
    token: (address) => (isSafe(address) ? (token?.trim() ?? null) : null),
  })
}

/** Keeps one connection per node, opened on demand. */
export class CopyConnectionPool {
  readonly #network: Network
  readonly #clientMap: () => ShardMap
  readonly #signal: AbortSignal
  readonly #connections = new Map<string, CopyConnection>()
  #receivedMap: ShardMap | null = null

  /** `clientMap` returns the regular client's current shard map. */
  constructor(network: Network, clientMap: () => ShardMap, signal: AbortSignal) {
    this.#network = network
    this.#clientMap = clientMap
    this.#signal = signal
    signal.addEventListener('abort', this.close)
  }

  /**
   * Returns the newer of the client's shard map and the map received by this pool. The client stops getting updates ten minutes into a
   * backup, because nodes close idle connections.
   */
  readonly map = (): ShardMap => {
    const clientMap = this.#clientMap()
    return this.#receivedMap !== null && this.#receivedMap.epoch > clientMap.epoch
      ? this.#receivedMap
      : clientMap
  }

  /** Never rejects. Connection failures and timeouts are returned as refusals too. */
  readonly request = async (address: string, query: ShardCopyRequest): Promise<CopyAnswer> => {
    if (this.#signal.aborted) return refusal('ABORTED', 'interrupted')
    let connection = this.#connections.get(address)
    if (connection === undefined || connection.isClosed) {
      connection = new CopyConnection(this.#network, address, this.map().clusterId, (map) => {
        if (map.epoch > this.map().epoch) this.#receivedMap = map
      })
      this.#connections.set(address, connection)
    }
    const answer = await connection.request(query)
    return this.#signal.aborted ? refusal('ABORTED', 'interrupted') : answer
  }

  readonly close = (): void => {
    this.#signal.removeEventListener('abort', this.close)
    for (const connection of this.#connections.values())
      connection.close('CLOSED', 'the connection was closed')
  }
}

class CopyConnection {
  isClosed = false
  readonly #address: string
  readonly #connection: Connection
  readonly #onMap: (map: ShardMap) => void
  readonly #pending = new Map<number, { query: ShardCopyRequest; onAnswer: (answer: CopyAnswer) => void }>()
  #lastRequestId = 0
  #isReady = false

  /** `onMap` is called with each shard map that the node sends. */
  constructor(network: Network, address: string, clusterId: ClusterId, onMap: (map: ShardMap) => void) {
    this.#address = address
    this.#onMap = onMap
    this.#connection = network.dial(address, {
      opened: () => {
        const versions = { protocolMin: PROTOCOL_VERSION_MIN, protocolMax: PROTOCOL_VERSION_MAX }
        this.#connection.send(encodeClientFrame({ type: 'hello', ...versions, clusterId, features: 0 }))
      },
      frame: (bytes) => {
        try {
          this.#handleFrame(decodeServerFrame(bytes))
        } catch (error) {
          this.close('BAD_FRAME', messageOf(error))
        }
      },
      closed: (reason) => this.close('CANNOT_CONNECT', reason),
    })
  }

  async request(query: ShardCopyRequest): Promise<CopyAnswer> {
    this.#lastRequestId += 1
    const id = this.#lastRequestId
    let timer: NodeJS.Timeout | undefined
    const answer = await new Promise<CopyAnswer>((resolve) => {
      this.#pending.set(id, { query, onAnswer: resolve })
      timer = setTimeout(
        () => this.close('TIMEOUT', `no answer within ${REQUEST_TIMEOUT_MS / 1_000} s`),
        REQUEST_TIMEOUT_MS,
      )
      if (this.#isReady) this.#send(id, query)
    })
    clearTimeout(timer)
    return answer
  }

  close(code: ErrorCode, reason: string): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#connection.close()
    const pending = [...this.#pending.values()]
    this.#pending.clear()
    for (const { onAnswer } of pending) onAnswer(refusal(code, `${this.#address}: ${reason}`))
  }

  #handleFrame(frame: ServerFrame): void {
    if (frame.type === 'welcome') return this.#handleWelcome(frame)
    if (frame.type === 'unwelcome') return this.close(frame.code, frame.message)
    if (frame.type === 'map') return this.#onMap(frame.map)
    if (frame.type !== 'copied') return
    const pending = this.#pending.get(frame.requestId)
    this.#pending.delete(frame.requestId)
    pending?.onAnswer(frame.answer)
  }

  #handleWelcome({ features, map, node, protocol }: Extract<ServerFrame, { type: 'welcome' }>): void {
    if (negotiateProtocol(protocol, protocol) === null)
      return this.close('PROTOCOL_VERSION', `version ${protocol}`)
    if ((features & FEATURE_COPIES) === 0)
      return this.close(
        'MIXED_VERSIONS',
        `${node} must be upgraded first: its version does not support backups`,
      )
    this.#isReady = true
    this.#onMap(map)
    for (const [id, { query }] of this.#pending) this.#send(id, query)
  }

  #send(requestId: number, query: ShardCopyRequest): void {
    this.#connection.send(encodeClientFrame({ type: 'copy', requestId, request: query }))
  }
}

const refusal = (code: ErrorCode, message: string): Refusal => ({
  type: 'refused',
  code,
  leader: null,
  message,
})
