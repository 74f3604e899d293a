// Values of up to 200 kB pass through a full cache, many with a short time to live, and readers check every byte. The simulator
// overwrites released buffers, so a view that outlives its buffer gives a wrong value (docs/contributing/testing.md, "Released buffers").
//
// The readers are Quorate's clients and Redis clients, and the former also overwrite their own arrays after each call.
import type { WorkloadShape } from '../history/plan.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { poison } from '../poison.ts'
import { executeOn, type ValueForm } from '../store/quorate-client.ts'
import { PORT_KEY_PREFIX, PortPipelines } from './buffers-at-port.ts'
import { cacheOf } from './cache-of.ts'
import { CheckedValues, VALUE_BYTES_MAX } from './checked-values.ts'
import { startKeyed } from './keyed.ts'
import { requireCoverage, type Workload } from './workload.ts'

const shape: WorkloadShape = {
  registerKeys: 12,
  counterKeys: 0,
  briefKeys: 20,
  briefShare: 0.5,
  reads: { lease: 0.1, stale: 0.3, limited: 0, maxAgeMs: 0 },
  thinkMsMean: 10,
  weights: { get: 5, set: 5, cas: 2, del: 1 },
}
/** Calls that begin together share frames and log entries, and a write may replace a value whose read is not yet answered. */
const CALLS_AT_ONCE = 6

export const buffers: Workload = {
  name: 'buffers',
  about: 'values of up to 200 kB that expire in a full cache, with every byte checked; only in the simulator',
  needs: ['simulated-ports'],
  simulated: {
    share: 0,
    clients: 4,
    isExclusive: true,
    judgesEvictions: true,
    valueBytesMax: VALUE_BYTES_MAX,
    toleratesEviction: (key) => key.includes(PORT_KEY_PREFIX),
  },
  start: async (context) => {
    const { redisPorts, random, evictions } = context
    if (redisPorts === undefined) throw new Error('the workload buffers needs the simulator')
    const values = new CheckedValues()
    const form = overwritingForm(values, random)
    const port = new PortPipelines(context, redisPorts)
    const native = await startKeyed(context, 'buffers', shape, {
      callsAtOnce: CALLS_AT_ONCE,
      hasPositions: true,
      wrap: (client) => ({ ...client, execute: (planned) => executeOn(cacheOf(client), planned, form) }),
    })
    return {
      stop: async () => void (await Promise.all([native.stop(), port.stop()])),
      judge: async () => [...(await native.judge()), ...port.violations],
      lacks: () => [
        ...requireCoverage(values.largeReads > 0, 'buffers', 'no client read a large value'),
        ...requireCoverage(port.values.largeReads > 0, 'buffers', 'no Redis client read a large value'),
        ...requireCoverage(evictions?.length !== 0, 'buffers', 'the cache was never full'),
      ],
      tally: () => ({
        'large values read': values.largeReads,
        'large values read at the Redis port': port.values.largeReads,
      }),
    }
  },
}

/** Writes strings and bytes. A caller owns its bytes, so it overwrites them as soon as the call has begun, or once it has read them. */
function overwritingForm(values: CheckedValues, random: SeededRandom): ValueForm {
  return {
    write: (name, send) => {
      const text = values.textOf(String(name))
      if (random.chance(0.25)) return send(text)
      const bytes = new TextEncoder().encode(text)
      const sent = send(bytes)
      poison(bytes)
      return sent
    },
    read: (value) => {
      if (!(value instanceof Uint8Array)) return values.nameOf(String(value))
      const text = Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
      poison(value)
      return values.nameOf(text)
    },
  }
}
