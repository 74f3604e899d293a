import { expect, test } from 'vitest'
import { runtimeRefusal } from '../src/index.ts'

test.each([
  [{ node: '20.20.2' }, 'Node 26 or newer: this is 20.20.2'],
  [{ node: '25.9.0' }, 'Node 26 or newer: this is 25.9.0'],
  [{ node: '24.15.0', deno: '2.8.3' }, 'Deno 2.9 or newer: this is 2.8.3'],
  [{ node: '24.3.0', bun: '1.4.9' }, 'Bun 1.5 or newer: this is 1.4.9'],
])('Quorate refuses %j, and names the version that it needs', (versions, needed) => {
  expect(runtimeRefusal(versions)).toBe(`Quorate needs ${needed}`)
})

test.each([
  { node: '26.0.0' },
  { node: '27.0.0' },
  { node: '26.3.0', deno: '2.9.0' },
  { node: '26.3.0', deno: '2.10.0' },
  { node: '26.3.0', deno: '3.0.0+1a2b3c4' },
  { node: '26.3.0', bun: '1.5.0' },
])('Quorate accepts %j', (versions) => {
  expect(runtimeRefusal(versions)).toBeNull()
})

test('a caller can demand a later minor version of Node', () => {
  const refusals = ['26.0.0', '26.1.0'].map((node) => runtimeRefusal({ node }, '26.1'))
  expect(refusals).toEqual(['Quorate needs Node 26.1 or newer: this is 26.0.0', null])
})
