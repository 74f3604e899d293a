// One direction of a connection that goes through a proxy.
import type { Socket } from 'node:net'
import type { Link } from './network.ts'
import type { SlowLinks } from './network-slow-links.ts'

/** What goes through a pipe: bytes, or null for the end of the connection. */
export interface PipeChunk {
  readonly pipe: Pipe
  readonly chunk: Buffer | null
}

export interface PipeOptions {
  readonly link: Link
  readonly source: Socket
  readonly target: Socket
  readonly links: SlowLinks<PipeChunk>
  /** Asked for each chunk; true: it has to wait until `release`. */
  readonly isHeld: (chunk: Buffer | null) => boolean
}

export class Pipe {
  readonly link: Link
  readonly #options: PipeOptions
  readonly #held: (Buffer | null)[] = []

  constructor(options: PipeOptions) {
    this.link = options.link
    this.#options = options
    const { source, target } = options
    source.on('data', (chunk) => this.#send(chunk))
    source.on('close', () => this.#send(null))
    // `close` follows.
    source.on('error', () => {})
    target.on('drain', () => this.#resume())
  }

  /** Comes out of the slow links. */
  arrive(chunk: Buffer | null): void {
    const isHeld = this.#options.isHeld(chunk)
    if (isHeld || this.#held.length > 0) this.#held.push(chunk)
    else this.#deliver(chunk)
  }

  release(): void {
    for (const chunk of this.#held.splice(0)) this.#deliver(chunk)
  }

  /** Ends the connection in both directions, as a packet with RST does. */
  reset(): void {
    this.#options.source.resetAndDestroy()
    this.#options.target.resetAndDestroy()
  }

  #send(chunk: Buffer | null): void {
    const { links, link, source } = this.#options
    if (!links.pass(link, { pipe: this, chunk }, chunk?.length ?? 0) || this.#held.length > 0) source.pause()
  }

  #deliver(chunk: Buffer | null): void {
    const { target } = this.#options
    if (chunk === null) target.destroySoon()
    else if (!target.write(chunk)) return void this.#options.source.pause()
    this.#resume()
  }

  #resume(): void {
    if (this.#held.length === 0) this.#options.source.resume()
  }
}
