import * as client from '@quorate/client'
import { expect, test } from 'vitest'
import * as next from '../src/index.ts'
import * as edge from '../src/main-edge.ts'
import { PAGE } from './site.ts'

test('the edge module has every export of quorate and quorate/next, because a missing export fails a build', () => {
  expect(Object.keys(edge).toSorted()).toEqual(Object.keys({ ...client, ...next }).toSorted())
})

test('in the edge runtime a client can be made and listened to, but its operations throw', async () => {
  const cache = await edge.connect()
  cache.on('error', () => undefined)
  const codec = edge.compressed()
  expect(() => codec.encode('value')).toThrow('needs Node.js')
  expect(() => cache.get('key')).toThrow("Quorate's get() needs Node.js")
})

test('in the edge runtime the handlers miss, and reject an invalidation', async () => {
  const Handler = edge.createCacheHandler()
  expect(await new Handler({}).get('/', PAGE)).toBeNull()
  await expect(new Handler({}).revalidateTag('news')).rejects.toThrow('needs Node.js')
  await expect(Handler.updateTags([])).resolves.toBeUndefined()
})
