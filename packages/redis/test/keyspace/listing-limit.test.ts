// New KEYS commands are refused only while running ones fail from overload.
import { inspect } from 'node:util'
import { QuorateError } from '@quorate/client'
import { expect, it } from 'vitest'
import { ListingLimit } from '../../src/keyspace/listing-limit.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

function createListings() {
  const limit = new ListingLimit()
  const running: ((code?: QuorateError['code']) => Promise<unknown>)[] = []
  const start = (): void => {
    const list = (): Promise<void> =>
      new Promise((resolve, reject) => {
        running.push((code) => {
          if (code === undefined) resolve()
          else reject(new QuorateError(code, 'not-done', 'a page failed'))
          return ended
        })
      })
    const ended: Promise<unknown> = limit.run(list).catch((error: unknown) => error)
  }
  return {
    /** Returns how many listings run afterwards. */
    offer: (count: number): number => {
      for (let offered = 0; offered < count; offered += 1) start()
      return running.length
    },
    end: (count: number, code?: QuorateError['code']) =>
      Promise.all(running.splice(0, count).map((end) => end(code))),
  }
}

it.each(['OVERLOADED', 'TIMEOUT'] as const)(
  '%s halves the listings, until they succeed or end',
  async (code) => {
    const { offer, end } = createListings()
    expect(offer(100)).toBe(100)
    await end(1, code)
    expect(offer(100)).toBe(99)
    await end(80)
    expect(offer(100)).toBe(60)
    await end(60)
    expect(offer(100)).toBe(100)
  },
)

it('a failure among few listings, or for another reason, sets no limit', async () => {
  const { offer, end } = createListings()
  offer(16)
  await end(1, 'TIMEOUT')
  expect(offer(100)).toBe(115)
  await end(1, 'NO_LEADER')
  expect(offer(100)).toBe(214)
})

it('after a failed page, a further KEYS is refused before it scans', async () => {
  const store = new ModelStore()
  const pages: ((error: Error) => void)[] = []
  store.scanKeys = async function* () {
    yield await new Promise<never>((_, reject) => void pages.push(reject))
  }
  const { send } = modelClient(store)
  const list = () => send('keys', '*').catch((error: unknown) => error)
  const [first] = Array.from({ length: 20 }, list)
  await expect.poll(() => pages.length).toBe(20)
  pages[0]?.(new QuorateError('OVERLOADED', 'not-done', 'a page failed'))
  await first
  store.scanKeys = () => expect.unreachable('scanned')
  expect(inspect(await list())).toContain('more KEYS commands run')
})
