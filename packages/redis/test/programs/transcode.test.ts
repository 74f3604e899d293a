// A transcoded reply has the same bytes as one that was decoded and encoded.
import {
  BigNumberReply,
  DoubleReply,
  encodeProgramReply,
  ErrorReply,
  MapReply,
  NestedMapReply,
  NULL_ARRAY,
  OK,
  PairsReply,
  type Reply,
  SetReply,
  VerbatimReply,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { TimeSlice } from '../../src/state/time-slice.ts'
import { type ProgramReplies, transcodeProgramReply } from '../../src/programs/transcode.ts'
import { encodeInParts, encodeReply, type RespVersion } from '../../src/protocol/reply.ts'
import { commandOf, replied, scriptedPort } from '../support/scripted-port.ts'
import { testRuntime } from '../support/test-runtime.ts'

const scalar = fc.oneof(
  fc.constantFrom(0, 9, 60, 65_000, 70_000).map((size) => Buffer.alloc(size, `${size}-`)),
  fc.integer(),
  fc.constantFrom<Reply>(
    null,
    NULL_ARRAY,
    OK,
    true,
    2n ** 62n,
    new DoubleReply('-1.5'),
    new ErrorReply('ERR a\r\nb'),
    new BigNumberReply('123'),
    new VerbatimReply(Buffer.from('txt:a')),
  ),
)

const { reply } = fc.letrec<{ reply: Reply }>((tie) => {
  const list = fc.array(tie('reply'), { maxLength: 3 })
  const pairs = fc.array(fc.tuple(tie('reply'), tie('reply')), { maxLength: 2 })
  return {
    reply: fc.oneof(
      { maxDepth: 3 },
      scalar,
      list,
      list.map((members) => new SetReply(members)),
      pairs.map((entries) => new MapReply(entries)),
      pairs.map((entries) => new NestedMapReply(entries)),
      pairs.map((entries) => new PairsReply(entries)),
    ),
  }
})

const message = { kind: 'channel', channel: Buffer.from('c'), payload: Buffer.from('p'), key: null } as const
const messages = [{ commandIndex: 0, message }]

const transcoded = async (
  replies: readonly Reply[],
  version: RespVersion,
  slice = new TimeSlice(testRuntime),
) =>
  (await transcodeProgramReply(encodeProgramReply({ type: 'ran', replies, messages }), [], {
    version,
    slice,
  })) as ProgramReplies

it('transcoding gives the bytes of decoding and encoding, for any replies in RESP2 and RESP3', async () => {
  await fc.assert(
    fc.property(
      fc.array(reply, { maxLength: 4 }),
      fc.constantFrom<RespVersion>(2, 3),
      async (replies, version) => {
        const result = await transcoded(replies, version)
        const bytes = Buffer.concat(encodeInParts(result.replies, version))
        expect([bytes.equals(encodeReply(replies, version)), result.messages]).toEqual([true, messages])
      },
    ),
    { numRuns: 300 },
  )
})

const members = Array.from({ length: 30_000 }, (_, at) => `member:${at}`)

it('transcoding offers to yield every thousand members, and makes only a few Buffers', async () => {
  const slice = new TimeSlice(testRuntime)
  const yields = vi.spyOn(slice, 'yieldIfOver')
  const [set = null] = (await transcoded([new SetReply(members)], 3, slice)).replies
  expect(yields.mock.calls.length).toBeGreaterThanOrEqual(29)
  expect(set).toMatchObject({ parts: { length: 3 } })
  expect(encodeReply(set, 3).equals(encodeReply(new SetReply(members), 3))).toBe(true)
})

it('EXEC returns long replies among short ones', async () => {
  const long = 'x'.repeat(300_000)
  const runProgram = async () => replied(new SetReply(members), [long, 'b'], 1)
  const { send } = scriptedPort({ runProgram }).connect()
  const commands = ['multi', 'smembers {a}s', 'mget {a}1 {a}2', 'scard {a}s', 'exec']
  let text = await send(...commands.map((one) => commandOf(...one.split(' '))))
  while (!text.endsWith(':1\r\n')) text += await send()
  expect(text.slice(text.indexOf('*')) === String(encodeReply([members, [long, 'b'], 1], 2))).toBe(true)
})
