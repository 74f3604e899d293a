// What happened, as one list of all nodes.
import type { EventsReport, LoggedEvent } from './reports.ts'

/** The page remembers this many, and shows fewer: a list of thousands tells nobody anything. */
export const EVENTS_MAX = 1000
export const EVENTS_SHOWN = 20
/** Some events tell every address that was tried. */
const LINE_LENGTH_MAX = 160

/** Merges new events, newest first. Duplicates are dropped, because each query overlaps the previous one. */
export function mergeEvents(
  known: readonly LoggedEvent[],
  reports: readonly EventsReport[],
): readonly LoggedEvent[] {
  const all = new Map([...reports.flatMap(({ events }) => events), ...known].map((one) => [keyOf(one), one]))
  return [...all.values()]
    .toSorted((one, other) => (one.time < other.time ? 1 : one.time > other.time ? -1 : 0))
    .slice(0, EVENTS_MAX)
}

/** Clocks of nodes differ a little, and an event takes a moment to get here. */
const OVERLAP_MS = 5000

/** Returns the time from which on the nodes are asked next; empty for all that they remember. */
export const nextQuerySince = ([newest]: readonly LoggedEvent[]): string =>
  newest === undefined ? '' : new Date(Date.parse(newest.time) - OVERLAP_MS).toISOString()

export const keyOf = (event: LoggedEvent): string => JSON.stringify(event)

/** Returns the events of a kind in whose text each of the words occurs. */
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
  replica_created: ({ group }) => `has a copy of ${shard(group)} now`,
  replica_removed: ({ group }) => `no longer has a copy of ${shard(group)}`,
}

/** Describes a common event in a sentence, and a rare one by its code and fields. */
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
