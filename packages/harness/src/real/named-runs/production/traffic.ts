// The visitors of the service: reads at a fixed rate, whether or not earlier ones have been answered, and some updates.
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const READS_PER_SECOND = 100
const READS_PER_UPDATE = 20
export const ROWS = 100
const MISSING_ROWS = 10
/** The row whose query hangs. Nobody asks for it earlier, and no other query has these digits. */
export const HUNG_ROW = 777_777
/** Enough addresses for each to stay below the example's rate limit. */
const ADDRESSES = 250
const ANSWER_TIMEOUT_MS = 30_000

/** One HTTP request. Its times are those of `performance.now`. */
export interface Exchange {
  readonly kind: 'read' | 'update'
  /** The port of the process that got the request. */
  readonly port: number
  readonly row: number
  readonly startedAt: number
  readonly endedAt: number
  /** 0 if there was no answer. */
  readonly status: number
  /** The price that was written or read, or null. Each update of a row writes a higher one. */
  readonly price: number | null
}

export const rowExists = (row: number): boolean => row <= ROWS || row === HUNG_ROW

export class Traffic {
  /** Whether a tenth of the reads ask for `HUNG_ROW`. */
  asksForHungRow: boolean = false
  readonly #ports: readonly number[]
  /** The rows with an update in flight. A second one could commit first, and the price would fall. */
  readonly #updating = new Set<number>()
  #isStopped = false

  constructor(ports: readonly number[]) {
    this.#ports = ports
  }

  /** Sends requests until `stop`, and resolves with all of them once they have ended. */
  async run(): Promise<Exchange[]> {
    const exchanges: Promise<Exchange>[] = []
    const startedAt = performance.now()
    for (let count = 1; !this.#isStopped; count++) {
      exchanges.push(this.#send(this.#rowOfRead(count), count, null))
      const row = 1 + below(ROWS)
      if (count % READS_PER_UPDATE === 0 && !this.#updating.has(row)) {
        this.#updating.add(row)
        exchanges.push(this.#send(row, count, count).finally(() => this.#updating.delete(row)))
      }
      // After a stall, the requests that are overdue leave together, as those of real visitors would.
      const waitMs = startedAt + (count * 1_000) / READS_PER_SECOND - performance.now()
      if (waitMs > 0) await sleep(waitMs)
    }
    return Promise.all(exchanges)
  }

  stop(): void {
    this.#isStopped = true
  }

  #rowOfRead(count: number): number {
    if (count % 10 === 0) return ROWS + 1 + below(MISSING_ROWS)
    return count % 10 === 5 && this.asksForHungRow ? HUNG_ROW : 1 + below(ROWS)
  }

  /** Updates the row if `price` is given, and otherwise reads it. Never rejects. */
  async #send(row: number, count: number, price: number | null): Promise<Exchange> {
    const port = this.#ports[below(this.#ports.length)] ?? 0
    const kind = price === null ? 'read' : 'update'
    const exchange = { kind, port, row, startedAt: performance.now() } as const
    try {
      // Each request has its own connection, because the service may close an idle one just as it is reused.
      const outgoing = request(`http://127.0.0.1:${port}/products/${row}`, {
        agent: false,
        method: kind === 'read' ? 'GET' : 'PUT',
        headers: { 'content-type': 'application/json', 'x-forwarded-for': `192.0.2.${count % ADDRESSES}` },
        signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS),
      })
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on('response', resolve).on('error', reject)
        outgoing.end(kind === 'read' ? undefined : JSON.stringify({ price }))
      })
      const status = response.statusCode ?? 0
      const body = await text(response)
      const read = status === 200 ? Number((JSON.parse(body) as { price: string }).price) : null
      return { ...exchange, endedAt: performance.now(), status, price: price ?? read }
    } catch {
      return { ...exchange, endedAt: performance.now(), status: 0, price }
    }
  }
}

const below = (bound: number): number => Math.floor(Math.random() * bound)
