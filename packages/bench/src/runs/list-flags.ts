// Reads the flags of named runs whose values are comma-separated lists.
import { readFileSync } from 'node:fs'
import { HarnessUsageError } from '@quorate/harness'

export function choose<Name extends string>(flag: string, given: string, known: readonly Name[]): Name[] {
  return [...new Set(given.split(','))].map((word) => {
    const name = known.find((candidate) => candidate === word)
    if (name === undefined) throw new HarnessUsageError(`${flag}: "${word}" is none of ${known.join(', ')}`)
    return name
  })
}

/** Returns the lines of the files that `--from` names. */
export function readJsonLines(files: string): unknown[] {
  const lines = files.split(',').flatMap((file) => readFileSync(file, 'utf8').split('\n'))
  return lines.filter((line) => line !== '').map((line): unknown => JSON.parse(line))
}
