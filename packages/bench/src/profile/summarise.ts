// Summarises a CPU profile as two lists of functions, one by self time and one by inclusive time.
import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { formatTable } from '@quorate/harness'
import { PROFILE_EXTENSION } from './recorder.ts'

/** The subset of V8's .cpuprofile format that this file uses. */
interface Profile {
  readonly nodes: readonly {
    readonly id: number
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number }
    readonly children?: readonly number[]
  }[]
  /** For each sample, the id of the call tree node that was running. */
  readonly samples: readonly number[]
}

interface Cost {
  self: number
  inclusive: number
}

const IDLE = new Set(['(idle)', '(root)'])
/** Matches frames that are common to all stacks. The inclusive list omits them, because they would crowd out the interesting callers. */
const COMMON = /^\(| node:| ws\/|^\w+$/

/** Lists the top functions by self time and by inclusive time, for every profile in the directory. */
export function summariseProfiles(directory: string, lines: number): string {
  return readdirSync(directory)
    .filter((file) => file.endsWith(PROFILE_EXTENSION))
    .toSorted()
    .map((file) => {
      const profile = JSON.parse(readFileSync(path.join(directory, file), 'utf8')) as Profile
      return `${file}\n${summarise(profile, lines)}`
    })
    .join('\n\n')
}

export function summarise(profile: Profile, lines: number): string {
  const costs = costsOf(profile)
  const busy = [...costs].reduce((total, [name, { self }]) => total + (IDLE.has(name) ? 0 : self), 0)
  const list = (column: keyof Cost): string =>
    formatTable(
      ['function', column],
      [...costs]
        .filter(([name]) => !IDLE.has(name) && (column === 'self' || !COMMON.test(name)))
        .toSorted((left, right) => right[1][column] - left[1][column])
        .slice(0, lines)
        .map(([name, cost]) => [name, `${((100 * cost[column]) / busy).toFixed(1)} %`]),
    )
  return `${list('self')}\n\n${list('inclusive')}`
}

/**
 * Counts the samples of each function. Samples are not weighted by the time since the previous sample, because that interval is inflated
 * whenever the process was descheduled. Recursive calls add to the inclusive cost only once.
 */
function costsOf({ nodes, samples }: Profile): Map<string, Cost> {
  const selfById = new Map<number, number>()
  for (const id of samples) selfById.set(id, (selfById.get(id) ?? 0) + 1)
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const costs = new Map<string, Cost>()
  const callers = new Map<string, number>()
  const visit = (id: number): number => {
    const node = byId.get(id)
    if (node === undefined) return 0
    const name = nameOf(node.callFrame)
    const depth = callers.get(name) ?? 0
    callers.set(name, depth + 1)
    const self = selfById.get(id) ?? 0
    let inclusive = self
    for (const child of node.children ?? []) inclusive += visit(child)
    callers.set(name, depth)
    const cost = costs.get(name) ?? { self: 0, inclusive: 0 }
    cost.self += self
    if (depth === 0) cost.inclusive += inclusive
    costs.set(name, cost)
    return inclusive
  }
  const [root] = nodes
  if (root !== undefined) visit(root.id)
  return costs
}

function nameOf({ functionName, url, lineNumber }: Profile['nodes'][number]['callFrame']): string {
  if (url === '') return functionName === '' ? '(anonymous)' : functionName
  const file = url.replace(/^.*\/(?:packages|node_modules)\//, '').replace(/\/(?:src|dist)\//, '/')
  return `${functionName === '' ? '(anonymous)' : functionName} ${file}:${lineNumber + 1}`
}
