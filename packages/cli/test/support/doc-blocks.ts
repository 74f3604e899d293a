// The blocks of code in the README and the manual, for the tests that run and compile them.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

const root = path.resolve(import.meta.dirname, '../../../..')

export const FRAMEWORKS_PAGE = 'docs/guide/frameworks.md'

export interface Block {
  /** The page and the line of the opening fence, as in `docs/guide/tags.md:6`. */
  readonly name: string
  readonly language: string
  readonly text: string
}

/**
 * Returns the blocks in these languages, in the order of their pages. It omits the API reference, whose blocks are declarations, and the
 * recipes for frameworks, which frameworks.system.test.ts compiles and runs with the real libraries.
 */
export function docBlocks(...languages: string[]): Block[] {
  const manual = readdirSync(path.join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  return ['README.md', ...manual.map((file) => `docs/${file.replaceAll(path.sep, '/')}`)]
    .filter((page) => page.endsWith('.md') && !page.startsWith('docs/reference/') && page !== FRAMEWORKS_PAGE)
    .flatMap(blocksOf)
    .filter(({ language }) => languages.includes(language))
}

export function blocksOf(page: string): Block[] {
  const text = readFileSync(path.join(root, page), 'utf8')
  return [...text.matchAll(/^ *```(\w*)\n(.*?)^ *```$/gms)].map(
    ({ 1: language = '', 2: code = '', index }) => {
      const line = text.slice(0, index).split('\n').length
      return { name: `${page}:${line}`, language, text: code }
    },
  )
}
