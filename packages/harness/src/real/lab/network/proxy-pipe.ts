// One direction of a proxied connection.
import type { Socket } from 'node:net'
import type { Link } from '../../../shared/lab/network.ts'
import type { SlowLinks } from './slow-links.ts'

/** A chunk of data in a pipe. A null `chunk` marks the end of the connection. */
export interface PipeChunk {
  readonly pipe: Pipe
  readonly chunk: Buffer | null
}

export interface PipeOptions {
  readonly link: Link
  readonly source: Socket
  readonly target: Socket
  readonly links: SlowLinks<PipeChunk>
  /** Called for each chunk. If it returns true, the chunk is buffered until `release`. */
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
    source.on('data', (chunk: Buffer) => this.#send(chunk))
    source.on('close', () => this.#send(null))
    // Errors need no handling, because a `close` event always follows.
    source.on('error', () => {})
    target.on('drain', () => this.#resume())
  }

  /** Receives a chunk after it has passed through the delay queues. */
  arrive(chunk: Buffer | null): void {
    const isHeld = this.#options.isHeld(chunk)
    if (isHeld || this.#held.length > 0) this.#held.push(chunk)
    else this.#deliver(chunk)
  }

  release(): void {
    for (const chunk of this.#held.splice(0)) this.#deliver(chunk)
  }

  /** Resets the connection in both directions, like a TCP RST. */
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
