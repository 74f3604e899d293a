// Installs, compiles and starts the recipes of docs/guide/frameworks.md. Each recipe gets a project of its own.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { onTestFinished, vi } from 'vitest'
import { blocksOf, FRAMEWORKS_PAGE } from './doc-blocks.ts'
import { freePort } from './shell.ts'

const root = path.resolve(import.meta.dirname, '../../../..')

export interface Recipe {
  /** The packages that the page installs. */
  readonly packages: readonly string[]
  readonly program: string
  /** The compiler's settings that the recipe needs beside those of all recipes. */
  readonly compilerOptions: object
}

/** Returns the recipes in the order of the page, where each has its `npm install`, its program, and perhaps its settings. */
export function readRecipes(): Recipe[] {
  const blocks = blocksOf(FRAMEWORKS_PAGE)
  return blocks.flatMap(({ language, text }, at) => {
    if (language !== 'sh') return []
    const [program, settings] = blocks.slice(at + 1)
    return {
      packages: text.trim().split(' ').slice(2),
      program: program?.text ?? '',
      compilerOptions: settings?.language === 'json' ? (JSON.parse(settings.text) as object) : {},
    }
  })
}

/** A folder with the packed package and the current compiler, and the projects below it. */
export class RecipeFolder {
  readonly #directory: string
  #tarball = ''

  constructor(directory: string) {
    // scripts/test.mjs takes these certificates from all other tests. npm may need them to reach the registry.
    if (process.env['REGISTRY_CA_CERTS'] !== undefined)
      process.env['NODE_EXTRA_CA_CERTS'] = process.env['REGISTRY_CA_CERTS']
    this.#directory = directory
  }

  /** Resolves with the versions of Node and of the compiler. */
  async prepare(): Promise<string> {
    // Set-up has built the package already.
    const packed = await this.#run('', 'npm', 'pack', '--ignore-scripts', '--silent', root)
    this.#tarball = path.join(this.#directory, packed.trim())
    const versions = await this.#install('', ['typescript', '@types/node@26'])
    await this.#tsc('', '--init')
    return `Node ${(await this.#run('', 'node', '--version')).trim()}, ${versions}`
  }

  /** Installs the packages beside Quorate. Resolves with their versions. */
  install(project: string, packages: readonly string[]): Promise<string> {
    mkdirSync(path.join(this.#directory, project))
    return this.#install(project, packages, this.#tarball)
  }

  /** Writes the files into the project, and compiles them with the settings of `tsc --init` and these options. */
  async compile(
    project: string,
    files: Readonly<Record<string, string>>,
    compilerOptions: object,
  ): Promise<void> {
    const config = JSON.stringify({ extends: '../tsconfig.json', compilerOptions, files: Object.keys(files) })
    for (const [name, text] of Object.entries({ ...files, 'tsconfig.json': config }))
      writeFileSync(path.join(this.#directory, project, name), text)
    await this.#tsc(project)
  }

  /** Starts the project's `server.js` until the end of the test. Resolves with its URL once it answers. */
  async serve(project: string, variables: Readonly<Record<string, string>>): Promise<string> {
    const port = await freePort()
    const server = spawn('node', ['server.js'], {
      cwd: path.join(this.#directory, project),
      env: { ...process.env, ...variables, PORT: String(port) },
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    const closed = once(server, 'close')
    onTestFinished(async () => {
      server.kill('SIGKILL')
      await closed
    })
    const url = `http://127.0.0.1:${port}`
    await Promise.race([
      vi.waitFor(() => fetch(`${url}/unknown`), { timeout: 60_000, interval: 100 }),
      closed.then(([code]) => Promise.reject(new Error(`the server of ${project} exited with ${code}`))),
    ])
    return url
  }

  #tsc(project: string, ...args: readonly string[]): Promise<string> {
    return this.#run(project, 'node', path.join(this.#directory, 'node_modules/typescript/bin/tsc'), ...args)
  }

  async #install(project: string, packages: readonly string[], ...files: readonly string[]): Promise<string> {
    const folder = path.join(this.#directory, project)
    writeFileSync(path.join(folder, 'package.json'), '{ "private": true, "type": "module" }')
    // Without `latest`, npm would settle for an older release if the current one conflicts with another package.
    const specs = packages.map((spec) => (/.@/.test(spec) ? spec : `${spec}@latest`))
    await this.#run(
      project,
      'npm',
      'install',
      '--ignore-scripts',
      '--no-audit',
      '--no-fund',
      ...files,
      ...specs,
    )
    const versions = specs.map((spec) => {
      const name = spec.slice(0, spec.lastIndexOf('@'))
      const manifest = readFileSync(path.join(folder, 'node_modules', name, 'package.json'), 'utf8')
      return `${name} ${(JSON.parse(manifest) as { version: string }).version}`
    })
    return versions.join(', ')
  }

  async #run(project: string, command: string, ...args: readonly string[]): Promise<string> {
    const options = { cwd: path.join(this.#directory, project), env: process.env }
    const { stdout } = await promisify(execFile)(command, args, options).catch(
      // The compiler prints its errors to stdout, which the message lacks.
      (error: Error & { stdout: string }) => Promise.reject(new Error(`${error.message}${error.stdout}`)),
    )
    return stdout
  }
}
