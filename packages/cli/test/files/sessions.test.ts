// An import signs no user in again.
import { resolveCodec } from '@quorate/client'
import { expect, test } from 'vitest'
import { CLOCK, imported, type Kept, msgpack, openStored } from '../support/stored-cache.ts'

const json = resolveCodec('json')
const cookie = { originalMaxAge: 60_000, path: '/' }
const session = { cookie, user: 'ada' }
const expiresAt = CLOCK + 60_000

const ofStores: Record<string, Kept> = {
  'session:a': { stored: json.encode(session), expiresAt },
  'session:b': { stored: json.encode({ user: 'ada', cookie }), expiresAt },
  'ended/session:c': { stored: 1, expiresAt },
  'login:d': { stored: json.encode(session), expiresAt },
  // connect-redis writes through the Redis port, and sets no deadline with `disableTTL`.
  '\0db2\0sess:e': { stored: msgpack.encode(JSON.stringify(session)) },
}
const ofUser: Record<string, Kept> = {
  'session:keynote': { stored: msgpack.encode({ room: 'A' }), expiresAt },
  'session:count': { stored: 2 },
  'sess:cookie': { stored: json.encode({ cookie: { flavour: 'ginger' } }), expiresAt },
  'help:cookies': { stored: msgpack.encode('set originalMaxAge'), expiresAt },
}

async function importOfExport(...flags: string[]) {
  const { out: file } = await openStored(Object.entries({ ...ofStores, ...ofUser })).type('export', '-')
  const target = openStored()
  const { code, out } = await imported(target, Buffer.from(file, 'latin1'), ...flags)
  return { code, out, keys: [...target.kept.keys()].toSorted() }
}

test("an import skips and counts what session stores wrote, but not a user's rows with such names", async () => {
  const { code, out, keys } = await importOfExport()
  expect([code, keys]).toEqual([0, Object.keys(ofUser).toSorted()])
  expect(out).toContain("5 left out: sessions; use --prefix ''")
  const checked = await importOfExport('--check', '-o', 'json')
  expect(JSON.parse(checked.out)).toMatchObject({ written: 4, sessions: 5, notTried: 0 })
})

test('an import includes the sessions that --prefix selects', async () => {
  expect((await importOfExport('--prefix', 'login:')).keys).toEqual(['login:d'])
  expect((await importOfExport('--prefix', '')).keys).toHaveLength(9)
})
