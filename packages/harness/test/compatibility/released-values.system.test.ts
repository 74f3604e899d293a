// The codec of each release reads today's values as equal or refuses them, and writes the same bytes for the values that it accepts.
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { inspect } from 'node:util'
import { resolveCodec } from '@quorate/client'
import fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { type PackedRelease, packedReleases, unpackRelease } from '../../src/real/releases/released-build.ts'

const sample = (constraints: fc.ObjectConstraints): unknown[] =>
  fc.sample(fc.tuple(fc.anything({ key: fc.constantFrom('a', 'b', '7'), maxDepth: 2, ...constraints })), {
    seed: propertySeed(1),
    numRuns: 100,
  })

const plain = sample({
  values: [fc.string(), fc.maxSafeInteger(), fc.uint8Array(), fc.constantFrom(null, 0.5, 5n)],
})
const readable = [
  ...sample({ values: [fc.date(), fc.constantFrom(undefined, -0)] }),
  // The seconds of this date begin like a byte order mark.
  new Date(0xef_bb_bf_00 * 1_000),
]
/** The releases that fail on maps and sets. */
const withoutMaps: ReadonlySet<PackedRelease> = new Set(['507e88b', '02fa112', '66dfe779'])
const mapsAndSets = [new Map(), new Map([['a', 1]]), new Set(), { roles: [new Set(['admin'])] }]

/** Runs at the end of the release's module that has the codec, because the bundle does not export it. */
const SCRIPT = `;{
  const { inspect } = await import('node:util')
  const { json } = await import('node:stream/consumers')
  const codec = resolveCodec('msgpack')
  const orCode = (work) => { try { return work() } catch (error) { return error.code } }
  console.log(JSON.stringify((await json(globalThis.process.stdin)).map((hex) => {
    const read = () => decodeUserValue({ type: 'bytes', bytes: new Uint8Array(Buffer.from(hex, 'hex')) }, codec)
    return {
      read: orCode(() => inspect(read(), { depth: null })),
      written: orCode(() => Buffer.from(codec.encode(read())).toString('hex')),
    }
  })))
}`

/** Uses a process of its own, because the release would otherwise share msgpackr's extensions with today's client. */
function readWith(release: PackedRelease, stored: readonly string[]): { read: string; written: string }[] {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-values-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const dist = path.dirname(unpackRelease(release, directory).loadRun)
  const module = readdirSync(dist)
    .map((file) => path.join(dist, file))
    .find((file) => readFileSync(file, 'utf8').includes('function decodeUserValue('))
  if (module === undefined) throw new Error(`${release} has no decodeUserValue`)
  appendFileSync(module, SCRIPT)
  const env = { ...process.env, MSGPACKR_NATIVE_ACCELERATION_DISABLED: 'true' }
  const output = execFileSync(process.execPath, [module], {
    input: JSON.stringify(stored),
    encoding: 'utf8',
    env,
  })
  return JSON.parse(output) as { read: string; written: string }[]
}

test.each(packedReleases)(
  "the client of %s decodes today's values correctly or refuses them, and writes the same bytes",
  (release) => {
    const msgpack = resolveCodec('msgpack')
    const stored = [...plain, ...readable, ...mapsAndSets].map((value) =>
      Buffer.from(msgpack.encode(value)).toString('hex'),
    )
    const results = readWith(release, stored)
    expect(results.map(({ read }) => read)).toEqual([
      ...[...plain, ...readable].map((value) => inspect(value, { depth: null })),
      ...mapsAndSets.map((value) =>
        withoutMaps.has(release) ? 'VALUE_INVALID' : inspect(value, { depth: null }),
      ),
    ])
    expect(results.slice(0, plain.length).map(({ written }) => written)).toEqual(
      stored.slice(0, plain.length),
    )
  },
)
