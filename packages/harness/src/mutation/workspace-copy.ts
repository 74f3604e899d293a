// A copy of the built workspace in a temporary directory, into which mutants are put. Tests in it run the patched source,
// processes and simulations the patched build.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { whyNotApplicable, type Mutant, packageOf } from './mutant-file.ts'

/** A mutant can make code run for ever. A program that has found nothing in this time is ended, and has not found it. */
const TIME_LIMIT_MS = 600_000
/** The last output of a program is enough to tell why it failed. */
const OUTPUT_CHARS_MAX = 1_000_000
/** Git's history, modules that are linked instead, and the data of `quorate dev`. */
const NOT_COPIED = new Set(['.git', 'node_modules', '.quorate'])

export interface ProcessResult {
  /** Null if a signal ended it. */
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
    process.once('exit', () => fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 }))
    for (const name of fs.readdirSync(workspace)) if (!NOT_COPIED.has(name)) this.#copy(name)
    // Packages of the workspace are copied, as they link one another by relative paths. Modules from outside are linked.
    this.#copy('node_modules/@quorate')
    for (const name of fs.readdirSync(path.join(workspace, 'node_modules'))) {
      const module = path.join('node_modules', name)
      if (name !== '@quorate') fs.symlinkSync(path.join(workspace, module), path.join(this.directory, module))
    }
  }

  /** Patches and compiles one file. Throws if the patch does not fit or does not compile. */
  async apply(mutant: Mutant): Promise<void> {
    const packages = path.join(this.directory, 'packages')
    const problem = whyNotApplicable(packages, mutant)
    if (problem !== null) throw new Error(problem)
    const file = path.join(packages, mutant.file)
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').split(mutant.original).join(mutant.replacement))
    const project = ['-p', `packages/${packageOf(mutant.file)}`, '--skipLibCheck', '--singleThreaded']
    // The bug may leave variables unused, which must not count as an error of types.
    const lenient = ['--noUnusedLocals', 'false', '--noUnusedParameters', 'false']
    const { code, output } = await this.run(['node_modules/typescript/bin/tsc', ...project, ...lenient])
    if (code !== 0) throw new Error(`"${mutant.name}" does not compile:\n${output}`)
  }

  /** Takes a mutant out again. The compiler's record stays, so that it checks only changed files for the next mutant. */
  restore({ file }: Mutant): void {
    this.#copy(`packages/${file}`)
    this.#copy(`packages/${packageOf(file)}/dist`)
  }

  /** Makes the package anew, which is what the command runs. */
  package(): void {
    execFileSync(process.execPath, ['scripts/package.mjs'], { cwd: this.directory, stdio: 'ignore' })
  }

  /** Runs Node in the copy to its end or the time limit, and then ends all processes that it started. */
  async run(args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<ProcessResult> {
    const child = spawn(process.execPath, args, {
      cwd: this.directory,
      env: { ...process.env, ...environment },
      // A process group of its own, so that workers of workers can be ended too.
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
    // A Ctrl-C does not reach the child's group, so the exit of this process ends it: before the directory is removed.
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
