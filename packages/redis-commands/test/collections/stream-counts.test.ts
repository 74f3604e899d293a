// A reader that gives a COUNT may take a shorter reply for the end of the stream, so it gets that many entries.
import { describe, expect, it } from 'vitest'
import { MapReply } from '@quorate/protocol'
import { exceededLimit, MemoryHost } from '../memory-host.ts'

const KEY = '{a}'

function streamOf(length: number, valueBytes: number): MemoryHost {
  const host = new MemoryHost().enlarge()
  const adds = Array.from({ length }, (_, at) => ['XADD', KEY, String(at + 1), 'job', 'x'.repeat(valueBytes)])
  host.run([['XGROUP', 'CREATE', KEY, 'g', '0', 'MKSTREAM'], ...adds], { isTransaction: true })
  host.large = null
  return host
}

function entriesIn(reply: unknown): unknown {
  return reply instanceof MapReply ? reply.entries[0]?.[1] : reply
}

const GROUP = ['XREADGROUP', 'GROUP', 'g', 'me']

describe.each([
  ['XREAD', ['XREAD'], '0'],
  ['XREADGROUP', GROUP, '>'],
  ["XREADGROUP of a consumer's history", GROUP, '0'],
])('%s', (_, command, id) => {
  const read = (count: number): string[] => [...command, 'COUNT', String(count), 'STREAMS', KEY, id]
  function prepared(length: number, valueBytes: number): MemoryHost {
    const host = streamOf(length, valueBytes)
    if (command === GROUP && id === '0')
      host.enlarge().send(...GROUP, 'COUNT', String(length), 'STREAMS', KEY, '>')
    host.large = null
    return host
  }

  it('returns 2,500 small entries in an ordinary program', () => {
    expect(entriesIn(prepared(2_600, 1).send(...read(2_500)))).toHaveLength(2_500)
  })

  it('needs a large program for entries that exceed an ordinary reply', () => {
    const host = prepared(100, 100_000)
    expect(exceededLimit(host.run([read(95)]))).not.toBeNull()
    expect(entriesIn(host.enlarge().send(...read(95)))).toHaveLength(95)
  })

  it("stops at a fifth of a large program's reply, so that a reader with any COUNT advances", () => {
    const host = prepared(60, 100_000).enlarge({ replyBytes: 20_000_000 })
    expect(entriesIn(host.send(...read(1_000)))).toHaveLength(39)
  })
})

it('XREADGROUP delivers only as many entries as fit into the log entry of a small node', () => {
  const host = streamOf(500, 1).enlarge({ entryBytes: 102_400 })
  expect(entriesIn(host.send(...GROUP, 'COUNT', '500', 'STREAMS', KEY, '>'))).toHaveLength(400)
})
