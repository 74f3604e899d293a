// Reads docs/deploy/quorate@.service and quorate.env as systemd does, so that runs and tests use the command line that operators get.
import { readFileSync } from 'node:fs'

type Variables = Readonly<Record<string, string>>

const read = (name: string): string =>
  readFileSync(new URL(`../../../../../docs/deploy/${name}`, import.meta.url), 'utf8')

const assignments = (text: string, pattern: RegExp): Variables =>
  Object.fromEntries([...text.matchAll(pattern)].map(([, name = '', value = '']) => [name, value]))

/** Returns the variables of quorate.env. */
export const machineVariables = (): Variables => assignments(read('quorate.env'), /^(\w+)=(.*)$/gm)

/**
 * Returns the command that `systemctl start quorate@INSTANCE` runs, with `changes` applied to quorate.env. The first of `words` is the
 * program.
 */
export function unitCommand(
  instance: string,
  changes: Variables = {},
): { readonly words: readonly string[]; readonly environment: Variables } {
  const unit = read('quorate@.service').replaceAll('\\\n', ' ').replaceAll('%i', instance)
  const environment = {
    ...assignments(unit, /^Environment=(\w+)=(.*)$/gm),
    ...machineVariables(),
    ...changes,
  }
  const words = (/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? '')
    .split(/ +/)
    .map((word) => word.replaceAll(/\$\{(\w+)\}/g, (_, name: string) => environment[name] ?? ''))
  return { words, environment }
}
