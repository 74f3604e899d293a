// What express-session, Keyv and unstorage keep through their adapters.
import type { Cache } from '@quorate/client'
import { QuorateSessionStore } from '@quorate/express-session'
import { QuorateKeyv } from '@quorate/keyv'
import { quorateDriver } from '@quorate/unstorage'
import type { SessionData } from 'express-session'
import { Keyv } from 'keyv'
import { promisify } from 'node:util'
import { createStorage, type Storage } from 'unstorage'
import type { Row } from '../row.ts'

const ada = { name: 'Ada' }
/** A plain object, as frameworks with their own session objects pass it. */
const signedIn = { cookie: { originalMaxAge: null }, user: 'ada' } as SessionData

function sessionsOf(cache: Cache, prefix: string) {
  const store = new QuorateSessionStore(cache, { prefix })
  return {
    save: () => promisify(store.set.bind(store))('id', signedIn),
    end: () => promisify(store.destroy.bind(store))('id'),
    read: () => promisify(store.get.bind(store))('id'),
  }
}

const session: Row = {
  name: 'express-session',
  prefix: 'session:',
  write: async (writer) => {
    await sessionsOf(writer.cache, 'session:').save()
    return ({ cache }) => sessionsOf(cache, 'session:').read()
  },
  outcomes: { kept: signedIn, lost: null },
}

/** A slow request saves the session after the user has signed out. The store has a prefix of its own. */
const endedSession: Row = {
  name: 'express-session, ended',
  prefix: 'login:',
  write: async (writer) => {
    await sessionsOf(writer.cache, 'login:').save()
    await sessionsOf(writer.cache, 'login:').end()
    return async ({ cache }) => {
      await sessionsOf(cache, 'login:').save()
      return sessionsOf(cache, 'login:').read()
    }
  },
  outcomes: { kept: null, lost: signedIn },
}

const keyvOptions = { namespace: 'users', throwOnErrors: true }

/** An entry that was cleared must never come back. */
function keyv(name: string, prefix: string, create: (cache: Cache) => Keyv, value: unknown = ada): Row {
  return {
    name,
    prefix,
    write: async (writer) => {
      const users = create(writer.cache)
      await users.set('cleared', 1)
      await users.clear()
      await users.set('ada', value)
      return async ({ cache }) => [await create(cache).get('ada'), await create(cache).get('cleared')]
    },
    outcomes: { kept: [value, undefined], lost: [undefined, undefined] },
  }
}

const storageOf = (cache: Cache): Storage => createStorage({ driver: quorateDriver(cache) })

const unstorage: Row = {
  name: 'unstorage',
  prefix: 'unstorage:',
  write: async (writer) => {
    await storageOf(writer.cache).setItem('users:ada', ada, { ttl: 3_600 })
    await storageOf(writer.cache).setItemRaw('picture', Buffer.from([137, 80]))
    return async ({ cache }) => [
      await storageOf(cache).getItem('users:ada'),
      await storageOf(cache).getItemRaw('picture'),
    ]
  },
  outcomes: { kept: [ada, Buffer.from([137, 80])], lost: [null, null] },
}

export const adapters: readonly Row[] = [
  session,
  endedSession,
  keyv('Keyv', 'keyv:users:', (cache) => new Keyv({ ...keyvOptions, store: new QuorateKeyv(cache) })),
  // Such keys do not begin with their namespace, so the prefix is the whole adapter's.
  keyv('Keyv without key prefixes', 'site:', (cache) => {
    const store = new QuorateKeyv(cache, { prefix: 'site' })
    return new Keyv({ ...keyvOptions, store, useKeyPrefix: false })
  }),
  keyv(
    'Keyv with Date, Map and Set',
    'unserialized:',
    (cache) => {
      const store = new QuorateKeyv(cache, { prefix: 'unserialized' })
      return Object.assign(new Keyv({ ...keyvOptions, store }), {
        serialize: undefined,
        deserialize: undefined,
      })
    },
    new Map([['logins', new Set([new Date(5)])]]),
  ),
  unstorage,
]
