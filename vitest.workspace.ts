// Vitest 4 no longer reads this name by itself: every script passes `--config vitest.workspace.ts`.
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { parseTier, selectTests } from './scripts/test-tiers.ts'

const tier = parseTier(process.env['TEST_TIER'])
const packages = readdirSync(new URL('packages', import.meta.url))
const propertySeed = fileURLToPath(new URL('scripts/property-seed.ts', import.meta.url))

// Packages whose tests change the environment or the clock of their process. Those of the others share what they import: to load it for
// each file takes longer than most tests.
const CHANGE_THEIR_PROCESS = new Set(['cli', 'runtime'])

// `extends: true` matters: a project given as a glob string does not inherit the conditions and then tests run on
// whatever `dist` holds. `ssr.resolve` matters: `resolve.conditions` has no effect on tests in the node environment.
const project = (name: string, kind: 'unit' | 'system') => ({
  extends: true as const,
  root: `packages/${name}`,
  test: {
    name: `${name}:${kind}`,
    ...selectTests(name, kind, tier),
    // Real processes and clocks: one file at a time, after everything that only computes.
    ...(kind === 'system'
      ? { fileParallelism: false, sequence: { groupOrder: 1 }, testTimeout: 120_000, hookTimeout: 90_000 }
      : // Properties compute for seconds; on a busy machine that is no failure.
        {
          testTimeout: 60_000,
          hookTimeout: 60_000,
          setupFiles: [propertySeed],
          isolate: CHANGE_THEIR_PROCESS.has(name),
        }),
  },
})

export default defineConfig({
  ssr: { resolve: { conditions: ['quorate-source', 'module', 'node', 'development|production'] } },
  test: {
    maxWorkers: 2,
    coverage: { include: ['packages/*/src/**/*.ts'], reporter: ['text-summary', 'html'] },
    projects: packages.flatMap((name) => [project(name, 'unit'), project(name, 'system')]),
  },
})
