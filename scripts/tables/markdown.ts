// Writes Markdown tables, and puts them between their markers on a page.
import path from 'node:path'

export type Row = readonly string[]

export const code = (text: string): string => `\`${text}\``

export function table(head: Row, rows: readonly Row[]): string {
  const line = (row: Row): string => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n')
}

/** Turns a plain text of `--help` into Markdown: flags, variables and quoted words become code. */
export function fromHelp(text: string): string {
  const literal =
    /"([^"]+)"|(?<![\w-])--[a-z-]+|\b[A-Z]+(?:_[A-Z]+)+|(?<= )[*-](?= )|(?<=\bas )\S+,\.\.\.(?=[ ;]|$)/g
  return text.replaceAll(literal, (match, quoted: string | undefined) => code(quoted ?? match))
}

const block = /^<!-- generated: (.+) -->\n[^]*?^<!-- end -->$/gm

/** Returns the names of the generated blocks of a page. */
export const blocksOf = (page: string): string[] => [...page.matchAll(block)].map(([, name = '']) => name)

/**
 * Returns the page with each block replaced by the table of its name. `file` is its path from the root of the repository.
 * @throws if a block has no end: it would reach to the end of the next block, and the text between them would be overwritten.
 */
export function withTables(file: string, page: string, tables: Readonly<Record<string, string>>): string {
  if ((page.match(/^<!-- generated: /gm) ?? []).length !== blocksOf(page).length)
    throw new Error(`a generated block in ${file} has no line <!-- end -->`)
  return page.replaceAll(block, (old, name: string) =>
    Object.hasOwn(tables, name)
      ? `<!-- generated: ${name} -->\n${withRelativeLinks(file, tables[name] ?? '')}\n\n<!-- end -->`
      : old,
  )
}

/** A link in a comment begins at the root of the repository, like every pointer there. */
const withRelativeLinks = (file: string, text: string): string =>
  text.replaceAll(/(?<=\]\()(?:docs|packages)\/[^)#]+/g, (target) =>
    target === file ? '' : path.posix.relative(path.posix.dirname(file), target),
  )
