// The address at which this node listens, and the one at which others reach it. They differ behind a proxy, in a container, or if a name
// stands for the machine.
import { QuorateError } from '@quorate/protocol'
import { isWildcard, normalizeAddress } from '@quorate/transport'
import type { ResolvedNodeOptions } from './resolve-options.ts'
import type { NodeEvent } from '../event.ts'

interface Audience {
  readonly who: string
  /** The `createNode` option and the `quorate serve` flag that set the advertised address. */
  readonly option: string
  readonly flag: string
}

const audiences: Readonly<Record<'clients' | 'peers', Audience>> = {
  clients: { who: 'clients', option: 'advertise', flag: '--advertise' },
  peers: { who: 'other nodes', option: 'peerAdvertise', flag: '--peer-advertise' },
}

/** A port that listens on all addresses of the machine, while no option says where others reach it. */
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

  /** The address with the real port, once there is one. */
  get listens(): string {
    return this.#listens
  }

  /** The address to use on this machine itself. */
  get local(): string {
    return this.#listens.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, 'localhost:')
  }

  bound(address: string): void {
    this.#listens = address
  }

  /**
   * Returns the advertised address. If no option sets a host, it reuses the host of `known`, the previously advertised address, with the
   * current port.
   */
  advertisedAddress(known: string | undefined): string {
    if (this.#advertised !== undefined) return this.#advertised
    if (!isWildcard(this.#listens) || known === undefined || isWildcard(known)) return this.#listens
    return known.slice(0, known.lastIndexOf(':')) + this.#listens.slice(this.#listens.lastIndexOf(':'))
  }

  /** The option that is missing before others can dial this port; null if none is. */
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
   * Rejects a wildcard as the advertised address, because other machines cannot dial it. A node that has run this way before only gets a
   * warning, and so does a standalone node, which local programs can still reach.
   * @throws QuorateError `ARGUMENT_INVALID`.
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
