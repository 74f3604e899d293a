// Decides which nodes `quorate dev` starts when it continues a cluster, whose members may have changed since the last start.
import path from 'node:path'
import { pluralize } from '@quorate/inspection'
import { peekDirectory } from '@quorate/node'
import { type DirId, isSuperseded, type ShardMap } from '@quorate/protocol'
import { createRealDisk, lockHolder } from '@quorate/runtime'
import { type DevOptions, host } from '../connection/dev-addresses.ts'
import { UsageError } from '../exit-code.ts'
import { lastNumberOf, nodesMax, numbersOf, portMax, portsOf, redisPortsOf } from './plan.ts'
import { busyPorts } from './ports.ts'

export interface StoredMembers {
  /** The newest map in any node's directory. It lists no nodes until the cluster has formed. */
  readonly map: Pick<ShardMap, 'nodes' | 'removed'>
  /** The nodes' directories, by node number. */
  readonly directories: ReadonlyMap<number, { readonly dirId: DirId; readonly isLocked: boolean }>
}

export function readStoredMembers(data: string): StoredMembers {
  const disk = createRealDisk()
  const directories = new Map<number, { dirId: DirId; isLocked: boolean }>()
  const maps: ShardMap[] = []
  for (let number = 1; number <= nodesMax; number += 1) {
    const directory = path.join(data, `n${number}`)
    const found = peekDirectory(disk, directory)
    if (found === null) continue
    directories.set(number, {
      dirId: found.dirId,
      isLocked: lockHolder(path.join(directory, 'lock')) !== null,
    })
    if (found.map !== null) maps.push(found.map)
  }
  const [map = { nodes: [], removed: [] }] = maps.toSorted((one, other) => other.epoch - one.epoch)
  return { map, directories }
}

/**
 * Returns the options for this start. `count` is the value of `--nodes`. It adds nodes only if it exceeds the stored count, so that
 * repeating a command line does not undo a removal.
 * @throws UsageError
 */
export async function chooseMembers(
  stored: DevOptions,
  count: number | undefined,
  found: StoredMembers,
): Promise<DevOptions> {
  const kept = numbersOf(stored).filter((number) => !wasRemoved(number, found))
  if (count !== undefined && count < Math.min(kept.length, stored.nodes))
    throw new UsageError(
      `--nodes ${count} conflicts with the existing cluster, which has ${pluralize(kept.length, 'node')}`,
      'to shrink it, start without --nodes, and run "quorate node drain NAME --wait" and "quorate node remove NAME"; --fresh deletes it',
    )
  const numbers = [...kept]
  // A member that the user has started by hand in this directory is run like the others from now on.
  for (const [number, { dirId, isLocked }] of found.directories) {
    const isMember = found.map.nodes.some((node) => node.dirId === dirId && node.name === `n${number}`)
    if (isMember && !isLocked && !kept.includes(number) && (await areFree(portsOfNode(stored, number))))
      numbers.push(number)
  }
  let lastNumber = Math.max(lastNumberOf(stored), ...numbers)
  const wanted = count !== undefined && count > stored.nodes ? count : numbers.length
  while (numbers.length < wanted) {
    lastNumber = await unusedNumber(stored, lastNumber, found)
    numbers.push(lastNumber)
  }
  if (numbers.length === 0)
    throw new UsageError(
      'all nodes in this directory were removed from the cluster',
      `add nodes with --nodes ${stored.nodes + 1}, or start over with --fresh`,
    )
  const isChanged = numbers.join() !== numbersOf(stored).join()
  return { ...stored, nodes: count ?? numbers.length, ...(isChanged && { members: { numbers, lastNumber } }) }
}

/** Describes how the nodes of this start differ from the last start, and from the cluster's members. */
export function describeMembers(stored: DevOptions, chosen: DevOptions, { map }: StoredMembers): string[] {
  const [before, now] = [namesOf(stored), namesOf(chosen)]
  return [
    ...before.filter((name) => !now.includes(name)).map((name) => `${name} was removed, and stays removed`),
    ...now.filter((name) => !before.includes(name)).map((name) => `adding ${name}`),
    ...map.nodes
      .filter((node) => !now.includes(node.name) && !isSuperseded(node, map.nodes))
      .map(
        ({ name }) =>
          `${name} is a member that "quorate dev" does not run; start it yourself, or: quorate node drain ${name} --wait && quorate node remove ${name}`,
      ),
  ]
}

const namesOf = (options: DevOptions): string[] => numbersOf(options).map((number) => `n${number}`)

function wasRemoved(number: number, { map, directories }: StoredMembers): boolean {
  const directory = directories.get(number)
  if (directory !== undefined) return map.removed.includes(directory.dirId)
  // The user has deleted the directory. A member then rejoins, but a removed node must not.
  return map.removed.length > 0 && map.nodes.every(({ name }) => name !== `n${number}`)
}

/** Returns the next number whose name, directory and ports are unused. A stopped member will need its ports again. */
async function unusedNumber(
  options: DevOptions,
  after: number,
  { map, directories }: StoredMembers,
): Promise<number> {
  const taken = new Set(
    map.nodes.flatMap(({ name, clientAddress, peerAddress }) => [name, clientAddress, peerAddress]),
  )
  for (let number = after + 1; number <= nodesMax; number += 1) {
    const ports = portsOfNode(options, number)
    const isTaken = taken.has(`n${number}`) || ports.some((port) => taken.has(`${host}:${port}`))
    if (!isTaken && !directories.has(number) && (await areFree(ports))) return number
  }
  throw new UsageError('no unused name with free ports is left for another node', 'start over with --fresh')
}

function portsOfNode(options: DevOptions, number: number): number[] {
  const layout = { ...options, members: { numbers: [number], lastNumber: number } }
  return [...portsOf(layout), ...redisPortsOf(layout)]
}

const areFree = async (ports: readonly number[]): Promise<boolean> =>
  Math.max(...ports) <= portMax && (await busyPorts(ports)).length === 0
