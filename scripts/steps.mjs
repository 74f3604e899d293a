// Runs the installed tools by name, for the scripts beside this one. No shell is involved, because on Windows a shell would split a path
// such as `C:\Program Files\nodejs\node.exe` at its space.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { getPriority, setPriority, totalmem } from 'node:os'
import path from 'node:path'
import process from 'node:process'

export const root = path.resolve(import.meta.dirname, '..')

/** The folders in `packages` that have a manifest. */
export const packageNames = readdirSync(path.join(root, 'packages'))
  .filter((name) => existsSync(path.join(root, 'packages', name, 'package.json')))
  .toSorted()

/** On Linux such a thread gets a fifth of the time that an ordinary one gets. With less, tests could starve until their time-out. */
const BACKGROUND_NICE = 7

/** Each checker of the compiler resolves the same libraries again. Packages are built side by side anyway. */
export const ONE_CHECKER = ['--checkers', '1']

// The compiler and the linter's type checker are Go programs, which by default collect garbage whenever their heap has doubled. With these
// settings they collect less often, until they approach the limit. The lint of all files can use 4 GiB, and is much slower with 2.
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
process.env.GOGC ??= '400'
process.env.GOMEMLIMIT ??= `${Math.max(2, Math.round(memoryBytes / 4 / 2 ** 30))}GiB`

/** Runs a tool of this workspace, with its output passed through. Returns the exit code. */
export function runTool(name, ...args) {
  return runNode(programOf(name), ...args)
}

/** Runs a script of this folder. Returns the exit code. */
export function runScript(name, ...args) {
  return runNode(path.join(root, 'scripts', name), ...args)
}

/** Starts a script of this folder beside the caller. Returns a function that waits for it, prints its output and gives the exit code. */
export function startScript(name, ...args) {
  return startNode([path.join(root, 'scripts', name), ...args], 0)
}

/** Does the same for a tool, which gets a lower priority than the caller. */
export function startToolInBackground(name, ...args) {
  return startNode([programOf(name), ...args], BACKGROUND_NICE)
}

function startNode(args, nice) {
  // A pipe would fill up while the caller waits synchronously for another program.
  const file = path.join(root, 'node_modules', `.quorate-output-${process.pid}-${path.basename(args[0])}.txt`)
  const output = openSync(file, 'w')
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', output, output] })
  const exit = once(child, 'exit')
  closeSync(output)
  if (nice > getPriority()) setPriority(child.pid, nice)
  return async () => {
    const [code] = await exit
    process.stdout.write(readFileSync(file))
    rmSync(file)
    return code ?? 1
  }
}

/** Runs a program of `packages/harness`. Returns the exit code. */
export function runHarness(program, ...args) {
  return runNode(path.join(root, 'packages/harness/src', `${program}.ts`), ...args)
}

/** Returns the JavaScript file that starts a tool. */
export function programOf(name) {
  const directory = path.join(root, 'node_modules', name === 'tsc' ? 'typescript' : name)
  const { bin } = JSON.parse(readFileSync(path.join(directory, 'package.json'), 'utf8'))
  return path.join(directory, bin[name])
}

function runNode(program, ...args) {
  const { status, error } = spawnSync(process.execPath, [program, ...args], { cwd: root, stdio: 'inherit' })
  if (error) console.error(`${program}: ${error.message}`)
  return status ?? 1
}
