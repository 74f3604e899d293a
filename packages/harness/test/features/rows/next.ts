// Entries of Next.js, of which one was invalidated. No event may bring that one back, or detach the other one from its tag.
import { createCacheHandler, type IncrementalCacheHandler } from '@quorate/next'
import { createHash } from 'node:crypto'
import { expect } from 'vitest'
import { type App, TIMEOUT_MS } from '../app.ts'
import type { Row } from '../row.ts'

const kind = 'FETCH'

function row(name: string, prefix: string, body: Buffer): Row {
  // The handler turns failures into misses, which must not pass for lost data.
  const request = async <T>(
    { cache }: App,
    work: (handler: IncrementalCacheHandler) => Promise<T>,
  ): Promise<T> => {
    const errors: Error[] = []
    const Handler = createCacheHandler(cache, {
      prefix,
      timeout: TIMEOUT_MS,
      onError: (error) => errors.push(error),
    })
    const result = await work(new Handler({}))
    expect(errors).toEqual([])
    return result
  }
  const read = async (handler: IncrementalCacheHandler): Promise<unknown> => {
    const isIntact = async (key: string): Promise<boolean | null> => {
      const entry = await handler.get(key, { kind })
      return entry && body.equals(entry.value?.['body'] as Buffer)
    }
    const before = [await isIntact('invalidated'), await isIntact('fresh')]
    await handler.revalidateTag('post:2')
    return [...before, await isIntact('fresh')]
  }
  return {
    name,
    prefix,
    write: async (writer) => {
      await request(writer, async (handler) => {
        for (const key of ['invalidated', 'fresh']) await handler.get(key, { kind })
        await handler.set('invalidated', { kind, body: Buffer.from('old') }, { tags: ['post:1'] })
        await handler.set('fresh', { kind, body }, { tags: ['post:2'] })
        await handler.revalidateTag('post:1')
      })
      return (reader) => request(reader, read)
    },
    outcomes: { kept: [null, true, null], lost: [null, null, null] },
  }
}

export const nextJs: readonly Row[] = [
  row('Next.js', 'next:', Buffer.from('news')),
  row('Next.js, in chunks', 'gallery:', createHash('shake256', { outputLength: 600_000 }).digest()),
]
