// The states of a load (docs/internals/loads.md).

/** `number` counts the loads of a client. A load that is still acquiring its lease has none, so no call relies on it yet. */
export type LoadState =
  | { readonly name: 'created' | 'acquiring' | 'ended' }
  /** The load holds the fill lease, which was confirmed at `heldAt`, in monotonic ms. */
  | { readonly name: 'leased'; readonly number: number; readonly heldAt: number }
  /** The load has no lease. A `marked` load may replace the marker of an uncacheable value, and an `unstored` load writes nothing. */
  | { readonly name: 'marked' | 'unstored'; readonly number: number }

export const NEXT_STATES: Readonly<Record<LoadState['name'], readonly LoadState['name'][]>> = {
  created: ['acquiring', 'marked', 'unstored'],
  acquiring: ['leased', 'ended'],
  leased: ['ended'],
  marked: ['ended'],
  unstored: ['ended'],
  ended: [],
}

/** Whether the load started after a call, which may therefore share its result. `knownLoads` had started before that call. */
export const startedAfter = (load: LoadState, knownLoads: number): boolean =>
  'number' in load && load.number > knownLoads
