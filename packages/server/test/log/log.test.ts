import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { eventCodes, levelOf } from '../../src/log/event-codes.ts'
import { createLog, type EventLogOptions } from '../../src/log/log.ts'

async function logged(
  change: Partial<EventLogOptions>,
  ...events: Parameters<Awaited<ReturnType<typeof createLog>>>[0][]
) {
  let text = ''
  const log = await createLog({
    node: 'n1',
    pretty: false,
    color: false,
    level: 'info',
    write: (line) => (text += line),
    ...change,
  })
  for (const event of events) log(event)
  return text
}

test('a log event is one line of JSON with its level, time, node, code and fields', async () => {
  const line = await logged({}, { code: 'halted', error: new TypeError('a\nb'), at: 7n, group: 3 })
  expect(line.split('\n')).toHaveLength(2)
  expect(JSON.parse(line)).toEqual({
    level: 'error',
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/) as string,
    node: 'n1',
    code: 'halted',
    error: 'TypeError: a\nb',
    at: '7',
    group: 3,
  })
})

test('events below the log level are dropped, and an unknown code has the level info', async () => {
  const events = [{ code: 'scrubbed' }, { code: 'listening' }, { code: 'peer_lost' }, { code: 'new_one' }]
  const codes = async (level: EventLogOptions['level']) =>
    (await logged({ level }, ...events)).match(/(?<="code":")\w+/g) ?? []
  expect(await codes('debug')).toEqual(['scrubbed', 'listening', 'peer_lost', 'new_one'])
  expect(await codes('info')).toEqual(['listening', 'peer_lost', 'new_one'])
  expect(await codes('warn')).toEqual(['peer_lost'])
  expect(await codes('error')).toEqual([])
  expect(levelOf('constructor')).toBe('info')
})

test('the pretty format prints one line with the code and fields, in colour only on request', async () => {
  const event = { code: 'replica_created', group: 3 }
  const plain = await logged({ pretty: true }, event)
  expect(plain).toMatch(/^\[\d\d:\d\d:\d\d\.\d{3}\] INFO: replica_created \{"group":3\}\n$/)
  expect(await logged({ pretty: true, color: true }, event)).toContain('\u001b[')
})

test('both log formats escape control characters in text from a peer', async () => {
  const emitted = { code: 'peer_refused', reason: 'a\u001b[2J\u009b2J\r\u202Eb' }
  for (const pretty of [true, false]) {
    const line = await logged({ pretty }, emitted)
    expect(line).toContain(String.raw`a\u001b[2J\u009b2J\r\u202eb`)
    expect(line.split('\n')).toHaveLength(2)
  }
  expect(JSON.parse(await logged({}, emitted))).toMatchObject(emitted)
})

/** Returns the code of every event that the sources log. */
function loggedCodes(): string[] {
  const packages = path.resolve(import.meta.dirname, '../../..')
  const codes = ['node/src', 'server/src'].flatMap((name) => {
    const directory = path.join(packages, name)
    return readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => readFileSync(path.join(directory, file), 'utf8'))
      .flatMap((text) => [...text.matchAll(/\{\s+code: (?:\w+ \? )?'([a-z_]+)'(?: : '([a-z_]+)')?/g)])
      .flatMap(([, code, otherwise]) => [code, otherwise])
  })
  return [...new Set(codes.filter((code) => code !== undefined))].toSorted()
}

test('the list of event codes matches exactly the codes that the sources log', () => {
  expect(loggedCodes()).toEqual(Object.keys(eventCodes).toSorted())
})
