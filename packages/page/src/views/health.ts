// The health view: the cluster's health, and warnings about what may fail next.
import { html, type Markup } from '../html.ts'
import type { FindingOverview, ClusterOverview } from '../overview.ts'
import { adviceOf, verdictOf } from '../format.ts'

export function Verdict({ picture }: { readonly picture: ClusterOverview }): Markup {
  const isWrong = picture.findings.some(({ level }) => level === 'wrong')
  return html`<div role="status">
    <h2 id="well" class=${isWrong ? 'wrong' : 'right'}>${verdictOf(picture)}</h2>
  </div>`
}

export const Findings = ({ picture }: { readonly picture: ClusterOverview }): Markup =>
  html`<ul class="findings" aria-labelledby="well">
    ${picture.findings.map((finding) => html`<${Finding} key=${finding.what} finding=${finding} />`)}
  </ul>`

function Finding({ finding }: { readonly finding: FindingOverview }): Markup {
  const { level, what, means } = finding
  const { before, command, after } = adviceOf(finding.do)
  return html`<li class=${level}>
    <p><b class="level">${level}</b> <strong>${what}</strong></p>
    <p>${means}</p>
    <p>${before}${command === '' ? '' : html`<${Command} text=${command} />`}${after}</p>
  </li>`
}

function Command({ text }: { readonly text: string }): Markup {
  const copy = (): void => void navigator.clipboard?.writeText(text)
  return html`<code>${text}</code>
    <button type="button" aria-label=${`copy ${text}`} onClick=${copy}>copy</button>`
}
