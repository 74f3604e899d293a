import { storedKey } from '@quorate/redis-commands'
import { expect, it } from 'vitest'
import { seesNotification } from '../../src/pubsub/visible-notifications.ts'

it.each([
  { mode: 'standalone', database: 16, number: 0, pattern: '__key*__:*', sees: true },
  { mode: 'standalone', database: 16, number: 16, pattern: '__key*__:*', sees: false },
  { mode: 'standalone', database: 16, number: 16, pattern: '__key*@16__:*', sees: true },
  { mode: 'standalone', database: 16, number: 16, pattern: null, sees: true },
  { mode: 'standalone', database: 0, number: 0, pattern: null, sees: false },
  { mode: 'ordinary', database: 16, number: 0, pattern: null, sees: false },
  { mode: 'ordinary', database: 17, number: 1, pattern: '*', sees: false },
  { mode: 'ordinary', database: 17, number: 17, pattern: '*', sees: true },
  { mode: 'ordinary', database: 0, number: 0, pattern: null, sees: true },
])(
  'a client in $mode mode with the pattern $pattern sees a change of database $database under the number $number: $sees',
  ({ mode, database, number, pattern, sees }) => {
    const message = {
      key: storedKey(database, Buffer.from('k')),
      channel: Buffer.from(`__keyspace@${number}__:k`),
    }
    expect(
      seesNotification(mode !== 'standalone', message, pattern === null ? null : Buffer.from(pattern)),
    ).toBe(sees)
  },
)
