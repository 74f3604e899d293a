// The table in docs/contributing/reports/mutants.md: which layer and which test or seed found each mutant.
import type { Mutant } from './mutant-file.ts'

/** Scripted tests, tests that import fast-check, and seeds of the simulator: the cheapest layer first. */
export const layers = ['scripted', 'property', 'simulator'] as const
export type Layer = (typeof layers)[number]

export interface Finding {
  readonly layer: Layer
  /** `package/test/file.test.ts: name of the test`, or `seed 7: checker: message`. */
  readonly by: string
}

/** The findings of each mutant, by its name. A mutant without findings survives. */
export type Table = ReadonlyMap<string, readonly Finding[]>

const BETWEEN_MARKS = /(?<=<!-- mutants: .* -->\n)[^]*(?=<!-- end of mutants -->)/
const HEAD = ['| mutant | breaks | layer | found by |', '|---|---|---|---|']

/** Reads the table of the page. Throws if its marks are missing. */
export function readTable(page: string): Table {
  const lines = BETWEEN_MARKS.exec(page)?.[0].split('\n')
  if (lines === undefined) throw new Error('the page of mutants lacks the marks of its table')
  const table = new Map<string, Finding[]>()
  for (const row of lines.filter((line) => line.startsWith('|')).slice(HEAD.length)) {
    const [name = '', , layerCell = '', byCell = ''] = row.slice(2, -2).split(' | ')
    const bys = byCell.replaceAll('\\|', '|').split('<br>')
    const named = layerCell.split('<br>').flatMap((text) => layers.filter((layer) => layer === text))
    table.set(
      name,
      named.map((layer, index) => ({ layer, by: bys[index] ?? '' })),
    )
  }
  return table
}

/** Returns the page with a row for each of `mutants` that is in the table. */
export function writeTable(page: string, mutants: readonly Mutant[], table: Table): string {
  const rows = mutants.flatMap(({ name, breaks }) => {
    const findings = table.get(name)
    if (findings === undefined) return []
    const layerCell = findings.map(({ layer }) => layer).join('<br>') || '**nobody**'
    const cells = [name, breaks, layerCell, findings.map(({ by }) => by).join('<br>')]
    return [`| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`]
  })
  const firsts = mutants.map(({ name }) => table.get(name)?.[0]?.layer)
  const counts = layers.map((layer) => `${layer} ${firsts.filter((first) => first === layer).length}`)
  const summary = `${rows.length} mutants, found first by: ${counts.join(', ')}.`
  return page.replace(BETWEEN_MARKS, () => [summary, '', ...HEAD, ...rows, ''].join('\n'))
}

/** Lists mutants that have no row or survive, and rows that have no mutant. */
export function staleRows(table: Table, mutants: readonly Mutant[]): string[] {
  const names = mutants.map(({ name }) => name)
  return [...new Set([...names, ...table.keys()])].flatMap((name) => {
    if (!table.has(name)) return [`"${name}" is not in the table of mutants`]
    if (!names.includes(name)) return [`the table of mutants has "${name}", which is no mutant`]
    return table.get(name)?.length === 0 ? [`"${name}" survives`] : []
  })
}
