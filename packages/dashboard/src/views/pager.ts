// The links between the pages of a list that is read with a cursor.
import { useRef } from 'preact/hooks'
import { html, type Markup } from '../html.ts'

export interface PagerProps {
  /** Empty on the first page. */
  readonly cursor: string
  readonly next: string | null
  readonly status: string
  readonly linkOf: (cursor: string) => string
}

export function Pager({ cursor, next, status, linkOf }: PagerProps): Markup {
  // Cursors only lead forward, so the way back is known only for pages that the user has passed.
  const previous = useRef(new Map<string, string>()).current
  const back = previous.get(cursor)
  return html`<footer>
    <span class="note" role="status">${status}</span>
    ${cursor !== '' && html`<a class="button small" rel="prev" href=${linkOf(back ?? '')}>${back === undefined ? 'First' : 'Previous'}</a>`}
    ${next !== null && html`<a class="button small" rel="next" href=${linkOf(next)} onClick=${() => next !== cursor && previous.set(next, cursor)}>Next</a>`}
  </footer>`
}
