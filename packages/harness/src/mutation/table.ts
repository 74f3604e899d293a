// The table in packages/harness/mutants/found-by.json: which layer and which test or seed found each mutant.
import type { Mutant } from './mutant-file.ts'

/** Scripted tests, tests that import fast-check, and seeds of the simulator: the cheapest layer first. */
export const layers = ['scripted', 'property', 'simulator'] as const
export type Layer = (typeof layers)[number]

export interface Finding {
  readonly layer: Layer
  /** `package/test/file.test.ts: name of the test`, or `seed 7: checker: message`. */
  readonly by: string
}

/** The findings of each mutant, by its name; at most one for each layer. A mutant without findings survives. */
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

/** Returns the JSON of the table, in the order of `mutants`. Rows of other mutants are dropped. */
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
