// Accepts the connections of clients, and closes those that are idle for long.
import { describeOverload, encodeServerFrame } from '@quorate/protocol'
import type { Connection, Timer, Timers } from '@quorate/runtime'
import { type Accept, limitedAccept } from '../accept-limits.ts'
import { ClientConnection, type ClientConnectionDeps } from './client-connection.ts'
import { RequestCounts } from '../../observability/request-counts.ts'
import { MapFrames } from './map-frames.ts'
import { MapPushes } from './map-pushes.ts'
import { RequestBudget } from './request-budget.ts'
import type { TokenUses } from '../access/token-uses.ts'
import type { ClientReport } from '../../status.ts'

/** Connections of clients at one time. One more is refused as OVERLOADED. */
const CLIENT_CONNECTIONS = 10_000
/** A connection that has not said hello after so long is closed. */
export const HELLO_TIMEOUT_MS = 5_000
/** A connection without requests for so long is closed, at most `CLIENT_SWEEP_MS` later; its session ends as well. */
const CLIENT_IDLE_MS = 600_000
const CLIENT_SWEEP_MS = 60_000
/** A client that waits for an answer hears something after this time, or up to twice as long: it puts up with half a second of silence. */
const KEEPALIVE_MS = 200
/** Unanswered requests of all connections together, and 256 MiB of their sections and keys. */
const NODE_REQUESTS = { requests: 262_144, bytes: 268_435_456 }
/** Claims of all connections together that wait for locks. */
const NODE_WAITERS = { requests: 262_144, bytes: 268_435_456 }

export interface ClientAcceptorDeps extends Omit<
  ClientConnectionDeps,
  'waiterBudget' | 'budget' | 'counts' | 'frames'
> {
  readonly timers: Timers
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
  /** Tells the clients of newer maps. */
  readonly maps: MapPushes
  #sweep: Timer | null = null
  /** Null while nobody waits, as most nodes have nothing to do for most of the time. */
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
          `this node has reached its limit of ${CLIENT_CONNECTIONS} clients`,
        )
        connection.send(encodeServerFrame({ type: 'unwelcome', code: 'OVERLOADED', message }))
      },
    })
    this.#arm()
  }

  get connections(): number {
    return this.#clients.size
  }

  /** Describes the clients that have said hello. */
  reports(): ClientReport[] {
    return [...this.#clients].flatMap((client) => client.report ?? [])
  }

  /** Tells when these tokens were last used. Those of clients that have gone were noted then. */
  tokenReport(tokens: readonly { readonly name: string }[]): ReturnType<TokenUses['report']> {
    const { tokenUses } = this.#deps
    for (const client of this.#clients) client.recordTokenUse(tokenUses)
    tokenUses.retain(new Set(tokens.map(({ name }) => name)))
    return tokenUses.report()
  }

  /** Called when the plan has changed, and with it maybe the tokens. */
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
      closed: () => {
        this.#clients.delete(client)
        client.recordTokenUse(this.#deps.tokenUses)
        client.ended()
      },
    }
  }

  /** Gives signs of life to those who wait, for as long as a request is open. */
  #scheduleKeepalives(): void {
    if (this.#budget.idle) return
    this.#keepaliveTimer ??= this.#deps.timers.after(KEEPALIVE_MS, () => {
      this.#keepaliveTimer = null
      const before = this.#deps.service.now() - KEEPALIVE_MS
      for (const client of this.#clients) client.sendKeepalive(before)
      this.#scheduleKeepalives()
    })
  }

  /** Closes idle connections from time to time: nothing else tells a client that vanished from one that is silent. */
  #arm(): void {
    this.#sweep = this.#deps.timers.after(CLIENT_SWEEP_MS, () => {
      const before = this.#deps.service.now() - CLIENT_IDLE_MS
      for (const client of this.#clients) if ((client.idleSince ?? before) < before) client.close()
      this.#arm()
    })
  }
}
