// Finds nodes that were started manually in a `quorate dev` directory, for example with the restart command that `dev` prints when a node
// dies.
import path from 'node:path'
import { lockHolder } from '@quorate/runtime'
import type { PlannedNode } from './plan.ts'

/** Returns the nodes whose directory is locked by a running process, with names such as `n2 (pid 4242)`. */
export function runningNodes(
  plan: readonly PlannedNode[],
): { readonly name: string; readonly pid: number }[] {
  return plan.flatMap(({ id, directory }) => {
    const pid = lockHolder(path.join(directory, 'lock'))
    return pid === null ? [] : [{ name: `${id} (pid ${pid})`, pid }]
  })
}
