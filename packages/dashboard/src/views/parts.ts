// The small components that all views share.
import type { ComponentChildren } from 'preact'
import type { EventsReport } from '@quorate/inspection/browser'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview } from '../overview.ts'
import type { Query } from '../route.ts'
import { escapeInvisible } from '../text.ts'

export interface ViewProps {
  readonly picture: ClusterOverview
  /** The browser's wall clock in ms. The page is drawn again after each poll, even a failed one. */
  readonly now: number
  /** Null until they have been fetched, and while they cannot be. */
  readonly eventReports: readonly EventsReport[] | null
  readonly query: Query
  readonly onAction: (path: string) => void
}

export interface FieldEvent {
  readonly currentTarget: HTMLInputElement
}

/** Shows untrusted text. Invisible characters appear as escapes, and right-to-left text cannot reorder its neighbours. */
export function literal(text: string, isValue = false): Markup {
  const parts = escapeInvisible(text, isValue).map((part) =>
    part.kind === 'escape' ? html`<mark>${part.text}</mark>` : part.text,
  )
  return html`<bdi dir="ltr">${parts}</bdi>`
}

interface PanelProps {
  readonly title: ComponentChildren
  /** Controls or a legend, beside the title. */
  readonly aside?: ComponentChildren
  readonly kind?: string
  readonly children: ComponentChildren
}

export const Panel = ({ title, aside, kind = '', children }: PanelProps): Markup =>
  html`<section class=${`panel ${kind}`}>
    <header>
      <h2>${title}</h2>
      ${aside}
    </header>
    ${children}
  </section>`

export interface Column<Row> {
  readonly title: string
  /** `number` aligns to the right, and `wide` takes the spare width. */
  readonly kind?: 'number' | 'wide'
  readonly cell: (row: Row) => ComponentChildren
}

export function table<Row>(label: string, columns: readonly Column<Row>[], rows: readonly Row[]): Markup {
  const heads = columns.map(({ title, kind }) => html`<th scope="col" class=${kind}>${title}</th>`)
  const cellsOf = (row: Row): Markup[] =>
    columns.map(({ kind, cell }) => html`<td class=${kind}>${cell(row)}</td>`)
  return html`<div class="scroll" tabindex="0" role="region" aria-label=${label}>
    <table>
      <thead>
        <tr>
          ${heads}
        </tr>
      </thead>
      <tbody>
        ${rows.map(
          (row) =>
            html`<tr>
              ${cellsOf(row)}
            </tr>`,
        )}
      </tbody>
    </table>
  </div>`
}

/** A bar that illustrates a number beside it, so screen readers skip it. */
export const bar = (fraction: number): Markup =>
  html`<span class="bar" aria-hidden="true"
    ><i style=${{ width: `${Math.min(1, fraction) * 100}%` }}></i
  ></span>`

export const badge = (text: string, tone = ''): Markup => html`<span class=${`badge ${tone}`}>${text}</span>`

export const emptyState = (title: string, hint: string): Markup =>
  html`<p class="empty"><b>${title}</b>${hint}</p>`

export const errorBanner = (message: string | null): Markup | null =>
  message === null ? null : html`<p class="banner" role="alert">${literal(message.trim())}</p>`

/** Says what the figures beside it leave out. */
export const missingNote = (text: string | null): Markup | null =>
  text === null ? null : html`<p class="missing">${literal(text)}</p>`

/**
 * Returns a click handler that ignores the second click of a double click. That click would repeat the action, or hit the button that has
 * replaced this one.
 */
export const onSingleClick =
  (act: () => void) =>
  (event: MouseEvent): void => {
    if (event.detail > 1) event.preventDefault()
    else act()
  }

/** A search field whose text is part of the address. Typing adds no entries to the browser's history. */
export const filterField = (label: string, text: string, linkOf: (text: string) => string): Markup =>
  html`<input
    type="search"
    aria-label=${label}
    placeholder=${label}
    value=${text}
    onInput=${({ currentTarget }: FieldEvent) => location.replace(linkOf(currentTarget.value))}
  />`

const iconPaths = {
  overview: 'M3 3h6v8H3zM12 3h5v4h-5zM12 10h5v7h-5zM3 14h6v3H3z',
  cluster: 'M3 3h14v5.5H3zM3 11.5h14V17H3zM6 5.75h1M6 14.25h1',
  keys: 'M10 13.5a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0M9 11l7.5-7.5M14.5 5.5 17 8M12 8l1.5 1.5',
  hot: 'M10 2c0 4-5.5 6-5.5 10.5a5.5 5 0 0 0 11 0c0-2-1-3.5-2-4.5l-1.5 2c.5-3 0-6-2-8z',
  clients: 'M3 4h14v9H3zM7 17h6M10 13v4',
  events: 'M7 5h10M7 10h10M7 15h10M3 5h.5M3 10h.5M3 15h.5',
  good: 'm5 10.5 3.5 3.5L15 6.5',
  bad: 'M10 4.5V11M10 15v.5',
} as const

export const icon = (name: keyof typeof iconPaths): Markup =>
  html`<svg class="icon" viewBox="0 0 20 20" aria-hidden="true"><path d=${iconPaths[name]} /></svg>`
