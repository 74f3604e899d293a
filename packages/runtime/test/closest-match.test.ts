import { expect, test } from 'vitest'
import { closestMatch } from '../src/closest-match.ts'

test('closestMatch suggests a similar word, and returns null if no word is similar', () => {
  expect(closestMatch('shard', ['id', 'shards'])).toBe('shards')
  expect(closestMatch('HTTP', ['http'])).toBe('http')
  expect(closestMatch('frobnicate', ['id', 'shards'])).toBe(null)
  expect(closestMatch('x', [])).toBe(null)
})
