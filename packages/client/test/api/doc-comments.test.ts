// Editors show the comment of a method to its users, so every method has one.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** Returns the members of an interface that have no comment. */
function uncommented(file: string, name: string, membersMin: number): string[] {
  const text = readFileSync(new URL(`../../src/${file}`, import.meta.url), 'utf8')
  const body = text.split(`export interface ${name} {`)[1]?.split('\n}\n')[0] ?? ''
  const lines = body.split('\n').slice(1)
  const members = lines.flatMap((line, at) => (/^ {2}[a-z]/.test(line) ? [at] : []))
  expect(members.length).toBeGreaterThanOrEqual(membersMin)
  return members.filter((at) => !lines[at - 1]?.trim().endsWith('*/')).map((at) => lines[at]?.trim() ?? '')
}

test.each([
  ['api/cache.ts', 'Cache extends AsyncDisposable, Collections, Counting, Locking, Tagging', 13],
  ['api/admin.ts', 'Admin', 13],
  ['api/keyspace.ts', 'Keyspace<Value> extends Collections<Value>, Counting, Locking, Tagging', 13],
  ['api/counting.ts', 'Counting', 1],
  ['api/tags.ts', 'Tagging', 3],
  ['api/lock.ts', 'Locking', 4],
])('every member of the interface in %s (%s) has a doc comment', (file, name, membersMin) => {
  expect(uncommented(file, name, membersMin)).toEqual([])
})
