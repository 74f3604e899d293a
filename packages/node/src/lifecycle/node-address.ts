// A node's listen addresses and advertised addresses. They differ if the node is reached through a proxy, a container's network or a host
// name.
import { QuorateError } from '@quorate/protocol'
import { isWildcard, localAddressOf, normalizeAddress } from '@quorate/transport'
import type { ResolvedNodeOptions } from './resolve-options.ts'
import type { NodeEvent } from '../event.ts'

interface Audience {
  readonly who: string
  /** The `createNode` option that sets the advertised address. `flag` is its `quorate serve` equivalent. */
  readonly option: string
  readonly flag: string
}

const audiences: Readonly<Record<'clients' | 'peers', Audience>> = {
  clients: { who: 'clients', option: 'advertise', flag: '--advertise' },
  peers: { who: 'other nodes', option: 'peerAdvertise', flag: '--peer-advertise' },
}

/** A port that listens on a wildcard address and has no advertised address configured. */
interface MissingAdvertise {
  readonly address: string
  readonly who: string
  readonly hint: string
}

export class PortAddress {
  readonly #audience: Audience
  readonly #advertised: string | undefined
  #listens: string

  /** @throws RangeError if the advertised address cannot be dialled. */
  constructor(audience: keyof typeof audiences, listen: string, advertised: string | undefined) {
    this.#audience = audiences[audience]
    this.#listens = listen
    this.#advertised = advertised
    if (advertised !== undefined && !isDialable(advertised))
      throw new RangeError(
        `${this.#audience.option} must be a host:port that others can connect to, got ${JSON.stringify(advertised)}`,
      )
  }

  /** The listen address, with the actual port once it is bound. */
  get listens(): string {
    return this.#listens
  }

  /** The address to use on this machine itself. */
  get local(): string {
    return localAddressOf(this.#listens)
  }

  bound(address: string): void {
    this.#listens = address
  }

  /**
   * Returns the address to advertise. If no option specifies a host, it uses the current port with the host of the previously advertised
   * address (`known`).
   */
  advertisedAddress(known: string | undefined): string {
    if (this.#advertised !== undefined) return this.#advertised
    if (!isWildcard(this.#listens) || known === undefined || isWildcard(known)) return this.#listens
    return known.slice(0, known.lastIndexOf(':')) + this.#listens.slice(this.#listens.lastIndexOf(':'))
  }

  /** The option that must be set before others can dial this port, or null if none is missing. */
  get missingAdvertise(): MissingAdvertise | null {
    const { option, flag, who } = this.#audience
    if (this.#advertised !== undefined || !isWildcard(this.#listens)) return null
    return { address: this.#listens, who, hint: `${flag} HOST:PORT (${option}) for ${who}` }
  }
}

/** The addresses of a node's two ports. */
export class NodeAddresses {
  readonly clients: PortAddress
  readonly peers: PortAddress
  readonly #isStandalone: boolean

  constructor({ listen, advertise, peerListen, peerAdvertise, isStandalone }: ResolvedNodeOptions) {
    this.#isStandalone = isStandalone
    this.clients = new PortAddress('clients', listen, advertise)
    this.peers = new PortAddress('peers', peerListen, peerAdvertise)
  }

  /**
   * Checks that this node does not advertise a wildcard address, which clients and peers would interpret as their own machine. Two cases
   * only log a warning:
   * - an existing node that has already run this way
   * - a standalone node, which local programs can still reach
   * @throws QuorateError `ARGUMENT_INVALID` for any other node with such an address.
   */
  check(isBlank: boolean, warn: (event: NodeEvent) => void): void {
    const missing = [this.clients.missingAdvertise, this.peers.missingAdvertise].filter(
      (missingAdvertise) => missingAdvertise !== null,
    )
    if (missing.length === 0) return
    const hint = `set the address to advertise: ${missing.map((missingAdvertise) => missingAdvertise.hint).join(', ')}`
    const addresses = missing.map(({ address }) => address)
    if (!isBlank || this.#isStandalone) return warn({ code: 'address_unknown', addresses, hint })
    const others = missing.map(({ who }) => who).join(' and ')
    const message = `${addresses.join(' and ')}: ${others} cannot connect to a wildcard address`
    throw new QuorateError('ARGUMENT_INVALID', 'not-done', message, { hint })
  }
}

function isDialable(address: string): boolean {
  try {
    return !isWildcard(normalizeAddress(address)) && !address.endsWith(':0')
  } catch {
    return false
  }
}
