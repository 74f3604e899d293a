// The events view: the events of all nodes in one list, newest first.
import { useState } from 'preact/hooks'
import { describeEvent } from '../describe-event.ts'
import { filterEvents } from '../events.ts'
import { pluralize, timeOfDay } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type { LoggedEvent } from '../reports.ts'
import { linkTo } from '../route.ts'
import {
  badge,
  type Column,
  emptyState,
  filterField,
  literal,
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

const columns: readonly Column<LoggedEvent>[] = [
  { title: 'Time', cell: eventTime },
  {
    title: 'Level',
    cell: ({ level }) => badge(level, level === 'error' ? 'bad' : level === 'warn' ? 'warn' : ''),
  },
  { title: 'Node', cell: ({ node }) => html`<b>${literal(node)}</b>` },
  { title: 'Event', kind: 'wide', cell: (event) => literal(describeEvent(event)) },
  { title: 'Code', cell: ({ code }) => html`<code class="note">${code}</code>` },
]

export function Events({ events, query, picture: { servedBy } }: ViewProps): Markup {
  const [count, setCount] = useState(PAGE_SIZE)
  const { filter = '', level = '' } = query
  const problemsOnly = level === 'warn'
  const chosen = filterEvents(events, filter, problemsOnly)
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
    title=${`${pluralize(chosen.length, 'event')} on ${servedBy ?? 'all nodes'}`}
    aside=${controls}
  >
    ${chosen.length === 0 ? emptyState('No matching events', 'Each node keeps its last 1,000 events.') : table('Events', columns, chosen.slice(0, count))}
    ${chosen.length > count && html`<footer><button type="button" onClick=${() => setCount(count + PAGE_SIZE)}>Show earlier events</button></footer>`}
  <//>`
}
