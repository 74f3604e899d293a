import { parseKeyspaceEvents } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { KeyspaceNotifier } from '../../src/shard/keyspace-notifier.ts'

const setOf = (key: string, version: number) => ({
  kind: 'set',
  key: Buffer.from(key),
  version,
  value: null,
  before: 'nothing',
  after: 'value',
  deadline: 0,
})

it("a program's events replace only its own changes, and wait for the near caches of their keys, even of an unchanged one", () => {
  const heard: string[] = []
  const awaited: string[] = []
  let release = (): void => undefined
  const notify = ({ messages }) => {
    for (const { payload, key } of messages) heard.push(`${String(payload)} ${String(key)}`)
  }
  const pass = (commands: Uint8Array[][], held: { release: () => void }): void => {
    awaited.push(...commands.flat().map((key) => Buffer.from(key).toString()))
    ;({ release } = held)
  }
  const notifier = new KeyspaceNotifier(
    { broker: { events: parseKeyspaceEvents('KA'), notify } },
    { current: { term: 1, pass } },
  )
  const events = {
    list: [
      { event: 'append', name: 'named' },
      { event: 'del', name: 'unchanged' },
    ],
  }
  // The first program ran while notifications were off, and the last is a retry with the position of its stored reply.
  notifier
    .withEvents({ answers: () => undefined }, [{}, { events }, {}])
    .answers([5, 6, 2].map((version) => ({ type: 'applied', position: { version } })))
  notifier.applied({
    changes: [setOf('earlier', 5), setOf('named', 6), setOf('native', 7)],
    clock: 1,
    appliedTerm: 1,
  })
  expect(heard).toEqual([])
  expect(awaited).toContain('unchanged')
  release()
  expect(heard).toEqual(['set earlier', 'append named', 'del unchanged', 'set native'])
})
