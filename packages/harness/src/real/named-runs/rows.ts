// Caches the results of real database libraries: the examples of the guide (docs/guide/rows.md), with their own queries and with those of
// packages/client/suite/recipes, and the results in packages/client/suite/rows.mjs.
//
// The run installs the libraries, generates Prisma's client, and compiles each example. The other queries have a
// projection, defaults, getters or their nearest equivalent, and an association. Each hit must equal its miss, and writing either back
// must leave the same data in the database. No hit may show a hidden field, and no change may skip a hook. The ways that the guide warns
// of must fail these checks.
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { messageOf } from '@quorate/runtime'
import { checkRun } from '../command-line/check-run.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { blockOf, readPage, typeErrorsOf } from '../install/guide-examples.ts'
import { checkout, installInto, runIn } from '../install/package.ts'
import { UnsupportedEnvironmentError } from '../../shared/os/errors.ts'
import { findMongod, MongoServer } from '../processes/mongo-server.ts'
import { postgresPackages, withPostgres } from '../processes/postgres-server.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { formatTable } from '../../shared/command-line/table.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'

const PACKAGES = [
  '@prisma/adapter-pg@7.10.1',
  '@prisma/client@7.10.1',
  '@types/pg@8.23.1',
  'dataloader@2.2.3',
  'drizzle-orm@0.45.4',
  'mongoose@9.13.7',
  'pg@8.23.1',
  'postgres@4.4.0',
  'prisma@7.10.1',
  'sequelize@6.37.8',
]
const EXAMPLES = ['pg', 'postgres.js', 'Drizzle', 'Prisma', 'Mongoose', 'Sequelize', 'DataLoader']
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

/** One line of the output of a program in `recipes`. */
interface Comparison {
  /** `guide`, or a way that the guide warns of. Such a way must have a fault, which shows that the check can fail. */
  readonly recipe: string
  readonly check: string
  readonly fault: string | null
}

/** Runs a file of the project, and resolves with its output. */
type RunProgram = (file: string, ...args: string[]) => Promise<string>

export const rows: NamedRun = checkRun({
  name: 'rows',
  about: 'cache the results of pg, postgres.js, Drizzle, Prisma, Mongoose, Sequelize and DataLoader',
  flags: {},
  packages: postgresPackages,
  check: async (_, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    symlinkSync(checkout, path.join(project, 'node_modules/quorate'))
    const guide = readPage('docs/guide/rows.md')
    await generatePrismaClient(guide, project)
    const mongod = await findMongod(directory)
    const data = path.join(directory, 'mongo-data')
    mkdirSync(data)
    const mongo = mongod === null ? null : await MongoServer.open(mongod, data)
    const titles = EXAMPLES.filter((title) => mongo !== null || title !== 'Mongoose')
    const cluster = await QuorateCluster.open({ nodes: 3, shards: 3, directory })
    for (const machine of cluster.machines) cluster.install(machine)
    try {
      mongo?.start()
      await cluster.start(SERVED_TIMEOUT_MS)
      const violations = await withPostgres(blockOf(guide, 'sql'), async (postgres) => {
        const servers = { ...postgres, MONGODB_URI: mongo?.uri, QUORATE_ENDPOINTS: cluster.endpoints.join() }
        const options = { cwd: project, env: { ...process.env, ...servers }, timeout: PROGRAM_TIMEOUT_MS }
        const run: RunProgram = (...args) => outputOf(process.execPath, args, options)
        return [
          ...checkTypes(guide, project),
          ...(await checkExamples(guide, titles, project, run)),
          ...(await checkShapes(project, run)),
          // This comes last, because it adds a product.
          ...(await checkRecipes(guide, titles, project, run)),
        ]
      })
      if (mongo === null && violations.length === 0)
        throw new UnsupportedEnvironmentError(
          'the other examples passed, but Mongoose needs mongod or micromamba on the PATH',
        )
      return violations
    } finally {
      await Promise.all([cluster.stop(), mongo?.kill()])
    }
  },
})

