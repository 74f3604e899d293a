// The verdict, and the findings of `quorate doctor` behind it.
import { adviceOf, severityOf, verdictOf } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview, FindingOverview } from '../overview.ts'
import { linkTo } from '../route.ts'
import { badge, icon, literal } from './parts.ts'

export function verdict(picture: ClusterOverview): Markup {
  const severity = severityOf(picture)
  return html`<div role="status" class=${`verdict ${severity}`}>
    ${icon(severity === 'good' ? 'good' : 'bad')}<a id="well" href=${linkTo('overview')}
      >${verdictOf(picture)}</a
    >
  </div>`
}

/** A title is no key, because it has figures that change. The item would then close, and lose the focus. */
export function findingItems(findings: readonly FindingOverview[]): Markup[] {
  const counts = new Map<string, number>()
  return findings.map((finding) => {
    const subject = [finding.level, finding.check, finding.node].join()
    const earlier = counts.get(subject) ?? 0
    counts.set(subject, earlier + 1)
    return findingItem(finding, `${subject},${earlier}`)
  })
}

function findingItem({ level, what, means, do: remedy }: FindingOverview, key: string): Markup {
  const { before, command, after } = adviceOf(remedy)
  return html`<li key=${key} class="finding">
    <details open=${level === 'wrong'}>
      <summary>
        ${level === 'wrong' ? badge('Problem', 'bad') : badge('Advice', 'info')}<b>${literal(what)}</b>
      </summary>
      <p class="note">${literal(means)}</p>
      <p><b>${'Fix: '}</b>${literal(before)}${command !== '' && commandLine(command)}${literal(after)}</p>
    </details>
  </li>`
}

function commandLine(text: string): Markup {
  const copy = (): void => void navigator.clipboard.writeText(text)
  // Browsers offer the clipboard only to pages on loopback or with TLS.
  return html`<code>${literal(text)}</code>
    ${isSecureContext && html`<button type="button" class="small" aria-label=${`Copy ${text}`} onClick=${copy}>Copy</button>`}`
}
