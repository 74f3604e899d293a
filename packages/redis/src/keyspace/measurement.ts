// The figures of INFO that cost work (docs/internals/redis-port.md, "Whole databases").
//
// Many libraries send a plain INFO when they connect. After a deployment, thousands would each count the keys of all shards and measure the
// process, and the node would miss its heartbeats (docs/correctness.md, rule 20). Plain INFOs therefore share their measurements.
import os from 'node:os'
import process from 'node:process'
import type { Context } from '../context.ts'
import type { KeyspaceStats } from '../state/server-info.ts'
import type { Store } from '../state/store.ts'
import { countAllDatabases, type KeyspaceCount } from './count-keys.ts'

/** How long a measurement is shared, from its start. It exceeds the timeout of a count, so an outage costs no more counts than usual. */
const SHARED_MS = 900

/** `total` is the memory of the machine. */
type Memory = NodeJS.MemoryUsage & { readonly total: number }

/** Measures each figure when it is first read. */
export class Measurement {
  readonly #context: Context
  readonly #isPatient: boolean
  #numbers: KeyspaceStats | undefined
  #memory: Memory | undefined
  #counts: Promise<readonly KeyspaceCount[] | null> | undefined

  /** For `isPatient`, see `countAllDatabases`. */
  constructor(context: Context, isPatient: boolean) {
    this.#context = context
    this.#isPatient = isPatient
  }

  get numbers(): KeyspaceStats {
    return (this.#numbers ??= this.#context.server.numbers())
  }

  get memory(): Memory {
    return (this.#memory ??= { ...process.memoryUsage(), total: os.totalmem() })
  }

  get counts(): Promise<readonly KeyspaceCount[] | null> {
    return (this.#counts ??= countAllDatabases(this.#context, this.#isPatient))
  }
}

/** By pooled client, of which each port has one for each token. The counts depend on the port's slots and on the token's rights. */
const shared = new WeakMap<Store, { readonly measurement: Measurement; readonly at: number }>()

export function sharedMeasurement(context: Context): Measurement {
  const at = context.now()
  const last = shared.get(context.cache)
  // The wall clock can step back.
  if (last !== undefined && Math.abs(at - last.at) < SHARED_MS) return last.measurement
  const measurement = new Measurement(context, false)
  shared.set(context.cache, { measurement, at })
  return measurement
}