const exampleOf = (guide: string, title: string): string =>
  blockOf(guide.split(/^## /m).find((section) => section.startsWith(`${title}\n`)) ?? '', 'mjs')

async function generatePrismaClient(guide: string, project: string): Promise<void> {
  writeFileSync(path.join(project, 'schema.prisma'), blockOf(guide, 'prisma'))
  // Prisma generates ES modules for a project of this type.
  await runIn(project, 'npm', 'pkg', 'set', 'type=module')
  // Generating needs no schema engine, but Prisma downloads one unless it is given a path. The other variable turns off its telemetry.
  const env = { ...process.env, PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false', CHECKPOINT_DISABLE: '1' }
  const options = { cwd: project, env, timeout: PROGRAM_TIMEOUT_MS }
  await outputOf(process.execPath, ['node_modules/.bin/prisma', 'generate', '--no-hints'], options)
}

/** Compiles the examples, as a reader who pastes them into a TypeScript module would, and Prisma's client with them. */
function checkTypes(guide: string, project: string): string[] {
  for (const title of EXAMPLES) writeFileSync(path.join(project, `${title}.mts`), exampleOf(guide, title))
  return typeErrorsOf(
    project,
    EXAMPLES.map((title) => `${title}.mts`),
  )
}

const PRELUDE = `import { deepStrictEqual } from 'node:assert'
process.on('warning', (warning) => { if (warning.code?.startsWith('QUORATE')) throw warning })
`

/** Runs each example as the guide prints it. A line `EXPRESSION // => VALUE` must show that value, and Quorate must not warn. */
async function checkExamples(
  guide: string,
  titles: readonly string[],
  project: string,
  run: RunProgram,
): Promise<string[]> {
  const violations: string[] = []
  for (const title of titles) {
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

const parseLines = (output: string): unknown[] =>
  output
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line))

/** Turns an example, up to its first read, into a module that exports its constants and whose query can be replaced. */
function recipeOf(example: string): string {
  const [setup = ''] = example.split(/^await cached\(\w*\)$/m)
  const exported = setup
    .replace(/^const query =/m, 'export let query =')
    .replaceAll(/^const /gm, 'export const ')
  return `${PRELUDE}${exported}export const useQuery = (other) => { query = other }\n`
}

/** Runs each example with other queries and models than its own. */
async function checkRecipes(
  guide: string,
  titles: readonly string[],
  project: string,
  run: RunProgram,
): Promise<string[]> {
  cpSync(path.join(checkout, 'packages/client/suite/recipes'), path.join(project, 'recipes'), {
    recursive: true,
  })
  const violations: string[] = []
  for (const title of titles) {
    const file = `recipe-${title}.mjs`
    writeFileSync(path.join(project, file), recipeOf(exampleOf(guide, title)))
    try {
      for (const program of title === 'DataLoader' ? ['batches'] : ['secrets', 'compare']) {
        const comparisons = parseLines(await run(`recipes/${program}.mjs`, file, title)) as Comparison[]
        for (const { recipe, check, fault } of comparisons) {
          const name = `${title}, ${recipe === 'guide' ? 'as in the guide' : recipe}, ${check}`
          printLine(`${name}: ${fault ?? 'ok'}`)
          if (recipe === 'guide' && fault !== null) violations.push(`${name}: ${fault}`)
          if (recipe !== 'guide' && fault === null)
            violations.push(`${name}: the harm that the guide warns of does not show`)
        }
      }
    } catch (error) {
      violations.push(`the queries for ${title} failed: ${messageOf(error)}`)
    }
  }
  return violations
}

async function checkShapes(project: string, run: RunProgram): Promise<string[]> {
  cpSync(path.join(checkout, 'packages/client/suite/rows.mjs'), path.join(project, 'rows.mjs'))
  const outcomes = parseLines(await run('rows.mjs')) as Outcome[]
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
