// Caches the results of real database libraries: the examples of the guide (docs/guide/rows.md), and packages/client/suite/rows.mjs.
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { messageOf } from '@quorate/runtime'
import { checkRun } from '../command/check-run.ts'
import type { NamedRun } from '../command/named-run.ts'
import { checkout, installInto } from '../install/package.ts'
import { postgresPackages, withPostgres } from '../process/postgres-server.ts'
import { printLine, progress } from '../process/report.ts'
import { outputOf } from '../process/restartable-process.ts'
import { formatTable } from '../process/table.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'

const PACKAGES = [
  '@prisma/client@7.10.1',
  '@types/pg@8.23.1',
  'drizzle-orm@0.45.4',
  'mongoose@9.13.7',
  'pg@8.23.1',
  'postgres@4.4.0',
  'sequelize@6.37.8',
]
const EXAMPLES = ['pg', 'postgres.js', 'Drizzle', 'Prisma', 'Mongoose', 'Sequelize']
const SERVED_TIMEOUT_MS = 30_000
const PROGRAM_TIMEOUT_MS = 120_000

/** One line of the output of rows.mjs. */
interface Outcome {
  readonly shape: string
  readonly option: 'none' | 'classes' | 'stringify'
  /** How often the loader ran in three calls. */
  readonly runs: number
  /** Whether the last call returned the same classes and data as the first. */
  readonly isSame: boolean
  readonly hit: string
}

/** Runs a file of the project, and resolves with its output. */
type RunProgram = (file: string) => Promise<string>

export const rows: NamedRun = checkRun({
  name: 'rows',
  about: 'cache the results of pg, postgres.js, Drizzle, Prisma, Mongoose and Sequelize',
  flags: {},
  packages: postgresPackages,
  check: async (_, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    symlinkSync(checkout, path.join(project, 'node_modules/quorate'))
    const guide = readFileSync(path.join(checkout, 'docs/guide/rows.md'), 'utf8')
    const cluster = await QuorateCluster.open({ nodes: 3, shards: 3, directory })
    for (const machine of cluster.machines) cluster.install(machine)
    await cluster.start(SERVED_TIMEOUT_MS)
    try {
      return await withPostgres(blockOf(guide, 'sql'), async (postgres) => {
        const env = { ...process.env, ...postgres, QUORATE_ENDPOINTS: cluster.endpoints.join() }
        const run: RunProgram = (file) =>
          outputOf(process.execPath, [file], { cwd: project, env, timeout: PROGRAM_TIMEOUT_MS })
        return [
          ...checkTypes(guide, project),
          ...(await checkExamples(guide, project, run)),
          ...(await checkShapes(project, run)),
        ]
      })
    } finally {
      await cluster.stop()
    }
  },
})

function blockOf(text: string, language: string): string {
  const block = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(text)?.[1]
  if (block === undefined) throw new Error(`the guide lacks a block of ${language}`)
  return block
}

const exampleOf = (guide: string, title: string): string =>
  blockOf(guide.split(/^## /m).find((section) => section.startsWith(`${title}\n`)) ?? '', 'mjs')

/** Compiles the examples under `strict`, as a reader who pastes them into a TypeScript module would. */
function checkTypes(guide: string, project: string): string[] {
  for (const title of EXAMPLES) writeFileSync(path.join(project, `${title}.mts`), exampleOf(guide, title))
  const tsc = path.join(checkout, 'node_modules/typescript/bin/tsc')
  const flags = '--strict --noEmit --skipLibCheck --module nodenext --target es2023 --types node'.split(' ')
  const files = EXAMPLES.map((title) => `${title}.mts`)
  const { status, stdout } = spawnSync(process.execPath, [tsc, ...flags, ...files], {
    cwd: project,
    encoding: 'utf8',
  })
  return status === 0 ? [] : [`the examples do not compile: ${stdout}`]
}

const PRELUDE = `import { deepStrictEqual } from 'node:assert'
process.on('warning', (warning) => { if (warning.code?.startsWith('QUORATE')) throw warning })
`

/** Runs each example as the guide prints it. A line `EXPRESSION // => VALUE` must show that value, and Quorate must not warn. */
async function checkExamples(guide: string, project: string, run: RunProgram): Promise<string[]> {
  const violations: string[] = []
  for (const title of EXAMPLES) {
    const checked = exampleOf(guide, title).replaceAll(
      /^(\S.*?) +\/\/ => (.+)$/gm,
      ';deepStrictEqual($1, $2)',
    )
    const file = `example-${title}.mjs`
    writeFileSync(path.join(project, file), PRELUDE + checked)
    try {
      await run(file)
      printLine(`the example for ${title}: ok`)
    } catch (error) {
      violations.push(`the example for ${title} failed: ${messageOf(error)}`)
    }
  }
  return violations
}

async function checkShapes(project: string, run: RunProgram): Promise<string[]> {
  cpSync(path.join(checkout, 'packages/client/suite/rows.mjs'), path.join(project, 'rows.mjs'))
  const outcomes = (await run('rows.mjs'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Outcome)
  const cells = outcomes.map(({ shape, option, runs, hit }) => [
    shape,
    option,
    String(runs),
    runs === 1 ? hit : 'no hit',
  ])
  printLine(formatTable(['result', 'option', 'loader runs', 'the hit returns'], cells))
  return outcomes.flatMap(({ shape, option, runs, isSame }) => {
    if (!isSame) return [`${shape}, option ${option}: the hit differs from the miss`]
    // A lone surrogate belongs to no class, so only `stringify` stores it.
    const mustCache = option === 'stringify' || (option === 'classes' && shape !== 'cut emoji')
    return mustCache && runs !== 1 ? [`${shape}, option ${option}: the loader ran ${runs} times`] : []
  })
}
