// Compares the bug catalogue with the tests. Every entry needs a test that carries its number (`B3`) in a name or a comment, and
// the table in docs/contributing/catalogue.md must be the one made from them. `--write` makes the table.
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { catalogue, topics } from './catalogue-entries.mjs'
import { root } from './steps.mjs'

const page = path.join(root, 'docs/contributing/catalogue.md')
const begin = '<!-- catalogue: made by scripts/catalogue.mjs -->'
const end = '<!-- end of catalogue -->'

/** Lists the tests, golden transcripts and conformance suites of all packages, relative to `packages/`. */
function testFiles() {
  const base = path.join(root, 'packages')
  return readdirSync(base).flatMap((name) =>
    ['test', 'src'].flatMap((folder) => {
      const directory = path.join(base, name, folder)
      if (!existsSync(directory)) return []
      return readdirSync(directory, { recursive: true, encoding: 'utf8' })
        .filter((file) => /\.(?:ts|txt)$/.test(file) && (folder === 'test' || file.includes('conformance')))
        .map((file) => `${name}/${folder}/${file}`)
    }),
  )
}

const tests = testFiles().map((file) => readFileSync(path.join(root, 'packages', file), 'utf8'))
const untested = catalogue
  .map(([id]) => id)
  .filter((id) => !tests.some((test) => new RegExp(`\\b${id}\\b`).test(test)))

/** Returns the lines of the page for the bugs whose numbers begin with the letter. */
function sectionOf(letter) {
  if (!Object.hasOwn(topics, letter)) throw new Error(`the catalogue has no topic for the letter ${letter}`)
  const bugs = catalogue.filter(([id]) => id.startsWith(letter))
  return [
    '',
    `## ${topics[letter]}`,
    '',
    '| | bug | seen in |',
    '|---|---|---|',
    ...bugs.map((cells) => `| ${cells.join(' | ')} |`),
  ]
}

const letters = [...new Set(catalogue.map(([id]) => id[0]))]
const table = [begin, ...letters.flatMap(sectionOf), '', end].join('\n')

const text = readFileSync(page, 'utf8')
const from = text.indexOf(begin)
const to = text.indexOf(end)
if (from < 0 || to < from) throw new Error(`${page} lacks the marks of the catalogue`)
const fresh = text.slice(0, from) + table + text.slice(to + end.length)

if (untested.length > 0) {
  console.error(`catalogue: no test carries ${untested.join(', ')}`)
  process.exitCode = 1
}
if (process.argv.includes('--write')) writeFileSync(page, fresh)
else if (fresh !== text) {
  console.error(
    'catalogue: the table in docs/contributing/catalogue.md is stale; `npm run fix` makes it again',
  )
  process.exitCode = 1
}
