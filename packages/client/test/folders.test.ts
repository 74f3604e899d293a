// Holds the one direction of imports between the folders of the client.
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'

/** The folders and loose files of `src`, lowest first. Each imports only from itself and from those before it, types included. */
const folders = [
  'limits.ts',
  'runtime.ts',
  'values',
  'api',
  'time',
  'route',
  'observe',
  'calls',
  'scan',
  'near',
  'link',
  'locks',
  'dispatch',
  'compound',
  'admin',
  'tags',
  'fill',
  'watch',
  'answer-decoder.ts',
  'key-access.ts',
  'cache-options.ts',
  'tagged-reads.ts',
  'tagged-writes.ts',
  'read-through.ts',
  'clear-keys.ts',
  'many-keys.ts',
  'scan-values.ts',
  'tag-inspector.ts',
  'quorate-cache.ts',
  'connect',
  'index.ts',
]

const sources = path.resolve(import.meta.dirname, '../src')
const folderOf = (file: string): string => file.split('/')[0] ?? file

test('each source folder of the client imports only from lower folders', () => {
  const files = readdirSync(sources, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.replaceAll('\\', '/'))
  expect(new Set(files.map(folderOf))).toEqual(new Set(folders))
  const upward = files.flatMap((file) =>
    [...readFileSync(path.join(sources, file), 'utf8').matchAll(/ from '(\.[^']+)'/g)]
      .map(([, from = '']) => path.posix.join(path.posix.dirname(file), from))
      .filter((imported) => folderOf(imported) !== folderOf(file))
      .filter((imported) => folders.indexOf(folderOf(imported)) > folders.indexOf(folderOf(file)))
      .map((imported) => `${file} imports ${imported}`),
  )
  expect(upward).toEqual([])
})
