// Keeps the last events of a node in memory, so that somebody who has no access to its log can ask what has happened.
import type { NodeEvent } from '@quorate/node'
import type { LoggedEvent } from '@quorate/page'
import { escapeJson } from '../escape-controls.ts'
import { levelOf } from './event-codes.ts'
import { serializableFields } from './log.ts'
import { type LogLevel, logLevels } from './log-options.ts'

const eventsMax = 1000
/** When a node dies, a large cluster tells of hundreds of new leaders at level debug. They must not push all else out. */
const debugEventsMax = 500
/** Clients and peers decide how long some facts are. */
const fieldLengthMax = 1000

/** What was asked: events after a moment, in ms since 1970, or after an earlier answer. */
interface EventsQuery {
  readonly after: number | string
  readonly level: LogLevel
  /** False for somebody who must not see what others did. */
  readonly withCallers: boolean
}

interface BufferedEvent {
  readonly number: number
  readonly time: number
  readonly level: LogLevel
  readonly identifiesCaller: boolean
  /** The line that the log has of it. */
  readonly json: string
}

export class RecentEvents {
  readonly #node: string
  readonly #now: () => number
  readonly #buffer: BufferedEvent[] = []
  readonly #startedAt: number
  /** No event after this moment is missing. */
  #completeSince: number
  #number = 0
  #debug = 0

  /** `now`: ms since 1970. */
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
      /** No event after this time is missing: the start of the process, or later if events were dropped. */
      since: isoTime(this.#completeSince),
      /** Pass it as the parameter `since` to get only newer events, and none twice. */
      next: this.#cursor,
      /** The oldest first. */
      events: [] as LoggedEvent[],
    })
    // The events are JSON already, and go between the last brackets.
    return `${empty.slice(0, -2)}${events.map(({ json }) => json).join(',')}]}`
  }

  /** Names this process and its newest event. Clocks may be set back, and many events share a millisecond. */
  get #cursor(): string {
    return `${this.#startedAt}-${this.#number}`
  }

  /** A mark of an earlier process says nothing of this one, all of whose events are new. */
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

/** Returns null for what JSON cannot hold. An event must never make the node fail that tells it. */
function jsonOf(value: unknown): string | null {
  try {
    return JSON.stringify(value) ?? ''
  } catch {
    return null
  }
}
