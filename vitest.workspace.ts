// Vitest does not read this name by itself: every script passes `--config vitest.workspace.ts`.
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { pathOf, parsePart, parseTier, selectTests } from './scripts/test-tiers.ts'

const tier = parseTier(process.env['TEST_TIER'])
const part = parsePart(process.env['TEST_PART'])
const packages = readdirSync(new URL('packages', import.meta.url), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name)
const script = (name: string): string => fileURLToPath(new URL(`scripts/${name}`, import.meta.url))

// The unit tests of a package share a process and what they import: to load that for each file takes longer than most tests. Those of
// `runtime` replace functions of `node:fs`, and its modules remember what these have returned.
const ISOLATED = 'runtime'
// One of its tests loads a module twice, which only Vitest's own loader can do.
const ALWAYS_TRANSFORMED = 'transport'
// These packages' tests run whole nodes. In a tier they share their processes too, so that V8 loads and optimizes a node's code only once.
// `--project` needs a project for each package.
const JOINED =
  tier === undefined || process.argv.some((argument) => argument.startsWith('--project'))
    ? []
    : [
        'cli',
        'redis-commands',
        'express-session',
        'harness',
        'inspection',
        'keyv',
        'next',
        'node',
        'redis',
        'server',
        'testing',
        'unstorage',
      ]

// Properties compute for seconds, and in the background they get only the time that other tests leave.
const UNIT_TIMEOUT_MS = part === 'background' ? 360_000 : 60_000

// Node 26 can abort in a fast API call; `avoidFastApiCalls` in the server says why.
const FLAGS = ['--no-turbo-fast-api-calls']

const UNIT_FLAGS = [
  ...FLAGS,
  // Clusters in memory allocate many short-lived objects. With a large semi-space, most die before the garbage collector copies them.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
]

type Kind = 'unit' | 'system'

const optionsOf = (name: string, kind: Kind) =>
  kind === 'unit'
    ? {
        testTimeout: UNIT_TIMEOUT_MS,
        hookTimeout: UNIT_TIMEOUT_MS,
        setupFiles: [script('property-seed.ts'), script('test-cleanup.ts'), script('test-assertions.ts')],
        isolate: name === ISOLATED,
        execArgv: UNIT_FLAGS,
      }
    : // Real processes and clocks: one file at a time, after everything that only computes.
      {
        execArgv: FLAGS,
        fileParallelism: false,
        sequence: { groupOrder: 1 },
        testTimeout: 120_000,
        hookTimeout: 90_000,
      }

// `ssr.resolve` matters: `resolve.conditions` has no effect on tests in the node environment. Vite's default has the condition `module`, which
// is for bundlers: with it, Node would load a build of the OpenTelemetry API that it cannot run.
const ssr = { resolve: { conditions: ['node', 'development|production'] } }
// In a tier, Node loads the packages' sources itself, and Vite transforms only the tests. Watch mode and coverage need Vite's modules.
const loadedByNode = { server: { deps: { external: [/\/packages\/[^/]+\/src\//] } } }
// Node keeps there what it has stripped of types and compiled, for the workers and for the programs that tests start.
process.env['NODE_COMPILE_CACHE'] ??= path.join(import.meta.dirname, 'node_modules/.cache/tests')

function project(name: string, kind: Kind) {
  return {
    root: pathOf(name),
    ssr,
    test: {
      name: `${name}:${kind}`,
      ...selectTests(name, kind, tier, part),
      ...optionsOf(name, kind),
      ...(tier !== undefined && name !== ALWAYS_TRANSFORMED && loadedByNode),
    },
  }
}

const joinedPatterns = (list: 'include' | 'exclude'): string[] =>
  JOINED.flatMap((name) => selectTests(name, 'unit', tier, part)[list].map((pattern) => `${name}/${pattern}`))

function joinedProject() {
  const { test, ...rest } = project('packages', 'unit')
  return {
    ...rest,
    root: 'packages',
    test: { ...test, include: joinedPatterns('include'), exclude: joinedPatterns('exclude') },
  }
}

const kinds: readonly Kind[] = ['unit', 'system']

export default defineConfig({
  test: {
    maxWorkers: 2,
    coverage: { include: ['packages/*/src/**/*.ts'], reporter: ['text-summary', 'html'] },
    projects: [...packages, 'scripts']
      .flatMap((name) =>
        kinds
          .filter((kind) => kind === 'system' || !JOINED.includes(name))
          .map((kind) => project(name, kind)),
      )
      .concat(joinedProject())
      .filter(({ test }) => test.include.length > 0),
  },
})
