// Versions have risen for all keys of a shard only if no slot left it before with lower ones, unseen by whoever asked.
import type { SlotState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import { VersionBumps } from '../../src/shard/version-bumps.ts'

const L = 1_797_000_000_000

/** Shard 1, which the map gives the slots 5 and 6. Slot 6 changes its state while the rise is on its way through the log. */
function raise(state: SlotState, changesTo: SlotState = state) {
  let isWritten = false
  const shard = {
    leaderTime: L,
    moving: { leads: true },
    state: {
      lastVersion: 3,
      slotsIn: (requested: SlotState) => [
        ...(requested === 'owned' ? [5] : []),
        ...(requested === (isWritten ? changesTo : state) ? [6] : []),
      ],
    },
    write: (_: unknown, __: unknown, { answers }: { answers: (given: never[]) => void }) => {
      isWritten = true
      answers([])
    },
  }
  const slots = new Uint32Array(16_384).fill(2)
  slots.set([1, 1], 5)
  return { raised: new VersionBumps().raise(1, shard, { ahead: 0, slots }), isWritten: () => isWritten }
}

it('raising versions succeeds once the shard serves all slots that the map gives it', async () => {
  expect(await raise('owned').raised).toMatchObject({ clock: L })
  expect(await raise('leaving').raised).toMatchObject({ clock: L })
})

it('raising versions is refused as not_ready while a slot has moved to a shard that the map does not name yet', async () => {
  expect(await raise('gone').raised).toBe('not_ready')
  expect(await raise('none').raised).toBe('not_ready')
  expect(await raise('owned', 'gone').raised).toBe('not_ready')
})

it('versions are not raised while a slot is arriving, because the slot may bring higher versions', async () => {
  const { raised, isWritten } = raise('arriving')
  expect([await raised, isWritten()]).toEqual(['not_ready', false])
})
