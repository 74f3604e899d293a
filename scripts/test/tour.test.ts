// Checks that each stop of docs/internals/tour.md links to a file that declares the function or method it names.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'

const page = path.resolve(import.meta.dirname, '../../docs/internals/tour.md')
const tour = readFileSync(page, 'utf8')
const stops = [...tour.matchAll(/^(\d+)\.\s.*(?:\n +.*)*/gm)].map(([text, number]) => ({
  number: Number(number),
  links: [...text.matchAll(/\[([^\]]*)\]\(([^)]*)\)/g)].map(([, label = '', file = '']) => ({ label, file })),
}))

/**
 * Returns true if the source declares `name`, a top-level function or `WeightClass.method`. Relies on the formatter: a class ends with a brace
 * in the first column, and only its members are indented by two spaces.
 */
function declares(source: string, name: string): boolean {
  const [, owner, member] = /^(?:(\w+)\.)?(#?\w+)$/.exec(name) ?? []
  if (member === undefined) return false
  if (owner === undefined)
    return new RegExp(`^(?:export )?(?:async )?function ${member}[(<]`, 'm').test(source)
  const [body = ''] = new RegExp(`^(?:export )?class ${owner}\\b.*?^}`, 'ms').exec(source) ?? []
  return new RegExp(`^ {2}(?:async |readonly )?${member}(?:[(<]| = \\()`, 'm').test(body)
}

test('the stops of the tour are numbered without gaps, and each stop has a link', () => {
  expect(stops.length).toBeGreaterThan(10)
  expect(stops.map(({ number }) => number)).toEqual(stops.map((_, at) => at + 1))
  expect(stops.filter(({ links }) => links.length === 0)).toEqual([])
})

test.each(stops.flatMap(({ links }) => links))(
  '$label is declared in the file that the tour links to',
  ({ label, file }) => {
    const target = path.join(path.dirname(page), file)
    expect(existsSync(target), `${file} does not exist`).toBe(true)
    const name = label.replaceAll('`', '')
    expect(declares(readFileSync(target, 'utf8'), name), `${file} does not declare ${name}`).toBe(true)
  },
)

const sample = `import { imported } from './other.ts'

export class Log {
  readonly flush = (): void => this.#write()

  async #write(): Promise<void> {
    imported()
  }
}

class LogReader {
  read(): void {}
}

/** Replaces function gone(). */
export function openLog(): void {}
`

test.each([
  ['openLog', true],
  ['Log.flush', true],
  ['Log.#write', true],
  ['LogReader.read', true],
  ['open', false],
  ['gone', false],
  ['imported', false],
  ['Log.imported', false],
  ['Log.write', false],
  ['Log.read', false],
  ['Reader.read', false],
  ['the log', false],
])('the declaration check finds %s in the sample source: %s', (name, isDeclared) => {
  expect(declares(sample, name)).toBe(isDeclared)
})
