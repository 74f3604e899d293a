// Turns the counts of processes into the cost of one operation, and groups that cost by layer.
import type { FunctionCount } from '../../profile/counter.ts'
import type { SystemCalls } from './system-calls.ts'

export const roles = ['client', 'leader', 'follower'] as const
export type Role = (typeof roles)[number]

export const layerSizes = ['package', 'folder', 'file'] as const
export type LayerSize = (typeof layerSizes)[number]

/** What one or more processes did. A function or a system call may appear several times, and its counts then add up. */
export interface Counts {
  readonly functions: readonly FunctionCount[]
  readonly systemCalls: readonly (readonly [name: string, calls: number])[]
}

/** The counts of one operation, for each role. */
export type Cost = Readonly<Record<Role, Counts>>

/** The counts of all processes during one series of steps. */
export interface Sample {
  readonly operations: number
  readonly processes: readonly {
    readonly role: Role
    readonly functions: readonly FunctionCount[]
    readonly systemCalls: SystemCalls
  }[]
}

/**
 * Returns the cost of one operation for the mean process of each role. The two samples took equally long, so ticks, heartbeats and the
 * counting itself are the same in both, and the difference is due to the additional operations.
 */
export function costOfOne(busy: Sample, control: Sample): Cost {
  const countsOf = (role: Role): Counts => {
    const weighted = [busy, control].flatMap((sample) => {
      const processes = sample.processes.filter((one) => one.role === role)
      const weight = (sample === busy ? 1 : -1) / (busy.operations - control.operations) / processes.length
      return processes.map((one) => ({ ...one, weight }))
    })
    return {
      functions: weighted.flatMap(({ functions, weight }) =>
        functions.map((one) => ({ ...one, calls: one.calls * weight, bytes: one.bytes * weight })),
      ),
      systemCalls: weighted.flatMap(({ systemCalls, weight }) =>
        [...systemCalls].map(([name, calls]) => [name, calls * weight] as const),
      ),
    }
  }
  return { client: countsOf('client'), leader: countsOf('leader'), follower: countsOf('follower') }
}

/** Names the layer of a module, such as `raft`, `node/shard`, `ws` or `Node.js`. Returns null for the modules that do the counting. */
export function layerOf(url: string, size: LayerSize): string | null {
  if (url === '') return 'V8'
  if (url.startsWith('node:inspector')) return null
  if (url.startsWith('node:')) return size === 'file' ? url : 'Node.js'
  const [, library, inLibrary] = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\/(.*)$/.exec(url) ?? []
  if (library !== undefined) return size === 'file' ? `${library}/${inLibrary}` : library
  // A checkout of 0.12.0 runs compiled files.
  const [, name, file = ''] = /^.*\/packages\/([^/]+)\/(?:src|dist)\/(.*)\.[jt]s(?:\?.*)?$/.exec(url) ?? []
  if (name === undefined) return url
  if (name === 'bench' || name === 'harness') return null
  if (size === 'file') return `${name}/${file}`
  return size === 'folder' && file.includes('/') ? `${name}/${file.slice(0, file.indexOf('/'))}` : name
}

/** Adds up the numbers that have the same name, and leaves out those without a name. */
export function sumByName(items: Iterable<readonly [string | null, number]>): Map<string, number> {
  const sums = new Map<string, number>()
  for (const [name, number] of items) if (name !== null) sums.set(name, (sums.get(name) ?? 0) + number)
  return sums
}
