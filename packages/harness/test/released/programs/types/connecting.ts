// The types of `connect`, its codecs, its errors and a test cache. The file is compiled, and never run.
import {
  type BytesAs,
  type Cache,
  type Client,
  type ClientRuntime,
  type CloseOptions,
  type Codec,
  type CodecName,
  compressed,
  connect,
  type ConnectOptions,
  type Duration,
  durationMs,
  type ErrorCode,
  type GetOrSetOptions,
  type KeyspaceOptions,
  type LimitOptions,
  type OperationEvent,
  type Outcome,
  type PemSource,
  QuorateError,
  resolveCodec,
  type RetryInvalidations,
  type SetOptions,
  type StoredClass,
  type StoredClasses,
  type TlsOptions,
  type TypedArrayClass,
  type WhenAway,
} from 'quorate'
import {
  createTestCache,
  type InterruptibleTestCache,
  type TestCache,
  type TestCacheOptions,
  type TestClient,
} from 'quorate/testing'

const codec: Codec = {
  encode: (value) => Buffer.from(String(value)),
  decode: (bytes): unknown => bytes.length,
}

const codecs: readonly (CodecName | Codec)[] = ['msgpack', 'json', 'raw', codec, resolveCodec('json')]

const connecting: ConnectOptions = {
  timeout: 5_000,
  codec: codecs[0] ?? 'json',
  nearCacheBytes: 2 ** 20,
  observer: ({ op, outcome, code, attempts, position }: OperationEvent) =>
    console.log(
      op.toUpperCase(),
      outcome === 'ok' ? position?.version : code?.toLowerCase(),
      attempts.toFixed(),
    ),
}

export const runtimeOf = (runtime: ClientRuntime): ConnectOptions => ({ ...connecting, runtime })

const ca: PemSource = 'certs/ca.pem'

const tls: TlsOptions = { ca }

export const closed: ConnectOptions = { tls, token: 'secret' }

const bytes: BytesAs = 'buffer'

const near: ConnectOptions = { lazy: true, bytes, nearCacheBytes: 2 ** 26, consistency: 'lease' }

export async function nearCache(): Promise<boolean | undefined> {
  const cache: Cache = await connect('quorate://127.0.0.1:7400', near)
  const shared: KeyspaceOptions = { consistency: 'lease', frozen: true, near: true, bytes }
  cache.keyspace('flags:', shared)
  const flags = cache.keyspace<{ isOn: boolean }>('flags:', { consistency: 'lease', frozen: true })
  const whenAway: WhenAway = 'fail'
  const loading: GetOrSetOptions = { ttl: 1_000, consistency: 'lease', whenAway }
  await cache.getOrSet('report', () => 1, loading)
  const isOn = (await flags.get('checkout'))?.isOn
  const closing: CloseOptions = { timeout: 5_000 }
  await cache.close(closing)
  return isOn
}

export async function durations(ttl: Duration = '10m'): Promise<number> {
  const scoped: ConnectOptions<Duration> = { timeout: '5s', tagScope: 'shop:' }
  const cache: Cache = await connect(scoped)
  const text: SetOptions<Duration> = { ttl }
  const numeric: SetOptions = { ttl: durationMs(ttl, 'ttl') }
  await cache.set('a', new Map([[1, new Date()]]), text)
  await cache.touch('a', '1.5h')
  cache.on('replaced', ({ error }) => console.error(error.code))
  await (await connect()).close()
  return (numeric.ttl ?? 0) + 1
}

export async function classes(): Promise<URL | undefined> {
  const url = { type: URL, encode: String, decode: (text) => new URL(text) } satisfies StoredClass<
    URL,
    string
  >
  const floats: TypedArrayClass = Float32Array
  const stored: StoredClasses = { URL: url, Float32Array: floats }
  const cache = await connect({ classes: stored, bytes: 'buffer' })
  await cache.keyspace('sent:', { codec: 'stringify' }).set('7', { id: 7n })
  return cache.keyspace<URL>('link:', { classes: { URL: url } }).get('1')
}

export const pages = (cache: Cache): unknown => cache.keyspace('pages:', { codec: compressed() })

export async function outage(retryInvalidations: RetryInvalidations = true): Promise<boolean> {
  const cache = await connect({ retryInvalidations })
  cache.keyspace('product:', { tags: ['products'], retryInvalidations: { overflowTag: 'products' } })
  const rule: LimitOptions = { max: 5, window: '1m', whenAway: 'allow' }
  const { away } = await cache.limit('logins', rule)
  await cache.limit('logins', { ...rule, whenAway: 'refuse' })
  await cache.close({ timeout: '5s' })
  return away === true
}

export const client: Client = await connect()

export const plain: Cache = client

export const settled: Promise<void> = client.settled()

/** What a program decides by. More codes may come: a program has a default. */
export function isWorthAnotherTry(error: unknown): boolean {
  if (!(error instanceof QuorateError)) return false
  const passing: readonly ErrorCode[] = [
    ...(['NOT_LEADER', 'NO_LEADER', 'OVERLOADED', 'DISK_FULL', 'WRONG_SHARD', 'MOVED', 'STALE'] as const),
    ...(['LATE', 'SESSION_EXPIRED', 'SESSION_WINDOW', 'SESSIONS_FULL', 'TIMEOUT', 'CANNOT_CONNECT'] as const),
    ...(['LEADERSHIP_LOST', 'REPLICA_STOPPED', 'TOO_OLD', 'CONFLICT', 'UNKNOWN_COMMAND'] as const),
  ]
  const mistaken: readonly ErrorCode[] = [
    ...(['NOT_A_NUMBER', 'OVERFLOW', 'KEY_INVALID', 'VALUE_INVALID', 'VALUE_TOO_LARGE'] as const),
    ...(['ARGUMENT_INVALID', 'BAD_FRAME', 'PROTOCOL_VERSION', 'WRONG_CLUSTER', 'ABORTED', 'CLOSED'] as const),
  ]
  const outcome: Outcome = error.outcome
  return outcome === 'not-done' && passing.includes(error.code) && !mistaken.includes(error.code)
}

export const refusals: readonly ErrorCode[] = [
  'UNKNOWN_NODE',
  'UNKNOWN_SHARD',
  'UNSAFE',
  'MIXED_VERSIONS',
  'NOT_ALLOWED',
  'LOCK_HELD',
  'LOCK_LOST',
  'NOT_A_LOCK',
  'WRONG_TYPE',
]

export const callOf = (error: QuorateError): unknown[] => [error.operation, error.key]

export async function testing(options: TestCacheOptions = { timeout: '1s' }): Promise<Cache> {
  const cache: TestCache = await createTestCache(options)
  await cache.advanceTime('10m')
  return cache.connect({ consistency: 'lease' })
}

export async function testOutage(): Promise<void> {
  const cache: InterruptibleTestCache = await createTestCache()
  await cache.goAway()
  await cache.comeBack()
}

export const testClient: TestClient = await createTestCache()

export const mock: typeof connect = () => Promise.resolve(testClient)
