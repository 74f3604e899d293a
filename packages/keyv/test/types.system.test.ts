// Compiles a small program against the declarations of the adapter, as a user's compiler does.
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { expect, test } from 'vitest'

test('the adapter satisfies Keyv’s TypeScript types', () => {
  const compiler = path.resolve(import.meta.dirname, '../../../node_modules/typescript/bin/tsc')
  const { status, stdout } = spawnSync(process.execPath, [compiler, '-p', `${import.meta.dirname}/types`])
  expect([status, stdout.toString()]).toEqual([0, ''])
})
