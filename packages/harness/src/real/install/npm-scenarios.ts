// The manual's install commands (docs/guide/installing.md, "Ways"), and the set-up of a clone, with each supported version of npm.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { checkout, installInto, runIn } from './package.ts'
import { expectText, type Scenario, use } from './scenario.ts'

/** An npm specifier for the commit that is currently checked out. */
const FROM_GIT = `git+file://${checkout.replace(/\/$/, '')}`
const VERSION = /^\d+\.\d+\.\d+-dev\+[\da-f]{7}(?:-dirty)?\n$/

/** Each version of npm, with the oldest Node on which we try it. */
const NPMS = [
  ['11', '20'],
  ['12', '24'],
] as const

type Run = (command: string, ...args: readonly string[]) => Promise<string>

export const npmScenarios: Record<string, Scenario> = Object.fromEntries(
  NPMS.flatMap(([npm, node]): [string, Scenario][] => [
    [`npm ${npm}: installed from a tarball`, (folder) => fromTarball(folder, npm)],
    [`npm ${npm}: installed from git`, (folder) => fromGit(folder, npm)],
    [`npm ${npm}: run from git, without a project`, (folder) => withoutProject(folder, npm)],
    [`npm ${npm}: a clone on Node ${node}`, (folder) => inClone(folder, npm, node)],
  ]),
)

async function fromTarball(folder: string, npm: string): Promise<void> {
  const run = await runnerWith(folder, `npm@${npm}`)
  writeFileSync(path.join(folder, 'package.json'), '{}')
  const file = `./${(await run('npm', 'pack', checkout)).trimEnd().split('\n').at(-1)}`
  await run('npm', 'install', file)
  await use(folder)
  expectText(await run('npx', '--no-install', 'quorate', '--version'), VERSION)

  // These are the steps of the Dockerfile.
  const prefix = path.join(folder, 'global')
  await run('npm', 'install', '--global', `--prefix=${prefix}`, file)
  const level = path.join(prefix, 'lib/node_modules/quorate/node_modules/classic-level')
  await run(process.execPath, '--require', level, '--eval', '')
  expectText(await run(path.join(prefix, 'bin/quorate'), '--version'), VERSION)
}

async function fromGit(folder: string, npm: string): Promise<void> {
  const run = await runnerWith(folder, `npm@${npm}`)
  writeFileSync(path.join(folder, 'package.json'), '{}')
  await run('npm', 'install', '--allow-git=root', FROM_GIT)
  await use(folder)
  expectText(await run('npx', '--no-install', 'quorate', '--version'), VERSION)
}

async function withoutProject(folder: string, npm: string): Promise<void> {
  const run = await runnerWith(folder, `npm@${npm}`)
  expectText(await run('npx', '--yes', '--allow-git=root', FROM_GIT, '--version'), VERSION)
}

/** `npm start` fetches Node 26 and pnpm, installs, builds, and runs the command. `npm test` begins with the same steps. */
async function inClone(folder: string, npm: string, node: string): Promise<void> {
  await runIn(path.dirname(folder), 'git', 'clone', '--quiet', checkout, folder)
  const run = await runnerWith(folder, `npm@${npm}`, `node@${node}`)
  expectText(await run('node', '--version'), new RegExp(`^v${node}\\.`))
  expectText(await run('npm', 'start', '--', '--help'), /quorate dev/)
}

/**
 * Installs the tools beside the folder, and returns a function that runs a command in the folder with them on the PATH. npm gets an empty
 * cache, because npx would otherwise reuse what another version of npm has installed.
 */
async function runnerWith(folder: string, ...tools: readonly string[]): Promise<Run> {
  const home = `${folder}-tools`
  mkdirSync(home)
  // The package `node` fetches its binary in an install script.
  writeFileSync(path.join(home, '.npmrc'), 'allow-scripts=node\n')
  await installInto(home, ...tools)
  mkdirSync(folder, { recursive: true })
  const env = {
    ...process.env,
    PATH: [path.join(home, 'node_modules/.bin'), process.env['PATH']].join(path.delimiter),
    npm_config_cache: path.join(home, 'cache'),
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  }
  return (command, ...args) => outputOf(command, args, { cwd: folder, env })
}
