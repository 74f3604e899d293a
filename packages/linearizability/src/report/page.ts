// Renders a result as one self-contained HTML page, without scripts or network access. Callers pass blocks of plain text, and all escaping
// happens in this file and in the drawings, so text is never interpreted as markup.
import type { Fault } from '../history/fault.ts'
import { escapeHtml } from './escape.ts'
import { linearScale } from './lane-scale.ts'
import { type Bar, drawBars, drawLanes, type DrawnOperation } from './lanes.ts'
import { drawLatencies, type PlottedOperation } from './latency-plot.ts'
import { style } from './style.ts'

/** Plain text, or a highlighted word such as a verdict or `suspect`. `href` makes the word a link. */
export type Cell = string | { readonly text: string; readonly mark: string; readonly href?: string }

export type Block =
  | { readonly kind: 'heading'; readonly text: string; readonly verdict?: string }
  | { readonly kind: 'summary' | 'paragraph' | 'code'; readonly text: string }
  | { readonly kind: 'facts'; readonly facts: Readonly<Record<string, string>> }
  /** A table without rows is not rendered. */
  | {
      readonly kind: 'table'
      readonly caption: string
      readonly heads: readonly string[]
      readonly rows: readonly (readonly Cell[])[]
    }
  | {
      readonly kind: 'timeline'
      readonly caption: string
      readonly bars: readonly Bar[]
      readonly faults: readonly Fault[]
      readonly until: number
    }
  | {
      readonly kind: 'latencies'
      readonly operations: readonly PlottedOperation[]
      readonly faults: readonly Fault[]
      readonly until: number
    }
  /** Renders `evidence` as a table and as an evenly spaced timeline, followed by `nearby` drawn to scale. */
  | {
      readonly kind: 'operations'
      readonly evidence: readonly DrawnOperation[]
      readonly nearby: readonly DrawnOperation[]
      readonly faults: readonly Fault[]
    }

const NS_PER_SECOND = 1_000_000_000
const LEGEND =
  '<p class="legend"><span class="suspect">cannot be linearized</span> <span class="evidence">counterexample</span> ' +
  '<span class="open">outcome unknown</span> <span class="fault">fault</span></p>'

export function renderPage(verdict: string, title: string, blocks: readonly Block[]): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(`${verdict}: ${title}`)}</title>
<style>${style}</style>
</head>
<body><main>
<h1>${renderTitle(title, verdict)}</h1>
${blocks.map(renderBlock).join('\n')}
</main></body>
</html>
`
}

function renderBlock(block: Block): string {
  switch (block.kind) {
    case 'heading':
      return `<h2>${renderTitle(block.text, block.verdict)}</h2>`
    case 'summary':
      return `<p class="summary">${escapeHtml(block.text)}</p>`
    case 'paragraph':
      return `<p>${escapeHtml(block.text)}</p>`
    case 'code':
      return `<pre>${renderLines(block.text)}</pre>`
    case 'facts': {
      const facts = Object.entries(block.facts).map(
        ([name, value]) => `<div><dt>${escapeHtml(name)}</dt><dd>${escapeHtml(value)}</dd></div>`,
      )
      return `<dl>${facts.join('\n')}</dl>`
    }
    case 'table':
      return renderTable(block.caption, block.heads, block.rows)
    case 'timeline':
      return renderRegion(block.caption, drawBars(block.bars, block.faults, linearScale(0, block.until)))
    case 'latencies':
      return renderRegion(
        'Latency of each operation',
        drawLatencies(block.operations, block.faults, block.until),
      )
    case 'operations':
      return renderOperations(block.evidence, block.nearby, block.faults)
  }
}

function renderOperations(
  evidence: readonly DrawnOperation[],
  nearby: readonly DrawnOperation[],
  faults: readonly Fault[],
): string {
  const rows = evidence.map(({ line, process, operation, note, call, return: end, suspect }) => [
    String(line),
    process,
    note === null ? operation : `${operation} (${note})`,
    formatSeconds(call),
    end === null ? 'unknown' : formatSeconds(end),
    suspect ? { text: 'cannot be linearized', mark: 'suspect' } : '',
  ])
  return [
    renderTable('Counterexample', ['line', 'process', 'operation', 'called, s', 'answered, s', ''], rows),
    evidence.length < 2
      ? ''
      : renderRegion('In order (not to scale)', drawLanes(evidence, faults, { isEven: true })),
    nearby.length === 0
      ? ''
      : renderRegion('To scale, with other operations on the key', drawLanes(nearby, faults)) + LEGEND,
  ].join('\n')
}

/** Formats nanoseconds as seconds, dropping trailing zeros after the third decimal. */
const formatSeconds = (ns: number): string => (ns / NS_PER_SECOND).toFixed(9).replace(/0{1,6}$/, '')

function renderTable(caption: string, heads: readonly string[], rows: readonly (readonly Cell[])[]): string {
  if (rows.length === 0) return ''
  const head = heads.map((name) => `<th scope="col">${escapeHtml(name)}</th>`).join('')
  const body = rows.map((cells) => `<tr>${cells.map((cell) => `<td>${renderCell(cell)}</td>`).join('')}</tr>`)
  return renderRegion(
    caption,
    `<table><thead><tr>${head}</tr></thead>\n<tbody>${body.join('\n')}</tbody></table>`,
  )
}

/** Wraps HTML in a captioned region that scrolls if the screen is too small. */
function renderRegion(caption: string, html: string): string {
  const name = escapeHtml(caption)
  return `<h3>${name}</h3><div class="scroll" role="region" aria-label="${name}" tabindex="0">${html}</div>`
}

function renderTitle(text: string, verdict: string | undefined): string {
  return `${verdict === undefined ? '' : renderCell({ text: verdict, mark: verdict })} ${escapeHtml(text)}`
}

function renderCell(cell: Cell): string {
  if (typeof cell === 'string') return renderLines(cell)
  const word = `<span class="mark ${escapeHtml(cell.mark)}">${escapeHtml(cell.text)}</span>`
  return cell.href === undefined ? word : `<a href="${escapeHtml(cell.href)}">${word}</a>`
}

const renderLines = (text: string): string => text.split('\n').map(escapeHtml).join('<br>')
