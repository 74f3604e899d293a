import { expect, test } from 'vitest'
import { linkTo, parseRoute } from '../src/route.ts'

test('a link is parsed back into its view and parameters', () => {
  const query = { match: 'a&b=#?/ %\né' }
  expect(parseRoute(linkTo('keys', { ...query, cursor: '' }))).toEqual({ view: 'keys', query })
})

test('an unknown URL fragment opens the overview', () => {
  for (const hash of ['', '#/constructor', '#%']) expect(parseRoute(hash).view).toBe('overview')
})
