// Fetches the nodes' histories. The copies only save traffic: after each update they equal what the nodes hold, however often it has run.
import type { CallOptions, ListedNode } from '@quorate/inspection'
import { HISTORY_SAMPLES, type HistoryReader, type NodeHistory, QuorateError } from '@quorate/protocol'

export interface NamedHistory {
  readonly node: string
  readonly history: NodeHistory | 'unreachable'
}

/** Asks each node for the samples that `earlier` lacks. */
export function updateHistories(
  reader: HistoryReader,
  call: CallOptions,
  nodes: readonly ListedNode[],
  earlier: readonly NamedHistory[],
): Promise<NamedHistory[]> {
  const byName = new Map(earlier.map(({ node, history }) => [node, history]))
  return Promise.all(
    nodes.map(async (node) => ({
      node: node.id,
      history: await updateHistory(reader, call, node, byName.get(node.id)),
    })),
  )
}

async function updateHistory(
  reader: HistoryReader,
  call: CallOptions,
  node: ListedNode,
  earlier: NamedHistory['history'] | undefined,
): Promise<NamedHistory['history']> {
  if (node.state === 'unreachable') return 'unreachable'
  const known = typeof earlier === 'object' && isSameRun(earlier, node) ? earlier : null
  const next = known === null ? 0 : known.first + known.samples.length
  try {
    const added = await reader.readHistory(node.clientAddress, next, call)
    // If the node has restarted since its status, `next` was meant for another run. The next update fetches the whole history.
    if (!isSameRun(added, node)) return 'unreachable'
    if (known === null || added.first !== next) return added
    const samples = [...known.samples, ...added.samples].slice(-HISTORY_SAMPLES)
    return { ...added, first: added.first + added.samples.length - samples.length, samples }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    return 'unreachable'
  }
}

type Run = Pick<NodeHistory, 'dirId' | 'boot'>

const isSameRun = (one: Run, other: Run): boolean => one.dirId === other.dirId && one.boot === other.boot
