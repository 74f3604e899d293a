// Finds what the files of a folder refer to: links of its pages, imports of its code.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import typescript from 'typescript-5'

interface Reference {
  readonly file: string
  readonly target: string
}

const links = /\]\((?!https?:)([^)#]+)/g

export function filesOf(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => path.relative(directory, path.join(file.parentPath, file.name)))
}

export function referencesOf(directory: string, files: readonly string[]): Reference[] {
  return files
    .filter((file) => /\.(?:md|[cm]?js|ts)$/.test(file))
    .flatMap((file) => {
      const text = readFileSync(path.join(directory, file), 'utf8')
      const targets = file.endsWith('.md')
        ? [...text.matchAll(links)].map(([, target = '']) => target)
        : typescript.preProcessFile(text, true, true).importedFiles.map(({ fileName }) => fileName)
      return targets.map((target) => ({ file, target }))
    })
}

/** Returns whether the lead ends at a file of the folder. Types name the code beside them. */
export function isInside(directory: string, { file, target }: Reference): boolean {
  const name = file.endsWith('.d.ts') ? target.replace(/\.js$/, '.d.ts') : target
  const lead = path.resolve(directory, path.dirname(file), name)
  return lead.startsWith(directory + path.sep) && existsSync(lead)
}
