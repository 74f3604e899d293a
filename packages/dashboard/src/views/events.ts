// The events view: the events of all nodes in one list, newest first.
import { useState } from 'preact/hooks'
import { type LoggedEvent, pluralize } from '@quorate/inspection/browser'
import { filterEvents, type FoldedEvent, foldRepeats, mergeEvents } from '../events.ts'
import { timeOfDay } from '../format.ts'
import { html, type Markup } from '../html.ts'
import { describeMissingReports, reportersOf } from '../nodes.ts'
import { linkTo } from '../route.ts'
import {
  badge,
  type Column,
  emptyState,
  filterField,
  literal,
  missingNote,
  Panel,
  table,
  type ViewProps,
} from './parts.ts'

const PAGE_SIZE = 50

export function eventTime({ time }: LoggedEvent): Markup {
  const date = new Date(time)
  const day = date.toDateString() === new Date().toDateString() ? '' : `${date.toLocaleDateString()} `
  return html`<time datetime=${time} title=${time}>${day}${timeOfDay(date.getTime() / 1000)}</time>`
}

/** The count comes first, because a narrow list cuts the end of the text. */
export const eventText = ({ text, count }: FoldedEvent): Markup =>
  html`${count > 1 && html`${badge(`${count} times`)}${' '}`}${literal(text)}`

const columns: readonly Column<FoldedEvent>[] = [
  { title: 'Time', cell: ({ event }) => eventTime(event) },
  {
    title: 'Level',
    cell: ({ event: { level } }) => badge(level, level === 'error' ? 'bad' : level === 'warn' ? 'warn' : ''),
  },
  { title: 'Node', cell: ({ event: { node } }) => html`<b>${literal(node)}</b>` },
  { title: 'Event', kind: 'wide', cell: eventText },
  { title: 'Code', cell: ({ event: { code } }) => html`<code class="note">${code}</code>` },
]

export function EventsView({ eventReports, query, picture }: ViewProps): Markup {
  const [count, setCount] = useState(PAGE_SIZE)
  if (eventReports === null)
    return html`<div class="panel">
      ${emptyState('The events are unknown', 'No node has sent them yet.')}
    </div>`
  const { filter = '', level = '' } = query
  const problemsOnly = level === 'warn'
  const chosen = filterEvents(mergeEvents(eventReports), filter, problemsOnly)
  // A search lists every repeat with its time.
  const lines = filter === '' ? foldRepeats(chosen) : chosen.flatMap((event) => foldRepeats([event]))
  const toggle = (): void => location.assign(linkTo('events', { filter, level: problemsOnly ? '' : 'warn' }))
  const controls = html`<label
      ><input
        type="checkbox"
        role="switch"
        checked=${problemsOnly}
        onClick=${toggle}
      />${'Warnings and errors'}</label
    >
    ${filterField('Filter events', filter, (text) => linkTo('events', { level, filter: text }))}`
  return html`<${Panel}
    title=${`${pluralize(chosen.length, 'event')} on ${reportersOf(picture, eventReports)}`}
    aside=${controls}
  >
    ${missingNote(describeMissingReports(picture, eventReports))}
    ${chosen.length === 0 ? emptyState('No matching events', 'Each node keeps its last 1,000 events.') : table('Events', columns, lines.slice(0, count))}
    ${lines.length > count && html`<footer><button type="button" onClick=${() => setCount(count + PAGE_SIZE)}>Show earlier events</button></footer>`}
  <//>`
}
