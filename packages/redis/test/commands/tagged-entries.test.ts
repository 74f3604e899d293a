// The port cannot check tags, so no command shows the value of a tagged entry (docs/guide/tags.md).
import { connect } from '@quorate/client'
import { pinnedDatabases } from '@quorate/protocol'
import { taggedEntry } from '@quorate/redis-commands'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { startNodes } from '../support/node-ports.ts'

const READS = [
  'GET k',
  'GETEX k',
  'GETDEL k',
  'GETSET k v',
  'SET k v GET',
  'STRLEN k',
  'GETRANGE k 0 -1',
  'APPEND k v',
  'SETRANGE k 0 v',
  'GETBIT k 0',
  'BITCOUNT k',
  'INCR k',
  'INCRBYFLOAT k 1',
]

it.each([
  ['a string', 'secret'],
  ['an integer', 7],
  ['a large string', 'x'.repeat(1_100_000)],
])('a command that reads %s with tags answers WRONGTYPE, and changes nothing', async (_, value) => {
  const { cluster, open } = await startNodes(['n1'])
  const { clock, timers } = cluster.time
  const runtime = { clock, timers, random: createSeededRandom(1), network: cluster.hub.networkFor('client') }
  const cache = await cluster.wait(connect([clientAddress('n1')], { runtime }))
  const database = cache.keyspace(Buffer.from(pinnedDatabases[0]?.prefix ?? []).toString())
  await cluster.wait(database.set('k', value, { tags: ['tag'] }))
  const { ask } = await open({ port: 'plain' })
  await ask('SET plain 1')
  for (const command of READS) expect(await ask(command), command).toEqual([`-${taggedEntry.text}`])
  expect(await ask(`EVAL "return redis.call('GET', KEYS[1])" 1 k`)).toEqual([
    expect.stringMatching(/^-WRONGTYPE/),
  ])
  expect(await ask('MGET k plain')).toEqual(['*2', '$-1', '1'])
  expect(await ask('RPUSH list k', 'SORT list BY nosort GET *')).toEqual([':1', '*1', '$-1'])
  expect(await ask('EXISTS k', 'OBJECT ENCODING k')).toEqual([':1', 'raw'])
  expect(await cluster.wait(database.get('k'))).toBe(value)
  expect(await ask('SET k new', 'GET k')).toEqual(['+OK', 'new'])
})
