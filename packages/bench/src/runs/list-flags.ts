// Reads the flags of named runs whose values are comma-separated lists.
import { readFileSync } from 'node:fs'
import { HarnessUsageError } from '@quorate/harness'

export const choose = <Name extends string>(flag: string, given: string, known: readonly Name[]): Name[] =>
  [...new Set(given.split(','))].map((word) => oneOf(flag, word, known))

export function oneOf<Name extends string>(flag: string, given: string, known: readonly Name[]): Name {
  const name = known.find((candidate) => candidate === given)
  if (name === undefined) throw new HarnessUsageError(`${flag}: "${given}" is none of ${known.join(', ')}`)
  return name
}

/** Returns the lines of the files that `--from` names. */
export function readJsonLines(files: string): unknown[] {
  const lines = files.split(',').flatMap((file) => readFileSync(file, 'utf8').split('\n'))
  return lines.filter((line) => line !== '').map((line): unknown => JSON.parse(line))
}
