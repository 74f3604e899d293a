// The flags of `npm run bench`.
//
// `--scale-shards`, `--scale-keys`, `--idle-shards`, `--restart-keys` and `--move-keys` size the parts of `--scale`, and a 0 or an empty
// list skips a part. With `--sizing`, loads take 2 s after 2 s of warm-up, and `--settle` is the idle time after the last load.
// `--directory` defaults to the first of the temporary directory, /var/tmp and `.` that is not in memory.
import process from 'node:process'
import { parseArgs } from 'node:util'
import { hasDelays, type SteadyDelays } from '@quorate/harness'
import { parseLine, usesRedisProtocol } from './lines.ts'
import { type SystemName, systemNames, type LoadSpec } from './measurement.ts'
import { type Build, findBaseline } from './quorate/build.ts'

/** Only one variant each of Quorate and Redis runs by default, because more idle servers would slow every system down slightly. */
const DEFAULT_SYSTEMS: readonly SystemName[] = ['quorate', 'ceiling', 'etcd', 'redis', 'valkey']
const NATIVE_LINES = 'write-1,write-256,write-1024,write-16x64,read-1,lease-1,read-256,mix-256'
/** The workloads that `--lines redis` expands to. */
const REDIS_LINES =
  'redis-set-50,redis-get-50,redis-set-50x16,redis-get-50x16,redis-incr-50,redis-mixed-50,redis-multi-50'
/**
 * The default workloads of `--alone-too`, which repeats each run without the background reader. All three keep 1,024 writes in flight: from
 * one client, from 16 clients and through a Redis pipeline.
 */
const ALONE_TOO_LINES = 'write-1024,write-16x64,redis-pipeline-1024'
/** Two builds are compared under full load, so that CPU time reflects the cost of operations rather than idle overhead. */
const BASELINE_LINES = 'write-256,read-256'
/**
 * Key count, value size and shard count are varied one at a time. The data set with 100 KB values exceeds what eight shards keep in memory.
 */
const SIZING_POINTS = '10000x100x8,500000x100x8,100000x1000x8,6000x100000x8,10000x100x64,15000x10000x64'
const SIZING_CHECK = '150000x1000x24'

/** A second Quorate to compare against, reported as the system `baseline`. The two are measured alternately. */
export interface Baseline {
  /** Default: this build. */
  readonly build: Build | undefined
  /** The commit to build first, if `--against` does not name a directory. */
  readonly commit?: string
  readonly shards: number
}

/** The size of the data in a three-node cluster in which every node hosts every shard. */
export interface Point {
  readonly keys: number
  readonly valueBytes: number
  readonly shards: number
}

export interface BenchOptions {
  readonly systems: readonly SystemName[]
  readonly against: Baseline | undefined
  readonly loadSpecs: readonly LoadSpec[]
  /** Whether a background client reads ten times a second during each workload. */
  readonly lightClient: boolean
  /** Whether each run is repeated without the background reader that `lightClient` enables. */
  readonly aloneToo: boolean
  readonly runs: number
  readonly measuredMs: number
  readonly warmMs: number
  /** How long each system is under load before anything is measured. */
  readonly settleMs: number
  readonly keys: number
  readonly valueBytes: number
  readonly shards: number
  readonly seed: number
  readonly delays: SteadyDelays
  /** The host:port of a running server that speaks the Redis protocol. It is measured as the system `external`. */
  readonly external: string | undefined
  /** How many leaders to kill, to measure how long their shards are unavailable. */
  readonly kills: number
  readonly json: string | undefined
  readonly directory: string | undefined
  /** The directory for CPU profiles of Quorate's servers and client. */
  readonly profile: string | undefined
  /** Whether missing packages may be installed. */
  readonly install: boolean
  /** Whether the benchmark fails if a performance target misses its `first` goal. */
  readonly check: boolean
  readonly scale: boolean
  readonly scaleShards: readonly number[]
  readonly scaleKeys: readonly number[]
  readonly idleShards: number
  readonly restartKeys: number
  readonly moveKeys: number
  readonly sizing: boolean
  /** The data points that the sizing formulas are fitted to. */
  readonly sizingPoints: readonly Point[]
  /** Extra data points that are measured to validate the sizing formulas, but not used for the fit. */
  readonly sizingChecks: readonly Point[]
}

