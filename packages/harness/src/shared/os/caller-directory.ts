// npm runs a script in the package's root, but users type paths that are relative to their own directory.
import path from 'node:path'

/** Changes to the directory in which the user called npm, if this program is the npm script. Call it before resolving any path. */
export function enterCallerDirectory(): void {
  const { INIT_CWD: directory, npm_lifecycle_script: script = '' } = process.env
  // Every descendant of a script inherits both variables, for example a program that `npm test` starts in a directory of its choice.
  const program = path.relative('.', process.argv[1] ?? '')
  if (directory === undefined || !script.includes(`exec node ${program}`)) return
  process.chdir(directory)
  delete process.env['INIT_CWD']
}
