import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { runtimeRefusal } from '../../src/lifecycle/runtime-version.ts'

test.each([
  [{ node: '20.20.2' }, 'Node 26 or newer: this is 20.20.2'],
  [{ node: '25.9.0' }, 'Node 26 or newer: this is 25.9.0'],
  [{ node: '24.15.0', deno: '2.8.3' }, 'Deno 2.9 or newer: this is 2.8.3'],
  [{ node: '24.3.0', bun: '1.4.9' }, 'Bun 1.5 or newer: this is 1.4.9'],
])('a node refuses %j, and names the version that it needs', (versions, needed) => {
  expect(runtimeRefusal(versions)).toBe(`a Quorate node needs ${needed}`)
})

test.each([
  { node: '26.0.0' },
  { node: '27.0.0' },
  { node: '26.3.0', deno: '2.9.0' },
  { node: '26.3.0', deno: '2.10.0' },
  { node: '26.3.0', deno: '3.0.0+1a2b3c4' },
  { node: '26.3.0', bun: '1.5.0' },
])('a node accepts %j', (versions) => {
  expect(runtimeRefusal(versions)).toBeNull()
})

test('createNode throws on a runtime that is too old', () => {
  process.versions['deno'] = '2.8.3'
  onTestFinished(() => void delete process.versions['deno'])
  expect(() => createNode({ name: 'n1', dataDirectory: 'never-opened' })).toThrow('needs Deno 2.9')
})
