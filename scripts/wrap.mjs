// Keeps the lines of Markdown at 100 characters, so that a change can be reviewed: `--write` breaks the paragraphs that have longer
// ones. Tables, generated blocks, code, headings and single words that are longer stay.
// (oxfmt could do it, but pads every table to its longest cell.)
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { otherPages } from './reference/pages.mjs'
import { root } from './steps.mjs'

const WIDTH = 100
/** Matches lines that stay as they are: headings, tables, HTML, definitions of links, empty lines. */
const apart = /^\s*(?:#|\||<|\[[^\]]+\]:|$)/
const item = /^(\s*)((?:[*+-]|\d+[.)])\s+)/
/** Matches words that would begin something else than text at the beginning of a line. */
const marker = /^(?:[*+-]|\d+[.)]|#+|>.*|\|.*|[=-]+|<.*)$/

function wrapped(text) {
  const lines = []
  let paragraph = []
  let fence = false
  const end = () => {
    lines.push(...(paragraph.some((line) => line.length > WIDTH) ? filled(paragraph) : paragraph))
    paragraph = []
  }
  for (const line of text.split('\n')) {
    const fenced = /^\s*```|^<!-- (?:generated: .+|end) -->$/.test(line)
    if (fence || fenced || apart.test(line)) {
      end()
      lines.push(line)
      fence = fence !== fenced
    } else {
      if (item.test(line)) end()
      paragraph.push(line)
    }
  }
  end()
  return lines.join('\n')
}

function filled(paragraph) {
  const [first] = paragraph
  const [start, indent, bullet] = item.exec(first) ?? [/^\s*/.exec(first)[0], /^\s*/.exec(first)[0], '']
  const behind = indent + ' '.repeat(bullet.length)
  const text = [first.slice(start.length), ...paragraph.slice(1)].map((line) => line.trim()).join(' ')
  const lines = []
  let line = start
  // A word may have code in it, and the code may have spaces.
  for (const [word] of text.matchAll(/(?:`[^`]*`|\S)+/g)) {
    const begun = line !== start && line !== behind
    if (begun && line.length + 1 + word.length > WIDTH && !marker.test(word)) {
      lines.push(line)
      line = behind + word
    } else line += (begun ? ' ' : '') + word
  }
  return [...lines, line]
}

// The API reference is generated, and keeps the lines of its doc comments.
const isApiPage = (file) =>
  path.dirname(file) === 'docs/reference' && !otherPages.includes(path.basename(file))
const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.md'], {
  cwd: root,
  encoding: 'utf8',
})
for (const name of listed.split('\n').filter((file) => file !== '' && existsSync(path.join(root, file)))) {
  if (isApiPage(name)) continue
  const file = path.join(root, name)
  const text = readFileSync(file, 'utf8')
  const fresh = wrapped(text)
  if (fresh === text) continue
  if (process.argv.includes('--write')) writeFileSync(file, fresh)
  else {
    console.error(`${name} has lines of more than ${WIDTH} characters; \`npm run fix\` breaks them`)
    process.exitCode = 1
  }
}