/** The longest duration that a flag accepts, which bounds the measurement loops. */
const SECONDS_MAX = 60
/** Longer delays would outlast an election timeout. */
const DELAY_MS_MAX = 200

const flags = {
  systems: { type: 'string' },
  against: { type: 'string' },
  'against-shards': { type: 'string' },
  lines: { type: 'string' },
  alone: { type: 'boolean', default: false },
  'alone-too': { type: 'boolean', default: false },
  runs: { type: 'string', default: '5' },
  seconds: { type: 'string' },
  warm: { type: 'string' },
  settle: { type: 'string', default: '20' },
  keys: { type: 'string', default: '10000' },
  value: { type: 'string', default: '128' },
  shards: { type: 'string', default: '8' },
  seed: { type: 'string', default: '1' },
  'round-trip-delay': { type: 'string', default: '0' },
  'sync-delay': { type: 'string', default: '0' },
  external: { type: 'string' },
  kills: { type: 'string' },
  json: { type: 'string' },
  directory: { type: 'string' },
  profile: { type: 'string' },
  check: { type: 'boolean', default: false },
  scale: { type: 'boolean', default: false },
  'scale-shards': { type: 'string', default: '8,64,256,1024' },
  'scale-keys': { type: 'string', default: '10000,1000000,10000000' },
  'idle-shards': { type: 'string', default: '1000' },
  'restart-keys': { type: 'string', default: '1000000' },
  'move-keys': { type: 'string', default: '1000000' },
  sizing: { type: 'boolean', default: false },
  'sizing-points': { type: 'string', default: SIZING_POINTS },
  'sizing-check': { type: 'string', default: SIZING_CHECK },
} as const

/** @throws if a flag is unknown or invalid. */
export function parseBenchOptions(args: readonly string[]): BenchOptions {
  const { values } = parseArgs({
    args: [...args],
    options: { ...flags, system: { type: 'boolean', default: process.env['CI'] === 'true' } },
  })
  const { sizing } = values
  const shards = parseInteger('shards', values.shards, 1)
  const against = (['against', 'against-shards'] as const).find((flag) => values[flag] !== undefined)
  if (sizing && (against !== undefined || values.systems !== undefined || values.scale))
    throw new Error('--sizing cannot be used with --against, --against-shards, --systems or --scale')
  if (against !== undefined && (values.systems !== undefined || values.scale))
    throw new Error(`--${against} compares Quorate with itself and cannot be used with --systems or --scale`)
  const aloneToo = values['alone-too']
  if (aloneToo && (values.alone || values.scale || sizing))
    throw new Error('--alone-too cannot be used with --alone, --scale or --sizing')
  const isComparison = against !== undefined || aloneToo
  const comparedLines = aloneToo ? ALONE_TOO_LINES : BASELINE_LINES
  const lines = values.lines ?? (isComparison ? comparedLines : `${NATIVE_LINES},redis`)
  // The default run has many workloads, so each one is measured for a shorter time.
  const seconds = values.lines === undefined && !isComparison && !values.scale ? '3' : '4'
  const systems: SystemName[] =
    against === undefined
      ? systemsNamed(values.systems ?? (aloneToo ? 'quorate' : undefined))
      : ['quorate', 'baseline']
  const loadSpecs = list(lines)
    .flatMap((name) => (name === 'redis' ? list(REDIS_LINES) : name))
    .map(loadSpecNamed)
  const setUp = parseSetUp(values, loadSpecs, systems)
  return {
    systems: setUp.external === undefined ? systems : [...new Set([...systems, 'external' as const])],
    against: against === undefined ? undefined : baselineOf(values.against, values['against-shards'], shards),
    loadSpecs,
    lightClient: !values.alone && !sizing,
    aloneToo,
    runs: parseInteger('runs', values.runs, 1),
    measuredMs: milliseconds('seconds', values.seconds ?? (sizing ? '2' : seconds)),
    warmMs: milliseconds('warm', values.warm ?? (sizing ? '2' : '1')),
    settleMs: milliseconds('settle', values.settle),
    keys: parseInteger('keys', values.keys, 1),
    valueBytes: parseInteger('value', values.value, 1),
    shards,
    seed: parseInteger('seed', values.seed, 0),
    ...setUp,
    kills: parseInteger('kills', values.kills ?? (isComparison ? '0' : '6'), 0),
    json: values.json,
    directory: values.directory,
    profile: values.profile,
    install: values.system,
    check: values.check,
    scale: values.scale,
    scaleShards: list(values['scale-shards']).map((text) => parseInteger('scale-shards', text, 1)),
    scaleKeys: list(values['scale-keys']).map((text) => parseInteger('scale-keys', text, 1)),
    idleShards: parseInteger('idle-shards', values['idle-shards'], 0),
    restartKeys: parseInteger('restart-keys', values['restart-keys'], 0),
    moveKeys: parseInteger('move-keys', values['move-keys'], 0),
    sizing,
    sizingPoints: list(values['sizing-points']).map((text) => pointNamed('sizing-points', text)),
    sizingChecks: list(values['sizing-check']).map((text) => pointNamed('sizing-check', text)),
  }
}

