// A mutant is a deliberate bug, defined as one exact text replacement in one source file (docs/contributing/testing.md, "Mutants").
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'

export interface Mutant {
  /** A sentence that describes the bug. It must be unique. */
  readonly name: string
  /** The guarantee that the bug breaks: rules from docs/correctness.md or ids from the bug catalogue, or a description in words. */
  readonly breaks: string
  /** The source file, relative to `packages/`. */
  readonly file: string
  /** Text that occurs exactly once in the file. */
  readonly original: string
  readonly replacement: string
  /** The test files that are expected to catch the mutant, relative to `packages/`. May be empty. */
  readonly tests: readonly string[]
  /** Whether the mutant is included in the short run of `npm run test:long`. */
  readonly short: boolean
}

/** Reads all mutants in a directory, in file and line order. Throws if a mutant cannot be parsed or a name occurs twice. */
export function readMutants(folder: string): Mutant[] {
  const mutants = readdirSync(folder)
    .filter((file) => file.endsWith('.txt'))
    .toSorted()
    .flatMap((file) => parseMutants(file, readFileSync(path.join(folder, file), 'utf8')))
  const duplicate = mutants.find(
    ({ name }, index) => mutants.findIndex((other) => other.name === name) < index,
  )
  if (duplicate !== undefined) throw new Error(`two mutants are called "${duplicate.name}"`)
  return mutants
}

/** Parses the mutants of one file. `source` is the file name to use in error messages. */
export function parseMutants(source: string, text: string): Mutant[] {
  const blocks = text.split(/\n>>>$/m)
  if (linesOf(blocks.pop() ?? '').length > 0)
    throw new Error(`${source}: the last mutant does not end with >>>`)
  return blocks.map((block, index) => parseMutant(`${source}, mutant ${index + 1}`, block))
}

function parseMutant(where: string, block: string): Mutant {
  const match = /^(.*?)\n<<<\n(.*?)\n===(?:\n(.*))?$/s.exec(block)
  if (match === null) throw new Error(`${where}: expected a patch delimited by <<<, === and >>>`)
  const [, head = '', original = '', replacement = ''] = match
  const fields = new Map<string, string>()
  for (const line of linesOf(head)) {
    const [key = '', ...value] = line.split(': ')
    if (!['mutant', 'breaks', 'file', 'tests', 'short'].includes(key) || fields.has(key))
      throw new Error(`${where}: unknown or repeated field: ${line}`)
    fields.set(key, value.join(': ').trim())
  }
  const [name, breaks, file] = ['mutant', 'breaks', 'file'].map((key) => fields.get(key))
  if (!name || !breaks || !file) throw new Error(`${where}: needs the fields mutant, breaks and file`)
  if (original === replacement) throw new Error(`${where}: the replacement is the same as the original`)
  const tests = fields.get('tests')?.split(/\s+/) ?? []
  return { name, breaks, file, original, replacement, tests, short: fields.has('short') }
}

/** Returns the lines that are neither empty nor comments. */
function linesOf(text: string): string[] {
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
}

/** Returns the reason why a mutant cannot be applied to the sources in `packages`, or null if it can. */
export function whyNotApplicable(packages: string, { name, file, original, tests }: Mutant): string | null {
  const missing = [file, ...tests].filter((each) => !existsSync(path.join(packages, each)))
  if (missing.length > 0) return `"${name}" names ${missing.join(' ')}, which does not exist`
  const text = readFileSync(path.join(packages, file), 'utf8')
  const at = text.indexOf(original)
  if (at < 0) return `"${name}" no longer applies: its text is not in ${file}`
  return text.includes(original, at + 1)
    ? `"${name}" is ambiguous: its text occurs more than once in ${file}`
    : null
}

/** Returns the package that owns a path relative to `packages/`. */
export function packageOf(file: string): string {
  return file.slice(0, file.indexOf('/'))
}
