import { expect, test } from 'vitest'
import { searchFor } from '../src/hot.ts'
import { linkTo, parseRoute } from '../src/route.ts'

test('a link leads back to its view and parameters', () => {
  const query = { match: 'a&b=#?/ %\né' }
  expect(parseRoute(linkTo('keys', { ...query, cursor: '' }))).toEqual({ view: 'keys', query })
})

test('an unknown address leads to the overview', () => {
  for (const hash of ['', '#/constructor', '#%']) expect(parseRoute(hash).view).toBe('overview')
})

test('a hot key links to a search for exactly its bytes', () => {
  expect(['é:*', '0x41ff', '0x41', '\0db3\0a'].map(searchFor)).toEqual([
    { db: '', match: 'é:\\x2a' },
    { db: '', match: '\\x41\\xff' },
    { db: '', match: '0x41' },
    { db: 'all', match: '\\x00db3\\x00a' },
  ])
})
