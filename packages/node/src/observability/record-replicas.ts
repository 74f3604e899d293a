// Writes flight recordings at an operator's request.
import type { NodeDeps } from '../lifecycle/node-deps.ts'

/** Records the replica of the group, or all replicas without a group. Resolves with the paths of the files. */
export async function recordReplicas({ replicas, flight }: NodeDeps, group?: number): Promise<string[]> {
  const hosted = [...replicas.all()].filter((one) => group === undefined || one.replica.group === group)
  if (hosted.length === 0) throw new RangeError(`no replica of group ${group} is hosted here`)
  const paths: string[] = []
  for (const { replica } of hosted) paths.push(await flight.record(replica, 'somebody asked for it'))
  return paths
}
