// A connection to a node's advertised address, or else to an endpoint that answers as that node.
import { decodeServerFrame } from '@quorate/protocol'
import { type Connection, type ConnectionHandlers, messageOf, type Timer } from '@quorate/runtime'
import { CONNECT_STAGGER_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

export interface EndpointFallbackDeps {
  readonly timers: ClientRuntime['timers']
  /** Connects and sends the hello. */
  dial(address: string, handlers: ConnectionHandlers): Connection
  /** Whether the endpoint leads to the wanted node. `node` is null after a refusal, which names no node. */
  isWanted(endpoint: string, node: string | null): boolean
}

export interface Endpoints {
  readonly likely: readonly string[]
  /** These are dialled only while the address is silent, so that a silent endpoint never delays the news of a refused connection. */
  readonly unknown: readonly string[]
}

/** Dials the endpoints once the address has failed, or seems to drop packets. The handlers hear only of the chosen connection. */
export class EndpointFallback implements Connection {
  readonly remote: string
  readonly #deps: EndpointFallbackDeps
  readonly #handlers: ConnectionHandlers
  readonly #advertised: Connection
  readonly #timer: Timer
  /** The connections that have not reported their end. */
  readonly #open = new Set<Connection>()
  /** Why each address has failed. The advertised address comes first. */
  readonly #reasons = new Map<string, string>()
  #untried: readonly string[]
  /** Null until the advertised address has accepted the connection, an endpoint has answered as the node, or the caller has closed. */
  #chosen: Connection | null = null

  constructor(
    address: string,
    { likely, unknown }: Endpoints,
    deps: EndpointFallbackDeps,
    handlers: ConnectionHandlers,
  ) {
    this.remote = address
    this.#deps = deps
    this.#handlers = handlers
    this.#untried = likely
    this.#reasons.set(address, '')
    this.#advertised = this.#dial(address)
    this.#timer = deps.timers.after(CONNECT_STAGGER_MS, () => {
      if (this.#advertised.isReached === true) return
      this.#untried = [...likely, ...unknown]
      this.#dialEndpoints()
    })
  }

  get bufferedBytes(): number {
    return this.#chosen?.bufferedBytes ?? 0
  }

  get isEnding(): boolean {
    return this.#chosen?.isEnding === true
  }

  get isReached(): boolean {
    return [...this.#open].some(({ isReached }) => isReached === true)
  }

  get dnsProblem(): string | undefined {
    return this.#advertised.dnsProblem
  }

  send(frame: Uint8Array): void {
    this.#chosen?.send(frame)
  }

  close(): void {
    const last = this.#chosen ?? [...this.#open].at(0)
    if (last === undefined) return
    this.#choose(last)
    last.close()
  }

  abort(reason: string): void {
    this.close()
    this.#chosen?.abort?.(reason)
  }

  #dialEndpoints(): void {
    for (const endpoint of this.#untried) this.#dial(endpoint)
    this.#untried = []
  }

  #dial(address: string): Connection {
    const connection = this.#deps.dial(address, {
      opened: () => {
        if (connection === this.#advertised) this.#choose(connection)
      },
      frame: (bytes) => {
        if (this.#chosen === null && !this.#reasons.has(address)) this.#check(address, connection, bytes)
        if (this.#chosen === connection) this.#handlers.frame(bytes)
      },
      receiving: () => {
        if (this.#chosen === connection) this.#handlers.receiving?.()
      },
      closed: (reason) => {
        this.#open.delete(connection)
        if (this.#chosen === null) this.#failed(address, reason)
        else if (this.#chosen === connection) this.#handlers.closed(reason)
      },
    })
    this.#open.add(connection)
    return connection
  }

  /** Chooses or closes an endpoint's connection by its first frame. */
  #check(endpoint: string, connection: Connection, bytes: Uint8Array): void {
    const mismatch = this.#mismatch(endpoint, bytes)
    if (mismatch === null) return this.#choose(connection)
    this.#reasons.set(endpoint, mismatch)
    connection.close()
  }

  #mismatch(endpoint: string, bytes: Uint8Array): string | null {
    try {
      const frame = decodeServerFrame(bytes)
      if (frame.type === 'welcome')
        return this.#deps.isWanted(endpoint, frame.node) ? null : `it leads to ${frame.node}`
      if (frame.type !== 'unwelcome') return 'it sent no welcome'
      // The caller must see the node's refusal of a token, or it would take that refusal for an outage.
      return this.#deps.isWanted(endpoint, null) ? null : frame.message
    } catch (error) {
      return messageOf(error)
    }
  }

  #choose(connection: Connection): void {
    if (this.#chosen !== null) return
    this.#chosen = connection
    this.#timer.cancel()
    for (const other of this.#open) if (other !== connection) other.close()
  }

  #failed(address: string, reason: string): void {
    if (address === this.remote || !this.#reasons.has(address)) this.#reasons.set(address, reason)
    this.#timer.cancel()
    this.#dialEndpoints()
    if (this.#open.size > 0) return
    const reasons = [...this.#reasons].map(([at, why]) =>
      at === this.remote ? why : `also tried ${at}: ${why}`,
    )
    this.#handlers.closed(reasons.join('; '))
  }
}
