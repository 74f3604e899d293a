// Compares today's frame codecs with those of the last release, which the harness keeps as a packed build. When you add a frame, filter it
// out of `directions` until the next release.
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { inspect, isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { unpackLastRelease } from '../../../harness/src/real/releases/released-build.ts'
import { type PackableValue, packFrame, unpackFrame } from '../../src/bytes/msgpack-frame.ts'
import * as protocol from '../../src/index.ts'
import { clientFrame, serverFrame } from '../support/client-arbitraries.ts'
import { generator, mutate } from '../support/mutate.ts'
import { peerFrame } from '../support/peer-arbitraries.ts'
import { slotFrame } from '../support/slot-request-arbitraries.ts'

type Codecs = typeof protocol
const current: Codecs = protocol
const { limits } = current
const SHORT = { depth: 4, maxArrayLength: 3, maxStringLength: 40 }

let directory: string
let released: Codecs

beforeAll(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-frames-'))
  unpackLastRelease(directory)
  // The bundler chose the names of the files, but kept those of the functions.
  const files = readdirSync(path.join(directory, 'dist')).map((file) => path.join(directory, 'dist', file))
  const chunk = files.find((file) => readFileSync(file, 'utf8').includes('function decodePeerFrame('))
  released = createRequire(import.meta.url)(chunk ?? assert.fail('the release has no codecs')) as Codecs
})

afterAll(() => rmSync(directory, { recursive: true }))

interface Direction {
  readonly name: string
  readonly frames: fc.Arbitrary<object>
  readonly encode: (codecs: Codecs, frame: never) => Uint8Array
  readonly decode: 'decodeClientFrame' | 'decodeServerFrame' | 'decodePeerFrame'
  /** How many MessagePack frames there are, counting each request and answer inside a frame. */
  readonly kinds: number
}

const newBusMessages = new Set(['late', 'lost', 'inquiry', 'skipped'])

/** The last release lacks those bus messages, the answer `undecided`, and the header in the answer to a `del`. */
const isNew = (
  frame: { replies?: { answers?: { result?: object }[] }[]; busMessages?: { type: string }[] } | null,
): boolean =>
  frame?.busMessages?.some(({ type }) => newBusMessages.has(type)) === true ||
  frame?.replies?.some(({ answers = [] }) =>
    answers.some(({ result = {} }) => 'header' in result || isDeepStrictEqual(result, { type: 'undecided' })),
  ) === true

const directions: readonly Direction[] = [
  {
    name: 'client frames',
    frames: clientFrame,
    encode: (codecs, frame) => codecs.encodeClientFrame(frame),
    decode: 'decodeClientFrame',
    kinds: 12,
  },
  {
    name: 'server frames',
    frames: serverFrame.filter((frame) => !isNew(frame)),
    encode: (codecs, frame) => codecs.encodeServerFrame(frame),
    decode: 'decodeServerFrame',
    kinds: 11,
  },
  {
    name: 'peer frames',
    // Some slot requests would otherwise be too rare to appear under every seed.
    frames: fc.oneof(peerFrame, slotFrame).filter((frame) => !isNew(frame)),
    encode: (codecs, frame) => codecs.encodePeerFrame(frame),
    decode: 'decodePeerFrame',
    kinds: 37,
  },
]

const withNext = (bounds: readonly number[]): number[] => bounds.flatMap((bound) => [bound, bound + 1])
const numbers = [
  Number.MAX_SAFE_INTEGER,
  ...withNext([
    0,
    100,
    255,
    limits.movedRows,
    limits.slots - 1,
    2 ** 32 - 1,
    limits.moveMax,
    limits.logIndexMax,
    limits.logTimeMsMax,
  ]),
].filter(Number.isSafeInteger)
const texts = [
  ...withNext([
    0,
    32,
    128,
    limits.nameBytes,
    limits.addressBytes,
    limits.messageBytes,
    limits.operationBytes,
  ]).map((length) => 'a'.repeat(length)),
  'é'.repeat(128),
  'A'.repeat(32),
  'constructor',
  'REMOVED',
  'assign',
  'cancel',
  'remove',
]
const binaries = withNext([0, 2, limits.slots / 8, limits.storedKeyBytes, 65_536 + limits.messageBytes]).map(
  (length) => new Uint8Array(length),
)
const counts = withNext([limits.earlierRuns, limits.configurationReplicas, limits.movedRows])
const otherTypes: readonly PackableValue[] = [null, true, false, 1, 'a', Uint8Array.of(1), []]

