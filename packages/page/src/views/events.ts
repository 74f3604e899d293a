// The events view: the events of all nodes in one list, newest first.
import { useState } from 'preact/hooks'
import { filterEvents, EVENTS_SHOWN, keyOf, describeEvent } from '../events.ts'
import { html, type Markup } from '../html.ts'
import type { LoggedEvent } from '../reports.ts'

export function Events({ events }: { readonly events: readonly LoggedEvent[] }): Markup {
  const [text, setText] = useState('')
  const [isTrouble, setIsTrouble] = useState(false)
  const chosen = filterEvents(events, text, isTrouble)
  const more = chosen.length - EVENTS_SHOWN
  return html`<section aria-labelledby="events">
    <h2 id="events">What happened</h2>
    <p class="search">
      <label>
        filter ${' '}
        <input
          type="search"
          value=${text}
          onInput=${({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => setText(currentTarget.value)}
        />
      </label>
      <label>
        <input type="checkbox" checked=${isTrouble} onClick=${() => setIsTrouble(!isTrouble)} /> only warnings
        and errors
      </label>
    </p>
    <ol class="events">
      ${chosen.slice(0, EVENTS_SHOWN).map(
        (event) =>
          html`<li key=${keyOf(event)} class=${event.level}>
            <time datetime=${event.time}>${new Date(event.time).toLocaleTimeString()}</time>
            ${' '}<b>${event.node}</b> ${describeEvent(event)}
          </li>`,
      )}
    </ol>
    ${chosen.length === 0 && html`<p>No matching events.</p>`}
    ${more > 0 && html`<p>and ${more} earlier events: use the filter to find them</p>`}
  </section>`
}
