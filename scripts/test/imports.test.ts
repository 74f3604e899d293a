// Checks the one direction of imports (docs/internals/architecture.md, "Packages") in sources and manifests.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf, packageNames, packages } from './imports-of.ts'

/** Which of our packages the sources of a package may import. */
const allowed: Record<string, readonly string[]> = {
  runtime: [],
  raft: [],
  lua: [],
  'redis-commands': ['lua', 'protocol'],
  protocol: ['raft'],
  'state-machine': ['protocol'],
  cluster: ['protocol', 'raft', 'state-machine'],
  storage: ['raft', 'runtime'],
  transport: ['protocol', 'runtime'],
  // A tool for operators and tests. No other package needs its libraries while it runs.
  certificates: [],
  node: ['cluster', 'redis-commands', 'protocol', 'raft', 'runtime', 'state-machine', 'storage', 'transport'],
  client: ['protocol', 'runtime', 'transport'],
  testing: ['client', 'node', 'protocol', 'runtime', 'storage', 'transport'],
  inspection: ['client', 'node', 'protocol', 'transport'],
  // It runs in a browser.
  dashboard: ['inspection'],
  // The server composes a process of real parts, so it names each of them.
  server: [
    'client',
    'dashboard',
    'inspection',
    'lua',
    'node',
    'protocol',
    'redis',
    'redis-commands',
    'runtime',
    'storage',
    'transport',
  ],
  cli: [
    'certificates',
    'client',
    'dashboard',
    'inspection',
    'lua',
    'node',
    'protocol',
    'redis-commands',
    'runtime',
    'server',
    'transport',
  ],
  // It starts its servers as processes on the harness's machines, so that it measures what a user runs.
  bench: ['client', 'harness', 'node', 'dashboard', 'protocol'],
  // The checker is of use to anyone who has a history, so it knows nothing of ours.
  linearizability: [],
  redis: ['client', 'redis-commands', 'protocol', 'runtime'],
  keyv: ['client', 'protocol'],
  'express-session': ['client', 'protocol'],
  unstorage: ['client', 'protocol'],
  next: ['client', 'protocol'],
  harness: [
    'certificates',
    'cli',
    'client',
    'redis-commands',
    'linearizability',
    'node',
    'dashboard',
    'protocol',
    'raft',
    'redis',
    'runtime',
    'state-machine',
    'storage',
    'transport',
  ],
}
/** These are imported for their types alone: nothing of them is there at run time. */
const typesOnly: Record<string, readonly string[]> = {
  protocol: ['raft'],
  cluster: ['raft', 'state-machine'],
  storage: ['raft'],
  inspection: ['node'],
  server: ['dashboard'],
  cli: ['dashboard'],
  bench: ['node', 'dashboard'],
}

const ours = /^@quorate\/([^/]+)(\/.+)?$/
const names = Object.keys(allowed)

test('the import table lists every package', () => {
  expect(packageNames.toSorted()).toEqual(names.toSorted())
})

test('the package table in docs/internals/architecture.md matches the import table', () => {
  const page = readFileSync(path.join(packages, '../docs/internals/architecture.md'), 'utf8')
  const [section = ''] = /^## Packages$.*?^#/ms.exec(page) ?? []
  const namesIn = (text = ''): string[] => text.match(/[\w-]+/g)?.toSorted() ?? []
  const rows = [...section.matchAll(/^\| (`[^|]+)\|.*\|([^|]*)\|$/gm)].flatMap(([, first, last = '']) => {
    const [values, types] = last.split('types of')
    return namesIn(first).map((name) => [name, { values: namesIn(values), types: namesIn(types) }])
  })
  const expected = Object.entries(allowed).map(([name, imported]) => {
    const types = typesOnly[name] ?? []
    const values = imported.filter((other) => !types.includes(other))
    return [name, { values: values.toSorted(), types: types.toSorted() }]
  })
  expect(Object.fromEntries(rows)).toEqual(Object.fromEntries(expected))
})

const isBundling = (name: string, from: string): boolean =>
  name === 'redis' && from === '@quorate/client/bundles'

test.each(names)(
  '%s imports only the packages that the import table allows, and only by package name',
  (name) => {
    const wrong = importsOf(name, 'src').filter(({ from, typeOnly }) => {
      const match = ours.exec(from)
      if (match === null) return from.startsWith('../') && path.posix.normalize(from).includes('packages')
      const [, imported = '', deep] = match
      if (!allowed[name]?.includes(imported)) return true
      if (deep !== (name === 'dashboard' ? '/browser' : undefined) && !isBundling(name, from)) return true
      return !typeOnly && (typesOnly[name] ?? []).includes(imported)
    })
    expect(wrong).toEqual([])
  },
)

test.each(names)('the relative imports of %s stay inside its own sources', (name) => {
  const outside = importsOf(name, 'src').filter(
    ({ file, from }) =>
      from.startsWith('.') &&
      path.posix.normalize(path.posix.join(path.dirname(file), from)).startsWith('..'),
  )
  expect(outside).toEqual([])
})

test.each(names)(
  'the manifest of %s lists every package that its sources import, and no package that the table forbids',
  (name) => {
    const manifest = JSON.parse(readFileSync(path.join(packages, name, 'package.json'), 'utf8')) as {
      dependencies?: Record<string, string>
      devDependencies?: Record<string, string>
    }
    const declared = Object.keys(manifest.dependencies ?? {}).flatMap((dependency) => {
      const match = ours.exec(dependency)
      return match?.[1] === undefined ? [] : [match[1]]
    })
    const imported = importsOf(name, 'src').flatMap(({ from }) => ours.exec(from)?.[1] ?? [])
    expect(declared.filter((dependency) => !allowed[name]?.includes(dependency))).toEqual([])
    expect([...new Set(imported)].filter((dependency) => !declared.includes(dependency))).toEqual([])
  },
)

test.each(names)('the tests of %s use deep imports only for conformance suites', (name) => {
  const deep = importsOf(name, 'test').filter(({ from }) => {
    const match = ours.exec(from)
    return match?.[2] !== undefined && match[2] !== '/conformance' && !isBundling(name, from)
  })
  expect(deep).toEqual([])
})

test('only the bench package imports the harness', () => {
  const importers = names
    .filter((name) => name !== 'harness')
    .filter((name) =>
      [...importsOf(name, 'src'), ...importsOf(name, 'test')].some(({ from }) =>
        from.startsWith('@quorate/harness'),
      ),
    )
  expect(importers).toEqual(['bench'])
})
