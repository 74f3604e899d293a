// Reads and writes packages/harness/mutants/found-by.json, which records the test layer and the test or seed that caught each mutant.
import type { Mutant } from './mutant-file.ts'

/** The test layers, cheapest first: scripted tests, property tests that import fast-check, and simulator seeds. */
export const layers = ['scripted', 'property', 'simulator'] as const
export type Layer = (typeof layers)[number]

export interface Finding {
  readonly layer: Layer
  /** The test or seed that caught the mutant: `package/test/file.test.ts: name of the test`, or `seed 7: checker: message`. */
  readonly by: string
}

/** Maps each mutant's name to its findings, at most one per layer. A mutant without findings has survived. */
export type Table = ReadonlyMap<string, readonly Finding[]>

/** Parses `{ "name of a mutant": { "layer": "what found it" } }`. Throws if the text has another form. */
export function readTable(json: string): Table {
  const rows = membersOf(JSON.parse(json), 'the table of mutants')
  return new Map(rows.map(([name, row]) => [name, readFindings(row, `"${name}" in the table of mutants`)]))
}

function readFindings(row: unknown, where: string): Finding[] {
  return membersOf(row, where).map(([key, by]) => {
    const layer = layers.find((known) => known === key)
    if (layer === undefined) throw new Error(`${where} has the unknown layer ${key}`)
    if (typeof by !== 'string' || by === '') throw new Error(`${where} names no test or seed for ${layer}`)
    return { layer, by }
  })
}

function membersOf(value: unknown, where: string): [string, unknown][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error(`${where} is not an object`)
  return Object.entries(value)
}

/** Serializes the table as JSON, in the order of `mutants`. Rows for mutants that are not in the list are dropped. */
export function writeTable(mutants: readonly Mutant[], table: Table): string {
  const rows = mutants.flatMap(({ name }) => {
    const findings = table.get(name)?.map(({ layer, by }) => [layer, by] as const)
    return findings === undefined ? [] : [[name, Object.fromEntries(findings)] as const]
  })
  return `${JSON.stringify(Object.fromEntries(rows), null, 2)}\n`
}

/** Lists mutants that have no row or survive, and rows that have no mutant. */
export function staleRows(table: Table, mutants: readonly Mutant[]): string[] {
  const names = mutants.map(({ name }) => name)
  return [...new Set([...names, ...table.keys()])].flatMap((name) => {
    if (!table.has(name)) return [`"${name}" is not in the table of mutants`]
    if (!names.includes(name)) return [`the table of mutants lists the unknown mutant "${name}"`]
    return table.get(name)?.length === 0 ? [`"${name}" survives`] : []
  })
}
