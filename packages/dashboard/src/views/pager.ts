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
  const remember = (): unknown => next !== null && next !== cursor && previous.set(next, cursor)
  // A link stays at the end of the list, without its address, because removing it would lose the focus.
  const link = (rel: string, text: string, to: string | null): Markup =>
    html`<a
      class="button small"
      role="link"
      tabindex="0"
      rel=${rel}
      href=${to === null ? undefined : linkOf(to)}
      aria-disabled=${to === null}
      onClick=${rel === 'next' ? remember : undefined}
      >${text}</a
    >`
  return html`<footer>
    <span class="note" role="status">${status}</span>
    ${
      (cursor !== '' || next !== null || previous.size > 0) && [
        link(
          'prev',
          cursor !== '' && back === undefined ? 'First' : 'Previous',
          cursor === '' ? null : (back ?? ''),
        ),
        link('next', 'Next', next),
      ]
    }
  </footer>`
}
