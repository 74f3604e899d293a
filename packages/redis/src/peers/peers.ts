// The requests that the ports of different nodes send each other (docs/internals/redis-port.md, "One server").
import { EMPTY_BUFFER } from '@quorate/redis-commands'
import { bufferOf, type PortLink } from '@quorate/protocol'

/** The first byte of a request. A node gives an empty response to a number that it does not know, so releases may add numbers. */
const requestTypes = {
  loadScript: 1,
  findScript: 2,
  flushScripts: 3,
  clients: 4,
  findCursor: 5,
  invalidate: 6,
  listScripts: 7,
  findMapReader: 8,
  countSubscriptions: 9,
} as const
type RequestType = keyof typeof requestTypes

/** Returns null if this node has nothing to report. */
type Handler = (body: Buffer) => Promise<Uint8Array | null> | Uint8Array | null

/** A client's id is its node's number followed by ten digits that count the node's connections. It stays below 2^53. */
export const IDS_PER_NODE = 10_000_000_000

export class Peers {
  readonly #link: PortLink | undefined
  readonly #handlers = new Map<number | undefined, Handler>()

  /** Without a link, the node has no peers. */
  constructor(link?: PortLink) {
    this.#link = link
    link?.listen(
      async (request) =>
        (await this.#handlers.get(request[0])?.(bufferOf(request).subarray(1))) ?? EMPTY_BUFFER,
    )
  }

  get nodeNumber(): number {
    return this.#link?.nodeNumber() ?? 0
  }

  hasIssued(clientId: number): boolean {
    return Math.floor(clientId / IDS_PER_NODE) === this.nodeNumber
  }

  serve(type: RequestType, handler: Handler): void {
    this.#handlers.set(requestTypes[type], handler)
  }

  /** Resolves with the responses of the nodes that are in reach and have something to report. */
  askAll(type: RequestType, body: Uint8Array = EMPTY_BUFFER): Promise<Buffer[]> {
    return this.#ask(type, body, 'all')
  }

  /** Resolves with the first response, or with null if no node in reach has one. */
  async askAny(type: RequestType, body: Uint8Array): Promise<Buffer | null> {
    const [response = null] = await this.#ask(type, body, 'first')
    return response
  }

  async #ask(type: RequestType, body: Uint8Array, wanted: 'all' | 'first'): Promise<Buffer[]> {
    const responses = await this.#link?.ask(Buffer.concat([Uint8Array.of(requestTypes[type]), body]), wanted)
    return responses?.map(bufferOf) ?? []
  }
}
