// Tests the ways of installing and using the `quorate` package that are slow or need other packages from the registry. The everyday cases
// are covered by package.system.test.ts.
import { messageOf } from '@quorate/runtime'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { checkRun } from '../command-line/check-run.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { npmScenarios } from '../install/npm-scenarios.ts'
import { installInto, packPackage, runIn } from '../install/package.ts'
import { runtimeScenarios } from '../install/runtime-scenarios.ts'
import { type Scenario, USE, use } from '../install/scenario.ts'
import { testCacheSuite } from '../install/test-cache-suite.ts'
import { writeTypeProjects } from '../install/type-projects.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'

const PNPM = 'pnpm@12.31.0'
/** From version 6 on, TypeScript's node10 module resolution is either removed or requires `ignoreDeprecations`. */
const COMPILERS = ['5.0', '5.2', '5.4', '5.9', '6.0', '7.0', '7.1']

const TEST_CACHE_IMPORTS = `import assert from 'node:assert'
  import { createTestCache } from 'quorate/testing'`

const scenarios: Record<string, Scenario> = {
  ...npmScenarios,
  ...runtimeScenarios,
  'installed without running install scripts': async (folder, file) => {
    await installInto(folder, '--ignore-scripts', file)
    await use(folder)
  },
  'installed by pnpm': async (folder, file) => {
    mkdirSync(folder)
    writeFileSync(path.join(folder, 'package.json'), '{}')
    await runIn(folder, 'npx', '--yes', PNPM, 'add', '--ignore-scripts', file)
    await use(folder)
  },
  'installed alongside older versions of keyv, express-session and unstorage': (folder, file) =>
    installInto(folder, file, 'keyv@4', 'express-session@1.17', 'unstorage@1.10'),
  'used in a Jest test': async (folder, file) => {
    await installInto(folder, file, 'jest@30')
    const text = `const { connect } = require('quorate')
      const { createNode } = require('quorate/node')
      test('it', async () => {${USE}
        expect(value).toBe('value')
      }, 60_000)
      test('dates, maps and sets of both realms, also under fake timers', () => {
        jest.useFakeTimers()
        const codec = require('quorate').resolveCodec('msgpack')
        const row = new Map([['at', new Set([new Date()])]])
        expect(codec.decode(codec.encode([row, structuredClone(row)]))).toEqual([row, row])
      })`
    writeFileSync(path.join(folder, 'it.test.js'), text)
    const header = `const assert = require('node:assert')
      const { createTestCache } = require('quorate/testing')`
    writeFileSync(path.join(folder, 'memory.test.js'), testCacheSuite(header, 'jest.useFakeTimers()'))
    await runIn(folder, 'npx', 'jest', '--testTimeout=60000')
  },
  'used in a Vitest test': async (folder, file) => {
    await installInto(folder, file, 'vitest@4')
    const text = `import { connect } from 'quorate'
      import { createNode } from 'quorate/node'
      import { expect, test } from 'vitest'
      test('it', async () => {${USE}
        expect(value).toBe('value')
      }, 60_000)`
    writeFileSync(path.join(folder, 'it.test.js'), text)
    const header = `${TEST_CACHE_IMPORTS}; import { test, vi } from 'vitest'`
    writeFileSync(path.join(folder, 'memory.test.js'), testCacheSuite(header, 'vi.useFakeTimers()'))
    await runIn(folder, 'npx', 'vitest', 'run', '--testTimeout=60000')
  },
  'used in a node:test test': async (folder, file) => {
    await installInto(folder, file)
    const header = `${TEST_CACHE_IMPORTS}; import { mock, test } from 'node:test'`
    writeFileSync(path.join(folder, 'memory.test.mjs'), testCacheSuite(header, 'mock.timers.enable()'))
    await runIn(folder, process.execPath, '--test', 'memory.test.mjs')
  },
  'type-checked with and without @types/node': async (folder, file) => {
    const compilers = COMPILERS.map((version) => `typescript-${version}@npm:typescript@${version}`)
    await installInto(folder, file, '@types/node@20', ...compilers)
    for (const version of COMPILERS) {
      const projects = writeTypeProjects(path.join(folder, version), { types: [], skipDefaultLibCheck: true })
      const known = Number(version) < 6 ? projects : projects.filter((name) => !name.endsWith('node10'))
      // Only one project includes @types/node, because checking it takes longer than everything else.
      const beside = { types: ['node'], skipDefaultLibCheck: true }
      const last = writeTypeProjects(path.join(folder, `${version}-node`), beside).slice(-1)
      const compiler = path.join(folder, `node_modules/typescript-${version}/bin/tsc`)
      await runIn(folder, process.execPath, compiler, '-b', ...known, ...last)
    }
  },
}

export const install: NamedRun = checkRun({
  name: 'install',
  about:
    'test the package with npm 11 and 12, pnpm, Deno, Bun, Jest, Vitest and TypeScript; needs the registry',
  flags: {},
  operand: ['[part]', 'run only the scenarios whose name contains this text'],
  check: async (_, directory, [part = '']) => {
    const chosen = Object.entries(scenarios).filter(([name]) => name.includes(part))
    if (chosen.length === 0)
      throw new HarnessUsageError(`no scenario matches; choose from: ${Object.keys(scenarios).join('; ')}`)
    const file = await packPackage(directory)
    const failures: string[] = []
    for (const [name, scenario] of chosen) {
      const startedMs = performance.now()
      const failure = await scenario(path.join(directory, name.replaceAll(/\W+/g, '-')), file).then(
        () => null,
        textOf,
      )
      const took = `${((performance.now() - startedMs) / 1_000).toFixed(1)} s`
      printLine(`${failure === null ? 'ok    ' : 'FAILED'} ${name} (${took})`)
      if (failure !== null) failures.push(`${name}: ${failure}`)
    }
    return failures
  },
})

/**
 * Returns a failed command's error message plus its stdout. The message only includes stderr, but some tools explain failures on stdout.
 */
function textOf(error: unknown): string {
  const message = messageOf(error)
  return error instanceof Error && 'stdout' in error ? `${message}\n${String(error.stdout)}` : message
}
