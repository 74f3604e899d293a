// The path of the launcher, and command lines that a shell reads back as they were meant.
import { fileURLToPath } from 'node:url'

/** `bin/quorate.js` of this package; the same path from `src` and from `dist`. */
export const binPath: string = fileURLToPath(new URL('../bin/quorate.js', import.meta.url))

export function shellCommand(args: readonly string[]): string {
  return args
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ')
}
