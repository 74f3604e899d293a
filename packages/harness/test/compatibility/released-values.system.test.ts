// The codec of the last release reads today's values as equal, and writes the same bytes for them.
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { inspect } from 'node:util'
import { resolveCodec } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { unpackLastRelease } from '../../src/real/releases/released-build.ts'

const sample = (constraints: fc.ObjectConstraints): Promise<unknown[]> =>
  fc.sample(fc.tuple(fc.anything({ key: fc.constantFrom('a', 'b', '7'), maxDepth: 2, ...constraints })), {
    seed: propertySeed(1),
    numRuns: 100,
  })

const values = [
  ...(await sample({
    values: [fc.string(), fc.maxSafeInteger(), fc.uint8Array(), fc.constantFrom(null, 0.5, 5n)],
  })),
  ...(await sample({ values: [fc.date(), fc.constantFrom(undefined, -0)] })),
  // The seconds of this date begin like a byte order mark.
  new Date(0xef_bb_bf_00 * 1_000),
  new Map(),
  new Map([['a', 1]]),
  new Set(),
  { roles: [new Set(['admin'])] },
]

/** Runs at the end of the release's module that has the codec, because the bundle does not export it. */
const SCRIPT = `;{
  const { inspect } = await import('node:util')
  const { json } = await import('node:stream/consumers')
  const codec = resolveCodec('msgpack')
  console.log(JSON.stringify((await json(globalThis.process.stdin)).map((hex) => {
    const value = decodeUserValue({ type: 'bytes', bytes: new Uint8Array(Buffer.from(hex, 'hex')) }, codec)
    return {
      read: inspect(value, { depth: null }),
      written: Buffer.from(codec.encode(value)).toString('hex'),
    }
  })))
}`

/** Uses a process of its own, because the release would otherwise share msgpackr's extensions with today's client. */
function readWithRelease(stored: readonly string[]): { read: string; written: string }[] {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-values-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const dist = path.dirname(unpackLastRelease(directory).loadRun)
  const module = readdirSync(dist)
    .map((file) => path.join(dist, file))
    .find((file) => readFileSync(file, 'utf8').includes('function decodeUserValue('))
  if (module === undefined) throw new Error('the release has no decodeUserValue')
  appendFileSync(module, SCRIPT)
  const env = { ...process.env, MSGPACKR_NATIVE_ACCELERATION_DISABLED: 'true' }
  const output = execFileSync(process.execPath, [module], {
    input: JSON.stringify(stored),
    encoding: 'utf8',
    env,
  })
  return JSON.parse(output) as { read: string; written: string }[]
}

test("the client of the last release decodes today's values, and writes the same bytes", () => {
  const msgpack = resolveCodec('msgpack')
  const stored = values.map((value) => Buffer.from(msgpack.encode(value)).toString('hex'))
  expect(readWithRelease(stored)).toEqual(
    values.map((value, at) => ({ read: inspect(value, { depth: null }), written: stored[at] })),
  )
})
