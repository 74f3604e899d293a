// The scrubber's check of the meta group: together with its head, its rows must read back as a state.
import { BadFrameError } from '@quorate/protocol'
import type { Scrub } from '@quorate/state-machine'
import type { ReplicaHead } from '@quorate/storage'
import { MetaState } from '@quorate/cluster'

/** The map, the plan, and the moves of slots. */
const ROWS_MAX = 3

/** `head` belongs to the checkpoint whose rows are given to `rows`. */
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
