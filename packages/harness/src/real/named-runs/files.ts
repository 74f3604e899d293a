// Exports a cluster and imports the file into an empty cluster (docs/operations/files.md, "How fast"). The verification never reads the
// file: it computes each key's expected value, and reads the second cluster with a client.
import { type Cache, connect, resolveCodec } from '@quorate/client'
import { statSync } from 'node:fs'
import path from 'node:path'
import { checkRun } from '../command-line/check-run.ts'
import { count, text, toggle, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'
import { runQuorate } from '../store/quorate-serve.ts'

const TIMEOUT_MS = 60_000
/** The number of keys that the run writes at once. */
const BATCH_SIZE = 2_000
const TTL_MS = 86_400_000
/**
 * The tolerance for an imported entry's expiry time. The entry may expire later by as long as the import took to write it, or earlier by
 * the tolerated clock skew.
 */
const [LATE_MS_MAX, EARLY_MS_MAX] = [20_000, 500]
const SHOWN_MAX = 10

const flags = {
  keys: count('number of keys', 1_000_000),
  shards: count('shards of the first cluster; the second has one more', 8),
  csv: toggle('use CSV, with only strings and numbers as values'),
  rate: text('passed as `--rate` to export and import', '0'),
}

type RunOptions = Values<typeof flags>

export const files: NamedRun = checkRun({
  name: 'files',
  about: 'time an export and import of 1,000,000 keys, and verify the result',
  flags,
  check: async (given, directory) => {
    const file = path.join(directory, given.csv ? 'keys.csv' : 'keys.jsonl')
    const deadlines = await withCluster(
      path.join(directory, 'first'),
      given.shards,
      async (cache, endpoints) => {
        const written = await fill(cache, given)
        await timed('export', file, endpoints, given)
        return written
      },
    )
    return withCluster(path.join(directory, 'second'), given.shards + 1, async (cache, endpoints) => {
      await timed('import', file, endpoints, given)
      return compare(cache, given, deadlines)
    })
  },
})

async function withCluster<Result>(
  directory: string,
  shards: number,
  work: (cache: Cache, endpoints: readonly string[]) => Promise<Result>,
): Promise<Result> {
  const cluster = await QuorateCluster.open({ nodes: 3, shards, directory })
  try {
    await cluster.start(TIMEOUT_MS)
    const cache = await connect(cluster.endpoints, { codec: 'raw', timeout: TIMEOUT_MS })
    try {
      return await work(cache, cluster.endpoints)
    } finally {
      await cache.close()
    }
  } finally {
    await cluster.kill()
  }
}

async function timed(
  command: string,
  file: string,
  endpoints: readonly string[],
  { keys, rate }: RunOptions,
): Promise<void> {
  const startedMs = performance.now()
  await runQuorate([command, file, '--rate', rate], endpoints)
  const seconds = (performance.now() - startedMs) / 1_000
  const megabytes = (statSync(file).size / 1e6).toFixed(1)
  printLine(
    `${command}: ${keys} keys, ${megabytes} MB in ${seconds.toFixed(1)} s, ${Math.round(keys / seconds)} a second`,
  )
}

const [msgpack, json] = [resolveCodec('msgpack'), resolveCodec('json')]
const padded = (at: number): string => `Grüße "${at}",\r\n`.padEnd(100, '.')
const bytesOf = (at: number): Uint8Array =>
  Uint8Array.from({ length: 64 }, (_, place) => (at >>> (place % 17)) + place)

/** The value generators that the keys use in rotation. They return values as a client with the `raw` codec sees them. */
const forCsv: readonly ((at: number) => number | Uint8Array)[] = [
  (at) => at,
  (at) => msgpack.encode(padded(at)),
  (at) => msgpack.encode(String(at)),
  (at) => msgpack.encode(`=A${at}`),
  (at) => msgpack.encode(at + 0.125),
  (at) => json.encode(padded(at)),
]
const forJson: typeof forCsv = [
  ...forCsv,
  (at) => msgpack.encode({ id: at, name: padded(at), tags: ['a', null] }),
  (at) => msgpack.encode({ id: 2n ** 63n + BigInt(at), ratio: Number.NaN }),
  (at) => msgpack.encode(bytesOf(at)),
  (at) => json.encode({ id: at, base64: 'AA==' }),
  bytesOf,
]

function valueOf(at: number, { csv }: RunOptions): number | Uint8Array {
  const kinds = csv ? forCsv : forJson
  return kinds[at % kinds.length]?.(at) ?? 0
}

/** One key in a hundred is not UTF-8. */
const keyOf = (at: number, { csv }: RunOptions): Buffer =>
  Buffer.from(`key:${at}${!csv && at % 100 === 0 ? '\xff' : ''}`, 'latin1')
const numberOf = (key: Uint8Array): number =>
  Number.parseInt(Buffer.from(key.subarray(4)).toString('latin1'), 10)

/** Writes all keys, and resolves with each key's deadline, or 0 if it has no TTL. */
async function fill(cache: Cache, given: RunOptions): Promise<Float64Array> {
  progress(`writing ${given.keys} keys`)
  const deadlines = new Float64Array(given.keys)
  const write = (at: number): Promise<unknown> =>
    at % 5 === 0
      ? cache.set(keyOf(at, given), valueOf(at, given), {
          ttl: TTL_MS + at,
          observer: ({ position }) => void (deadlines[at] = (position?.t ?? Number.NaN) + TTL_MS + at),
        })
      : cache.set(keyOf(at, given), valueOf(at, given))
  for (let from = 0; from < given.keys; from += BATCH_SIZE)
    await Promise.all(
      Array.from({ length: Math.min(BATCH_SIZE, given.keys - from) }, (_, at) => write(from + at)),
    )
  return deadlines
}

async function compare(cache: Cache, given: RunOptions, deadlines: Float64Array): Promise<string[]> {
  const violations: string[] = []
  const seen = new Uint8Array(given.keys)
  let [wrong, earliest, latest] = [0, 0, 0]
  for await (const { key, value, expiresAt = 0 } of cache.scan<number | Uint8Array>(new Uint8Array(0))) {
    const at = numberOf(key)
    const lateMs = expiresAt - (deadlines[at] ?? 0)
    const faults = [
      ...(seen[at] === 0 && keyOf(at, given).equals(key) ? [] : ['was never written']),
      ...(areEqual(value, valueOf(at, given)) ? [] : ['has the wrong value']),
      ...(lateMs >= -EARLY_MS_MAX && lateMs <= LATE_MS_MAX ? [] : [`expires ${lateMs} ms late`]),
    ]
    seen[at] = 1
    earliest = Math.min(earliest, lateMs)
    latest = Math.max(latest, lateMs)
    if (faults.length === 0) continue
    wrong += 1
    if (wrong <= SHOWN_MAX) violations.push(`${Buffer.from(key).toString()} ${faults.join(', and ')}`)
  }
  const found = seen.reduce((sum, one) => sum + one, 0)
  printLine(`compared ${found} keys: ${wrong} differ; expiry times shifted by ${earliest} to ${latest} ms`)
  return found === given.keys
    ? violations
    : [...violations, `${given.keys - found} keys are missing, for example key:${seen.indexOf(0)}`]
}

const areEqual = (one: number | Uint8Array, other: number | Uint8Array): boolean =>
  typeof one === 'number' || typeof other === 'number' ? one === other : Buffer.compare(one, other) === 0
