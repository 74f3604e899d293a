// A temporary copy of the workspace, to which mutants are applied. Everything but the `quorate` command runs the patched source.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { whyNotApplicable, type Mutant, packageOf } from './mutant-file.ts'

/**
 * A mutant can cause an infinite loop. A test process that exceeds this limit is killed, and is treated as not having caught the mutant.
 */
const TIME_LIMIT_MS = 600_000
/** Only the tail of a program's output is kept, which is enough to see why it failed. */
const OUTPUT_CHARS_MAX = 1_000_000
/** The copy omits the Git history, node_modules (which is symlinked instead), and the data of `quorate dev`. */
const NOT_COPIED = new Set(['.git', 'node_modules', '.quorate'])
const COMPILER = 'node_modules/typescript/bin/tsc'

export interface ProcessResult {
  /** The exit code, or null if the process was killed by a signal. */
  readonly code: number | null
  /** stdout and stderr, in the order of their arrival. */
  readonly output: string
  readonly timedOut: boolean
}

export class WorkspaceCopy {
  /** Removed when this process exits. */
  readonly directory: string = fs.mkdtempSync(path.join(tmpdir(), 'quorate-mutants-'))
  readonly #workspace: string

  constructor(workspace: string) {
    this.#workspace = workspace
    // `apply` checks the types of one package against the declarations of the others.
    execFileSync(process.execPath, [COMPILER, '-b'], { cwd: workspace, stdio: ['ignore', 2, 2] })
    process.once('exit', () => fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 }))
    for (const name of fs.readdirSync(workspace)) if (!NOT_COPIED.has(name)) this.#copy(name)
    // Workspace packages are copied, because they link to each other by relative paths. External modules are symlinked.
    this.#copy('node_modules/@quorate')
    for (const name of fs.readdirSync(path.join(workspace, 'node_modules'))) {
      const module = path.join('node_modules', name)
      if (name !== '@quorate') fs.symlinkSync(path.join(workspace, module), path.join(this.directory, module))
    }
  }

  /** Patches one file. Throws if the patch does not apply or does not compile, because any test would catch an undefined name. */
  async apply(mutant: Mutant): Promise<void> {
    const packages = path.join(this.directory, 'packages')
    const problem = whyNotApplicable(packages, mutant)
    if (problem !== null) throw new Error(problem)
    const file = path.join(packages, mutant.file)
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').split(mutant.original).join(mutant.replacement))
    const project = ['-p', `packages/${packageOf(mutant.file)}`, '--noEmit', '--singleThreaded']
    // The mutant may leave variables unused, which must not fail the compilation.
    const lenient = ['--noUnusedLocals', 'false', '--noUnusedParameters', 'false']
    const { code, output } = await this.run([COMPILER, ...project, ...lenient])
    if (code !== 0) throw new Error(`"${mutant.name}" does not compile:\n${output}`)
  }

  /** Reverts a mutant. The compiler's incremental build info is kept, so that it only rechecks changed files for the next mutant. */
  restore({ file }: Mutant): void {
    this.#copy(`packages/${file}`)
  }

  /** Rebuilds the packaged bundle, which is the code that the `quorate` command runs. */
  package(): void {
    execFileSync(process.execPath, ['scripts/package.mjs'], { cwd: this.directory, stdio: 'ignore' })
  }

  /** Runs Node in the copy until it exits or times out, and then kills all processes that it started. */
  async run(args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<ProcessResult> {
    const child = spawn(process.execPath, args, {
      cwd: this.directory,
      env: { ...process.env, ...environment },
      // Use a separate process group, so that all descendants can be killed too.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (output = (output + chunk.toString()).slice(-OUTPUT_CHARS_MAX)))
    const endGroup = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // No process is left in the group.
      }
    }
    const limit = AbortSignal.timeout(TIME_LIMIT_MS)
    limit.addEventListener('abort', endGroup)
    // Ctrl-C does not reach the child's process group, so kill the group on exit. Prepending makes that happen before the directory is
    // removed.
    process.prependOnceListener('exit', endGroup)
    await once(child, 'close')
    limit.removeEventListener('abort', endGroup)
    process.off('exit', endGroup)
    endGroup()
    return { code: child.exitCode, output, timedOut: limit.aborted }
  }

  #copy(name: string): void {
    const options = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true }
    fs.cpSync(path.join(this.#workspace, name), path.join(this.directory, name), options)
  }
}
