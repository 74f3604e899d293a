// Every command pays for what the bundle of the command line imports statically.
import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const dist = new URL('../../../dist/', import.meta.url)

/** Returns the libraries and files that a file of the bundle loads at once. */
function staticImports(file: string, found = new Set([file])): Set<string> {
  for (const [, name] of readFileSync(new URL(file, dist), 'utf8').matchAll(/^import (?:.* )?"(.+)";$/gm)) {
    if (found.has(name)) continue
    found.add(name)
    if (name.startsWith('.')) staticImports(name, found)
  }
  return found
}

test('the start of a command loads neither a node, nor the Redis commands, nor the libraries of a server', () => {
  const imports = staticImports('./cli.js')
  const chunks = ['./chunk-node.js', './chunk-storage.js', './chunk-lua.js', './chunk-redis-commands.js']
  expect(chunks.filter((name) => !existsSync(new URL(name, dist)))).toEqual([])
  expect(imports).toContain('./chunk-client.js')
  expect([...chunks, 'pino', 'prom-client', 'yaml'].filter((name) => imports.has(name))).toEqual([])
})
