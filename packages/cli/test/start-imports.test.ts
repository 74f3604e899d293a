// Every command pays for what `main.ts` imports statically.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** Returns the packages and files that a source file loads at once. Imports of types alone load nothing. */
function staticImports(file: URL, found = new Set<string>()): Set<string> {
  for (const [, name] of readFileSync(file, 'utf8').matchAll(
    /^(?:import|export) (?!type )[^'=(]*'(.+)'$/gm,
  )) {
    const target = name.startsWith('.') ? new URL(name, file).href : name
    if (found.has(target)) continue
    found.add(target)
    if (name.startsWith('.')) staticImports(new URL(target), found)
  }
  return found
}

test('the Redis commands and their Lua engine are not loaded at the start of a command', () => {
  const imports = staticImports(new URL('../src/main.ts', import.meta.url))
  expect(imports).toContain(new URL('../src/database-option.ts', import.meta.url).href)
  expect(imports).not.toContain('@quorate/redis-commands')
})
