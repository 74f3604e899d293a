// The statistics of a port, for INFO and CONFIG RESETSTAT.
import type { Socket } from 'node:net'
import { isSubscriber } from '../peers/client-directory.ts'
import { CommandStats } from '../state/command-stats.ts'
import type { RespConnection } from './connection.ts'
import {
  emptyStats,
  type KeyspaceStats,
  type MemoryMeasure,
  type PortActivity,
} from '../state/server-info.ts'

/** The interval at which the owner must call `sample`. */
export const SAMPLE_MS = 1_000
/**
 * With more connections than this, INFO adds them up only once for each sample. Many libraries send INFO when they connect, so the work
 * after a restart would otherwise grow with the square of the clients.
 */
const EXACT_CONNECTIONS_MAX = 256

type Traffic = Record<'inputBytes' | 'outputBytes', number>
type Totals = Traffic & Pick<PortActivity, 'blocked' | 'subscribers'>

function addTo(traffic: Traffic, socket: Socket): void {
  traffic.inputBytes += socket.bytesRead
  traffic.outputBytes += socket.bytesWritten
}

export class PortCounters {
  readonly commands: CommandStats = new CommandStats()
  readonly #numbers: () => KeyspaceStats
  readonly #open = new Map<RespConnection, Socket>()
  /** The bytes of the closed connections, less all bytes before the last reset. Open connections are added on demand. */
  readonly #traffic: Traffic = { inputBytes: 0, outputBytes: 0 }
  /** Null until the connections have been added up since the last sample. */
  #totals: Totals | null = null
  #numbersAtReset = emptyStats
  #accepted = 0
  readonly #peakBytes: Record<MemoryMeasure, number> = { cluster: 0, database: 0 }
  #lastSample: { readonly atMs: number; readonly calls: number } | null = null
  #callsPerSecond = 0

  constructor(numbers: () => KeyspaceStats) {
    this.#numbers = numbers
  }

  add(connection: RespConnection, socket: Socket): void {
    this.#accepted += 1
    this.#open.set(connection, socket)
    socket.once('close', () => {
      this.#open.delete(connection)
      addTo(this.#traffic, socket)
    })
  }

  get activity(): PortActivity {
    if (this.#totals === null || this.#open.size <= EXACT_CONNECTIONS_MAX) this.#totals = this.#addUp()
    return {
      ...this.#totals,
      connected: this.#open.size,
      accepted: this.#accepted,
      callsPerSecond: this.#callsPerSecond,
    }
  }

  #addUp(): Totals {
    const totals = { ...this.#traffic, blocked: 0, subscribers: 0 }
    for (const [{ client, subscriber }, socket] of this.#open) {
      addTo(totals, socket)
      if (client.unblock !== null) totals.blocked += 1
      if (isSubscriber({ count: (kind) => subscriber.count(kind) })) totals.subscribers += 1
    }
    return totals
  }

  /** The node's statistics, with the events since the last reset. A node's count falls when it gives up a shard. */
  get numbers(): KeyspaceStats {
    const numbers = this.#numbers()
    const since = (name: 'hits' | 'misses' | 'evictions' | 'expiries'): number =>
      Math.max(0, numbers[name] - this.#numbersAtReset[name])
    return {
      ...numbers,
      hits: since('hits'),
      misses: since('misses'),
      evictions: since('evictions'),
      expiries: since('expiries'),
    }
  }

  peakOf(bytes: number, measure: MemoryMeasure = 'cluster'): number {
    this.#peakBytes[measure] = Math.max(this.#peakBytes[measure], bytes)
    return this.#peakBytes[measure]
  }

  /** Measures the rate of commands since the last call. `atMs` comes from a monotonic clock. */
  sample(atMs: number): void {
    const [last, calls] = [this.#lastSample, this.commands.callsSinceStart]
    if (last !== null) this.#callsPerSecond = Math.round(((calls - last.calls) * 1_000) / (atMs - last.atMs))
    this.#lastSample = { atMs, calls }
    this.#totals = null
  }

  reset(): void {
    const { inputBytes, outputBytes } = this.#addUp()
    this.#traffic.inputBytes -= inputBytes
    this.#traffic.outputBytes -= outputBytes
    this.#totals = null
    this.#numbersAtReset = this.#numbers()
    this.#accepted = 0
    this.commands.reset()
  }
}
