// Merges the events of all nodes into one list.
import type { EventsReport, LoggedEvent } from './reports.ts'

/** The number of events that the page keeps. */
export const EVENTS_MAX = 1000
/** Long lines are truncated, because some events list every address that was tried. */
const LINE_LENGTH_MAX = 160

/** Merges new events into the list, newest first. Duplicates are removed, because consecutive queries overlap in time. */
export function mergeEvents(
  known: readonly LoggedEvent[],
  reports: readonly EventsReport[],
): readonly LoggedEvent[] {
  const all = new Map([...reports.flatMap(({ events }) => events), ...known].map((one) => [keyOf(one), one]))
  return [...all.values()]
    .toSorted((one, other) => (one.time < other.time ? 1 : one.time > other.time ? -1 : 0))
    .slice(0, EVENTS_MAX)
}

/** Consecutive queries overlap by this much, because node clocks differ slightly and events take a moment to arrive. */
const OVERLAP_MS = 5000

/** Returns the start time for the next query, or an empty string to fetch all retained events. */
export const nextQuerySince = ([newest]: readonly LoggedEvent[]): string =>
  newest === undefined ? '' : new Date(Date.parse(newest.time) - OVERLAP_MS).toISOString()

const keyOf = (event: LoggedEvent): string => JSON.stringify(event)

/** Returns the events that contain every word of `text`. `problemsOnly` restricts them to warnings and errors. */
export function filterEvents(
  events: readonly LoggedEvent[],
  text: string,
  problemsOnly: boolean,
): readonly LoggedEvent[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean)
  return events
    .filter(({ level }) => !problemsOnly || level === 'warn' || level === 'error')
    .filter((event) => {
      const line = `${event.node} ${describeEvent(event)} ${event.code}`.toLowerCase()
      return words.every((word) => line.includes(word))
    })
}

const sentences: Readonly<Record<string, (fields: LoggedEvent) => string>> = {
  listening: () => 'has started',
  http_listening: () => 'has opened its HTTP port',
  redis_listening: ({ address }) => `serves Redis clients at ${String(address)}`,
  redis_command_missing: ({ command }) =>
    `does not support the Redis command ${String(command).toUpperCase()}`,
  redis_limit_exceeded: ({ command, limit }) =>
    `has refused the Redis command ${String(command).toUpperCase()} at the limit ${String(limit)}`,
  cluster_formed: () => 'has formed the cluster',
  cluster_joined: () => 'has joined the cluster',
  peer_lost: ({ name }) => `has lost a connection to ${String(name)}`,
  peer_silent: ({ name }) => `gets no response from ${String(name)}`,
  peers_not_found: ({ nodes }) => `cannot reach ${String(nodes)}`,
  killed_from_page: () => 'was killed from this page',
  stopping: () => 'is stopping',
  leads: ({ group }) => `leads ${shard(group)} now`,
  leads_no_more: ({ group }) => `no longer leads ${shard(group)}`,
  stepped_down: ({ group }) => `stepped down as leader of ${shard(group)}`,
  slots_moved: ({ from, to }) => `has moved slots from ${shard(from)} to ${shard(to)}`,
  replica_created: ({ group }) => `has a copy of ${shard(group)} now`,
  replica_removed: ({ group }) => `no longer has a copy of ${shard(group)}`,
}

/** Describes a common event in plain English. Other events are shown by code and fields, as in the log. */
export function describeEvent(event: LoggedEvent): string {
  const sentence = Object.hasOwn(sentences, event.code) ? sentences[event.code] : undefined
  if (sentence !== undefined) return sentence(event)
  const { level: _, time: __, node: ___, code, ...fields } = event
  const pairs = Object.entries(fields).map(
    ([name, field]) => `${name}=${typeof field === 'string' ? field : JSON.stringify(field)}`,
  )
  const line = [code.replaceAll('_', ' '), ...pairs].join(' ')
  return line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line
}

const shard = (group: unknown): string => (group === 0 ? 'the meta group' : `shard ${String(group)}`)
