import { storedKey } from '@quorate/redis-commands'
import { expect, it } from 'vitest'
import { seesNotification } from '../../src/pubsub/visible-notifications.ts'

it.each([
  { port: 'plain', database: 16, number: 0, sees: true },
  { port: 'plain', database: 17, number: 1, sees: true },
  { port: 'plain', database: 0, number: 0, sees: false },
  { port: 'cluster', database: 16, number: 0, sees: false },
  { port: 'cluster', database: 0, number: 0, sees: true },
  // Only a leader of 0.12.0 sends these two.
  { port: 'plain', database: 16, number: 16, sees: false },
  { port: 'cluster', database: 17, number: 17, sees: false },
])(
  'a client of the $port port sees a change of the stored database $database under the number $number: $sees',
  ({ port, database, number, sees }) => {
    const message = {
      key: storedKey(database, Buffer.from('k')),
      channel: Buffer.from(`__keyspace@${number}__:k`),
    }
    expect(seesNotification(port === 'cluster', message)).toBe(sees)
  },
)
