// Replaces the example's `cms.mjs` with a server that counts reads and can delay an answer.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

export class Cms {
  /** By topic. A read of a topic without a headline fails. */
  readonly headlines: Map<string, string> = new Map()
  readonly #reads = new Map<string, number>()
  readonly #delays = new Map<string, Promise<void>>()
  readonly #server = createServer((request, response) => void this.#answer(request, response))

  /** Resolves with the port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  readsOf(topic: string): number {
    return this.#reads.get(topic) ?? 0
  }

  /** The topic's next read takes its headline at once, but answers only when the returned function is called. */
  delayNextRead(topic: string): () => void {
    let release: () => void
    this.#delays.set(topic, new Promise((resolve) => void (release = resolve)))
    return () => release()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const topic = request.url?.slice(1) ?? ''
    if (request.method === 'PUT') {
      this.headlines.set(topic, await text(request))
      return void response.end()
    }
    this.#reads.set(topic, this.readsOf(topic) + 1)
    const [headline, delay] = [this.headlines.get(topic), this.#delays.get(topic)]
    this.#delays.delete(topic)
    await delay
    if (headline === undefined) response.destroy()
    else response.end(headline)
  }
}
