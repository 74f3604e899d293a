// Tagged entries, of which one was invalidated. No event may bring that one back, or detach the other one from its tag.
import type { Keyspace } from '@quorate/client'
import type { App } from '../app.ts'
import type { Row } from '../row.ts'

const prefix = 'article:'
const articlesOf = ({ cache }: App): Keyspace<string> =>
  cache.keyspace(prefix, { tagScope: prefix, ttl: '1h' })

export const tagged: Row = {
  name: 'tagged entry',
  prefix,
  write: async (writer) => {
    await articlesOf(writer).set('1', 'invalidated', { tags: ['author:1'] })
    await articlesOf(writer).set('2', 'fresh', { tags: ['author:2'] })
    await articlesOf(writer).invalidate('author:1')
    return async (reader) => {
      const articles = articlesOf(reader)
      const found = await articles.getMany(['1', '2'])
      const has = [await articles.has('1'), await articles.has('2')]
      await articles.invalidate('author:2')
      return { before: [...found.values()], has, after: await articles.get('2') }
    }
  },
  outcomes: {
    kept: { before: ['fresh'], has: [false, true], after: undefined },
    lost: { before: [], has: [false, false], after: undefined },
  },
}
