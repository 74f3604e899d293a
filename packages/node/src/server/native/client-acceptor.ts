// Accepts client connections, and closes connections that stay idle for too long.
import { describeOverload, encodeServerFrame } from '@quorate/protocol'
import type { Connection, NetworkListener, Network, PortUsage, Timer } from '@quorate/runtime'
import { type Accept, limitedAccept } from '../accept-limits.ts'
import { ClientConnection, type ClientConnectionDeps } from './client-connection.ts'
import { RequestCounts } from '../../observability/request-counts.ts'
import { MapFrames } from './map-frames.ts'
import { MapPushes } from './map-pushes.ts'
import { RequestBudget } from './request-budget.ts'
import type { TokenUses } from '../../access/token-uses.ts'
import type { NodeStatus } from '../../status.ts'
import type { ClientReport } from '../../status.ts'

/** Maximum number of concurrent client connections. Further connections are refused as OVERLOADED. */
const CLIENT_CONNECTIONS = 10_000
/** A connection is closed if it sends no hello within this time. */
export const HELLO_TIMEOUT_MS = 5_000
/** A connection with no requests for this long is closed within another `CLIENT_SWEEP_MS`. Its session ends as well. */
const CLIENT_IDLE_MS = 600_000
const CLIENT_SWEEP_MS = 60_000
/** A client waiting for an answer receives a keepalive after one to two of these intervals. Clients tolerate half a second of silence. */
const KEEPALIVE_MS = 200
/**
 * Node-wide limit on unanswered requests, and on the size of their sections and keys (256 MiB). Further requests are refused as
 * `node_requests`.
 */
const NODE_REQUESTS = { requests: 262_144, bytes: 268_435_456 }
/** Node-wide limit on requests that are waiting to acquire a lock. */
const NODE_WAITERS = { requests: 262_144, bytes: 268_435_456 }

export interface ClientAcceptorDeps extends Omit<
  ClientConnectionDeps,
  'waiterBudget' | 'budget' | 'counts' | 'frames'
> {
  readonly tokenUses: TokenUses
}

export class ClientAcceptor {
  readonly accept: Accept
  readonly counts: RequestCounts = new RequestCounts()
  readonly #deps: ClientAcceptorDeps
  readonly #budget = new RequestBudget(NODE_REQUESTS)
  readonly #waiterBudget = new RequestBudget(NODE_WAITERS)
  readonly #clients = new Set<ClientConnection>()
  readonly #frames = new MapFrames()
  /** Pushes newer shard maps to the clients. */
  readonly maps: MapPushes
  #usage: NetworkListener['usage']
  #sweep: Timer | null = null
  /** Null while no request is pending, because most nodes are idle most of the time. */
  #keepaliveTimer: Timer | null = null

  constructor(deps: ClientAcceptorDeps) {
    this.#deps = deps
    this.maps = new MapPushes({ ...deps, clients: this.#clients })
    this.accept = limitedAccept(this.#welcome, {
      timers: deps.timers,
      connectionsMax: CLIENT_CONNECTIONS,
      helloTimeoutMs: HELLO_TIMEOUT_MS,
      onFull: (connection) => {
        deps.overloads.add('connection_limit')
        const message = describeOverload(
          'connection_limit',
          `this node has reached its limit of ${CLIENT_CONNECTIONS} clients${this.#describeHosts(connection)}`,
        )
        connection.send(encodeServerFrame({ type: 'unwelcome', code: 'OVERLOADED', message }))
      },
    })
    this.#arm()
  }

  /** Opens the client port. The listener's usage includes this acceptor's own limit. */
  async listen(network: Network, address: string): Promise<NetworkListener> {
    const listener = await network.listen(address, this.accept)
    const { usage } = listener
    this.#usage = usage
    if (usage === undefined) return listener
    return {
      address: listener.address,
      close: () => listener.close(),
      usage: () => this.#withOwnLimit(usage()),
    }
  }

  #withOwnLimit(usage: PortUsage): PortUsage {
    const dropped = usage.dropped + this.#deps.overloads.byReason.connection_limit
    if (usage.connectionsMax < CLIENT_CONNECTIONS) return { ...usage, dropped }
    // The clients that other nodes run arrive at the peer port, but count against this limit too.
    const connections = Math.max(usage.connections, this.connections)
    return { ...usage, connections, connectionsMax: CLIENT_CONNECTIONS, isLimitedByFiles: false, dropped }
  }

  /** `quorate doctor` cannot fetch the status of a full node, so the refusal names the hosts to a caller who may see the status. */
  #describeHosts(connection: Connection): string {
    if (this.#usage === undefined || 'code' in this.#deps.access.callerOf(connection)) return ''
    return this.#usage()
      .hosts.map(({ host, connections }) => `, ${connections} from ${host}`)
      .join('')
  }

  get connections(): number {
    return this.#clients.size
  }

  /** Describes the clients that have completed the handshake. */
  reports(): ClientReport[] {
    return [...this.#clients].flatMap((client) => client.report ?? [])
  }

  /** Reports when these tokens were last used. Uses by disconnected clients were already recorded at disconnect. */
  tokenReport(tokens: readonly { readonly name: string }[]): NodeStatus['tokens'] {
    const { access, tokenUses } = this.#deps
    for (const client of this.#clients) client.recordTokenUse(tokenUses)
    tokenUses.retain(new Set(tokens.map(({ name }) => name)))
    return { required: access.requiresToken, ...tokenUses.report() }
  }

  /** Called when the plan changes, because its tokens may have changed. */
  checkAccess(): void {
    for (const client of this.#clients) client.checkAccess()
  }

  close(): void {
    this.#sweep?.cancel()
    this.#keepaliveTimer?.cancel()
    this.maps.close()
    for (const client of this.#clients) client.close()
    this.#clients.clear()
  }

  readonly #welcome: Accept = (connection: Connection) => {
    const client = new ClientConnection(connection, {
      ...this.#deps,
      budget: this.#budget,
      waiterBudget: this.#waiterBudget,
      counts: this.counts,
      frames: this.#frames,
    })
    this.#clients.add(client)
    return {
      frame: (bytes) => {
        client.receive(bytes)
        this.#scheduleKeepalives()
      },
      receiving: () => client.sendKeepalive(this.#deps.service.now() - KEEPALIVE_MS, true),
      closed: () => {
        this.#clients.delete(client)
        client.recordTokenUse(this.#deps.tokenUses)
        client.ended()
      },
    }
  }

  /** Sends keepalives to waiting clients for as long as any request is pending. */
  #scheduleKeepalives(): void {
    if (this.#budget.idle) return
    this.#keepaliveTimer ??= this.#deps.timers.after(KEEPALIVE_MS, () => {
      this.#keepaliveTimer = null
      const before = this.#deps.service.now() - KEEPALIVE_MS
      for (const client of this.#clients) client.sendKeepalive(before)
      this.#scheduleKeepalives()
    })
  }

  /** Periodically closes idle connections, because a vanished client cannot otherwise be distinguished from a silent client. */
  #arm(): void {
    this.#sweep = this.#deps.timers.after(CLIENT_SWEEP_MS, () => {
      const before = this.#deps.service.now() - CLIENT_IDLE_MS
      for (const client of this.#clients) if ((client.idleSince ?? before) < before) client.close()
      this.#arm()
    })
  }
}
