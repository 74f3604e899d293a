// Merges the events of all nodes into one list.
import type { EventsReport, LoggedEvent } from '@quorate/inspection/browser'
import { describeEvent } from './describe-event.ts'

/** Returns the events of all reports, newest first. */
export const mergeEvents = (reports: readonly EventsReport[]): readonly LoggedEvent[] =>
  reports
    .flatMap(({ events }) => events.toReversed())
    .toSorted((one, other) => (one.time < other.time ? 1 : one.time > other.time ? -1 : 0))

/** An event that stands for `count` equal ones, of which it is the newest. */
export interface FoldedEvent {
  readonly event: LoggedEvent
  readonly text: string
  count: number
}

/** Folds the events that a node repeats with no other event of its own between them, such as those about a client that retries. */
export function foldRepeats(events: readonly LoggedEvent[]): readonly FoldedEvent[] {
  const folded: FoldedEvent[] = []
  const lastByNode = new Map<string, FoldedEvent>()
  for (const event of events) {
    const text = describeEvent(event)
    const last = lastByNode.get(event.node)
    if (last?.text === text) last.count += 1
    else {
      const line = { event, text, count: 1 }
      folded.push(line)
      lastByNode.set(event.node, line)
    }
  }
  return folded
}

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