/** Parses the flags that change how the systems are set up, and refuses them where they would have no effect. */
function parseSetUp(
  values: ReturnType<typeof parseArgs<{ options: typeof flags }>>['values'],
  loadSpecs: readonly LoadSpec[],
  systems: readonly SystemName[],
): Pick<BenchOptions, 'delays' | 'external'> {
  const delays = {
    roundTripMs: parseDelay('round-trip-delay', values['round-trip-delay']),
    syncMs: parseDelay('sync-delay', values['sync-delay']),
  }
  const { external } = values
  if ((values.sizing || values.scale) && (hasDelays(delays) || external !== undefined))
    throw new Error('--scale and --sizing cannot be used with delays or --external')
  if (values.check && hasDelays(delays))
    throw new Error('--check cannot be used with delays, because the targets assume none')
  if (external !== undefined && !loadSpecs.some(usesRedisProtocol))
    throw new Error('--external needs a Redis line, such as --lines redis-set-50')
  if (external === undefined ? systems.includes('external') : !/^[\w.-]+:\d+$/.test(external))
    throw new Error(`--external expects host:port, got ${external ?? 'nothing'}`)
  return { delays, external }
}

function baselineOf(against: string | undefined, shards: string | undefined, ownShards: number): Baseline {
  return {
    build: undefined,
    ...(against === undefined ? {} : findBaseline(against)),
    shards: shards === undefined ? ownShards : parseInteger('against-shards', shards, 1),
  }
}

function list(text: string): string[] {
  return text.split(',').filter((item) => item !== '')
}

function systemsNamed(text: string | undefined): SystemName[] {
  const names: readonly string[] = text === undefined ? DEFAULT_SYSTEMS : list(text)
  const unknown = names.find((name) => !systemNames.some((known) => known === name))
  if (unknown !== undefined) throw new Error(`--systems accepts ${systemNames.join(', ')}; got ${unknown}`)
  return systemNames.filter((known) => names.includes(known))
}

function loadSpecNamed(name: string): LoadSpec {
  const work = parseLine(name)
  if (work === null)
    throw new Error(
      `--lines expects names such as write-256, write-16x64, read-1, lease-1, mix-256, mix-20@2000 or redis-get-50, got ${name}`,
    )
  return work
}

function pointNamed(flag: string, text: string): Point {
  const [, keys, valueBytes, shards] = /^(\d+)x(\d+)x(\d+)$/.exec(text) ?? []
  if (keys === undefined || valueBytes === undefined || shards === undefined)
    throw new Error(`--${flag} expects <keys>x<value bytes>x<shards>, such as 1000000x100x8, got ${text}`)
  return {
    keys: parseInteger(flag, keys, 1),
    valueBytes: parseInteger(flag, valueBytes, 1),
    shards: parseInteger(flag, shards, 1),
  }
}

function parseInteger(flag: string, text: string, min: number): number {
  const number = Number(text)
  if (!Number.isSafeInteger(number) || number < min)
    throw new Error(`--${flag} must be an integer of at least ${min}, got ${text}`)
  return number
}

function parseDelay(flag: string, text: string): number {
  const ms = Number(text)
  if (text.trim() === '' || !(ms >= 0 && ms <= DELAY_MS_MAX))
    throw new Error(`--${flag} must be from 0 to ${DELAY_MS_MAX} milliseconds, got ${text}`)
  return ms
}

function milliseconds(flag: string, text: string): number {
  const seconds = Number(text)
  if (!(seconds > 0 && seconds <= SECONDS_MAX))
    throw new Error(`--${flag} must be greater than 0 and at most ${SECONDS_MAX}, got ${text}`)
  return Math.round(seconds * 1_000)
}