/** Yields copies of `value` in which one field has another type, or lies at or beyond a bound that some frame has. */
function* nearBounds(value: PackableValue): Generator<PackableValue> {
  yield* otherTypes
  if (typeof value === 'number') yield* numbers
  if (typeof value === 'string') yield* texts
  if (value instanceof Uint8Array) yield* binaries
  if (!Array.isArray(value)) return
  const items: readonly PackableValue[] = value
  yield* [items.slice(0, -1), [...items, 0], [...items, ...items]]
  for (const length of counts) yield Array.from({ length }, () => items[0] ?? 0)
  // The items of a list are alike, so two stand for all. No record has more than 16 fields.
  const isList = items.length > 16 || (items.length > 2 && items.every(Array.isArray))
  for (const [at, item] of (isList ? items.slice(0, 2) : items).entries())
    for (const other of nearBounds(item)) yield items.with(at, other)
}

/** Returns null if the function refuses its input as a bad frame. */
function unlessRefused<Result>(read: (bytes: Uint8Array) => Result, bytes: Uint8Array): Result | null {
  try {
    return read(bytes)
  } catch (error) {
    if ((error as { code?: unknown }).code === 'BAD_FRAME') return null
    throw error
  }
}

function kindOf(frame: object): string {
  const { type, request, answer } = frame as {
    type: string
    request?: { type?: string; action?: string }
    answer?: { type: string }
  }
  return `${type} ${request?.type ?? request?.action ?? answer?.type ?? ''}`
}

describe.each(directions)('$name', ({ frames, encode, decode, kinds }) => {
  /** Returns whether both decoders refused the bytes. */
  function assertDecodedAlike(bytes: Uint8Array): boolean {
    const before = unlessRefused<object>(released[decode], bytes)
    const now = unlessRefused<object>(current[decode], bytes)
    // `assert.deepEqual` would take minutes to print the difference between two long frames.
    if (!isDeepStrictEqual(now, before) && !(before === null && isNew(now)))
      assert.fail(`the release read ${inspect(before, SHORT)}, and this build reads ${inspect(now, SHORT)}`)
    return before === null
  }

  test('a frame has the bytes that it had in the last release, and damaged bytes are decoded or refused as they were', async () => {
    let refused = 0
    const property = fc.property(frames, fc.integer(), (frame, seed) => {
      const bytes = new Uint8Array(encode(current, frame as never))
      assert.deepEqual(bytes, new Uint8Array(encode(released, frame as never)))
      assert.equal(assertDecodedAlike(bytes), false)
      const draw = generator(seed)
      for (let run = 0; run < 10; run += 1) if (assertDecodedAlike(mutate(bytes, draw))) refused += 1
    })
    await fc.assert(property, { numRuns: 300 })
    expect(refused).toBeGreaterThan(600)
  })

  test('each field of each MessagePack frame has the type and the bounds that it had in the last release', async () => {
    // The frame with the most fields has no empty list and no nil, so it shows all the fields of its kind.
    const fullest = new Map<string, { type: number; fields: PackableValue[]; size: number }>()
    for (const frame of await fc.sample(frames, { numRuns: 2_500 })) {
      const bytes = encode(released, frame as never)
      const fields = unlessRefused(unpackFrame, bytes)
      if (!Array.isArray(fields)) continue
      assert.deepEqual(encode(current, frame as never), bytes)
      const size = fields.flat(4).filter((field) => field !== null).length
      if (size > (fullest.get(kindOf(frame))?.size ?? 0))
        fullest.set(kindOf(frame), { type: bytes[0] ?? 0, fields, size })
    }
    expect(fullest.size).toBe(kinds)
    for (const { type, fields } of fullest.values())
      for (const changed of nearBounds(fields))
        if (Array.isArray(changed)) assertDecodedAlike(packFrame(type, changed))
  })
})

test('a shard map with packed slots has the bytes that it had in the last release', async () => {
  const property = fc.property(
    serverFrame.filter((frame) => 'map' in frame),
    (frame) => {
      assert.deepEqual(
        current.encodeServerFrame(frame, 'packed'),
        released.encodeServerFrame(frame, 'packed'),
      )
    },
  )
  await fc.assert(property, { numRuns: 30 })
})

test('the last release accepts a hello that offers later versions, and chooses its own (decision 118)', () => {
  const hello = { type: 'hello', protocolMin: 1, protocolMax: 1_000, clusterId: null, features: 0 } as const
  expect(released.decodeClientFrame(current.encodeClientFrame(hello))).toEqual(hello)
  expect(released.negotiateProtocol(current.PROTOCOL_VERSION_MIN, hello.protocolMax)).toBe(3)
})
