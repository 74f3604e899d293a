import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'

test('createNode throws on a runtime that is too old', () => {
  process.versions['deno'] = '2.8.3'
  onTestFinished(() => void delete process.versions['deno'])
  expect(() => createNode({ name: 'n1', dataDirectory: 'never-opened' })).toThrow('needs Deno 2.9')
})
