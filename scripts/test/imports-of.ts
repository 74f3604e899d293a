// Finds the imports of a package in its text.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'

export const packages = path.resolve(import.meta.dirname, '../../packages')

/** The folders in `packages`, without the files that Finder or Explorer leave there. */
export const packageNames: readonly string[] = readdirSync(packages, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name)

export interface Import {
  readonly file: string
  readonly from: string
  readonly typeOnly: boolean
}

export function importsOf(name: string, folder: 'src' | 'test'): Import[] {
  const directory = path.join(packages, name, folder)
  if (!existsSync(directory)) return []
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => {
      const text = readFileSync(path.join(directory, file), 'utf8')
      const statements = text.matchAll(/^(import|export)\s+(type\s)?[^'"]*?from\s+'([^']+)'/gm)
      const dynamic = text.matchAll(/\bimport\(\s*'([^']+)'/g)
      return [
        ...[...statements].map((match) => ({ file, from: match[3] ?? '', typeOnly: match[2] !== undefined })),
        ...[...dynamic].map((match) => ({ file, from: match[1] ?? '', typeOnly: false })),
      ]
    })
}
