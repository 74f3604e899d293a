// Bytes that may wait at the port for long keep no slab of Node's pool alive (rule 55).
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { expect, it } from 'vitest'
import { keptBytes } from '../../../node/test/support/kept-bytes.ts'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import type { Pipeline } from '../../src/dispatch/pipeline.ts'
import { watchKey } from '../../src/multi/placeholders.ts'
import type { Backpressure } from '../../src/server/backpressure.ts'
import type { LargeHolder } from '../../src/server/large-holder.ts'
import { ReplyWriter } from '../../src/server/reply-writer.ts'
import { RequestSource } from '../../src/server/request-source.ts'
import { SlowLog } from '../../src/state/slow-log.ts'
import { ModelStore } from '../support/model-store.ts'
import { commandOf, scriptedPort } from '../support/scripted-port.ts'

it('an open transaction keeps only the bytes of its commands', async () => {
  const { send, connection } = scriptedPort({}).connect()
  await send(commandOf('multi'), commandOf('set', 'a', '1'))
  await send(commandOf('set', 'b', '22'))
  const commands = connection.client.queue?.commands ?? []
  expect(commands.map(({ argv }) => argv.join(' '))).toEqual(['set a 1', 'set b 22'])
  expect(keptBytes(commands.flatMap(({ argv, args, keys }) => [argv, args, keys].flat()))).toBe(11)
})

it('a command that may block keeps only its own bytes, and no other command is copied', () => {
  const source = new RequestSource(1_000, { queue: null }, {} as Pipeline, {} as LargeHolder)
  source.push(Buffer.from(commandOf('blpop', 'jobs', '0') + commandOf('lpop', 'jobs')))
  const [blocking = [], other = []] = [source.parse(false)?.argv, source.parse(false)?.argv]
  expect([blocking.join(' '), keptBytes(blocking)]).toEqual(['blpop jobs 0', 10])
  expect(keptBytes(other)).toBeGreaterThanOrEqual(Buffer.poolSize)
})

it('WATCH keeps only the bytes of its key', async () => {
  const store = new ModelStore()
  store.write([['key', 1]])
  const { key } = await watchKey(store, Buffer.from('key'))
  expect([String(key), keptBytes([key])]).toEqual(['key', 3])
})

it('the slow log keeps only the bytes that it shows', () => {
  const log = new SlowLog()
  const request = requestOf([Buffer.from('get'), Buffer.from('key')])
  log.add(request, { address: '', name: '' }, { token: null, at: 0, durationMs: 0 })
  const argv = log.viewFor(null, Boolean, Boolean).entries()[0]?.argv ?? []
  expect([argv.join(' '), keptBytes(argv)]).toEqual(['get key', 6])
})

it("replies that join a socket's backlog keep only their own bytes", () => {
  const written: Buffer[] = []
  let resume: (() => void) | undefined
  const socket = new Duplex({
    writev: (chunks, done) => {
      for (const { chunk } of chunks) written.push(chunk as Buffer)
      resume = done
    },
  })
  const writer = new ReplyWriter(socket as Socket, {} as Backpressure, setImmediate, () => {})
  for (const turn of [['a'], ['b'], ['c', 'd']]) {
    for (const reply of turn) writer.add(Buffer.from(reply))
    writer.flush()
  }
  resume?.()
  expect([written.join(' '), keptBytes(written.slice(1))]).toEqual(['a b cd', 3])
})
