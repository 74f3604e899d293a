// Keeps a node's recent events in memory, so that users without access to its log can query them.
//
// It keeps 1,000 events, of which at most 500 are `debug` events. Fields are cut at 1,000 characters.
import { escapeJson, type LoggedEvent } from '@quorate/inspection'
import type { NodeEvent } from '@quorate/node'
import { levelOf } from './event-codes.ts'
import { serializableFields } from './log.ts'
import { type LogLevel, logLevels } from './log-options.ts'

const eventsMax = 1000
/**
 * Debug events have their own limit. When a node of a large cluster dies, hundreds of leader changes are logged at that level, and they
 * must not evict all other events.
 */
const debugEventsMax = 500
/** Fields are truncated to this length, because clients and peers control the size of some of them. */
const fieldLengthMax = 1000

/** Selects the events after a Unix time in ms, or after the cursor from an earlier response. */
interface EventsQuery {
  readonly after: number | string
  readonly level: LogLevel
  /** Whether to include events that identify a caller. It is false if the requester may not see other users' actions. */
  readonly withCallers: boolean
}

interface BufferedEvent {
  readonly number: number
  readonly time: number
  readonly level: LogLevel
  readonly identifiesCaller: boolean
  /** The event as a JSON log line. */
  readonly json: string
}

export class RecentEvents {
  readonly #node: string
  readonly #now: () => number
  readonly #buffer: BufferedEvent[] = []
  readonly #startedAt: number
  /** The buffer contains every event after this time. */
  #completeSince: number
  #number = 0
  #debug = 0

  /** `now` returns the Unix time in ms. */
  constructor(node: string, now: () => number) {
    this.#node = node
    this.#now = now
    this.#startedAt = now()
    this.#completeSince = this.#startedAt
  }

  readonly record = ({ code, ...fields }: NodeEvent): void => {
    const time = this.#now()
    const level = levelOf(code)
    const line = {
      level,
      time: isoTime(time),
      node: this.#node,
      code,
      ...truncateFields(serializableFields(fields)),
    }
    this.#number += 1
    if (level === 'debug') this.#debug += 1
    const json = escapeJson(JSON.stringify(line))
    this.#buffer.push({ number: this.#number, time, level, identifiesCaller: 'by' in fields, json })
    if (this.#debug > debugEventsMax) this.#drop(this.#buffer.findIndex((one) => one.level === 'debug'))
    if (this.#buffer.length > eventsMax) this.#drop(0)
  }

  /** @json GET /events */
  answer({ after, level, withCallers }: EventsQuery): string {
    const minLevel = logLevels.indexOf(level)
    const isNew =
      typeof after === 'number' ? ({ time }: BufferedEvent) => time >= after : this.#isAfter(after)
    const events = this.#buffer.filter(
      (one) =>
        isNew(one) && logLevels.indexOf(one.level) >= minLevel && (withCallers || !one.identifiesCaller),
    )
    const empty = JSON.stringify({
      node: this.#node,
      /** No event after this time is missing. It is the start of the process, unless old events were dropped. */
      since: isoTime(this.#completeSince),
      /** Pass this as the `since` parameter to get only newer events, without duplicates. */
      next: this.#cursor,
      /** Oldest first. */
      events: [] as LoggedEvent[],
    })
    // The events are already serialized, so splice them into the empty `events` array.
    return `${empty.slice(0, -2)}${events.map(({ json }) => json).join(',')}]}`
  }

  /**
   * Identifies this process and its newest event. A timestamp would not work, because clocks can go backwards and many events can occur in
   * one millisecond.
   */
  get #cursor(): string {
    return `${this.#startedAt}-${this.#number}`
  }

  /** If the cursor is from before a restart, all events of the current process are new. */
  #isAfter(cursor: string): (one: BufferedEvent) => boolean {
    const [startedAt, number] = cursor.split('-').map(Number)
    return startedAt === this.#startedAt ? (one) => one.number > (number ?? 0) : () => true
  }

  #drop(index: number): void {
    for (const { time, level } of this.#buffer.splice(index, 1)) {
      this.#completeSince = Math.max(this.#completeSince, time)
      if (level === 'debug') this.#debug -= 1
    }
  }
}

const isoTime = (time: number): string => new Date(time).toISOString()

function truncateFields(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      const text = typeof value === 'string' ? value : jsonOf(value)
      if (text === null) return [name, String(value)]
      return [name, text.length > fieldLengthMax ? `${text.slice(0, fieldLengthMax)}…` : value]
    }),
  )
}

/** Returns null if the value cannot be serialized, because logging an event must never crash the node. */
function jsonOf(value: unknown): string | null {
  try {
    return JSON.stringify(value) ?? ''
  } catch {
    return null
  }
}
