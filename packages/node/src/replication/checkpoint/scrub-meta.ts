// The scrubber's check of the meta group: the stored head and rows must decode to a valid state.
import { BadFrameError } from '@quorate/protocol'
import type { Scrub } from '@quorate/state-machine'
import type { ReplicaHead } from '@quorate/storage'
import { MetaState } from '@quorate/cluster'

/** One row each for the cluster map, the plan and the slot moves. */
const ROWS_MAX = 3

/** `head` must come from the same checkpoint as the rows that are passed to `rows`. */
export function createMetaScrub(head: ReplicaHead): Scrub {
  const rows: Uint8Array[] = []
  return {
    rows: (page) => {
      for (const { value } of page) rows.push(value)
      return rows.length > ROWS_MAX ? `${rows.length} rows in the meta group` : null
    },
    finish: () => {
      if (rows.length === 0) return 'no map in the meta group'
      try {
        MetaState.restore({ index: head.appliedIndex, term: head.appliedTerm }, head.machine, rows)
        return null
      } catch (error) {
        if (!(error instanceof BadFrameError)) throw error
        return `the rows of the meta group: ${error.message}`
      }
    },
  }
}
