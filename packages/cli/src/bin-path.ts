// The path of the launcher script, and shell quoting for command lines.
import { fileURLToPath } from 'node:url'

/** This package's `bin/quorate.js`. */
export const binPath: string = fileURLToPath(new URL('../bin/quorate.js', import.meta.url))

export function shellCommand(args: readonly string[]): string {
  return args
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ')
}
