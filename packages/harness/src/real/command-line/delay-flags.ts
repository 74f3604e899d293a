// The flags that give a lab steady delays.
import type { SteadyDelays } from '../lab/steady-delays.ts'
import { type Flag, type Values, amount, duration, optional } from '../../shared/command-line/flags.ts'

/** The flags of `SteadyDelays`. They have no default, so that the command that repeats a run omits them. */
export const delayFlags: Readonly<Record<'roundTripDelay' | 'syncDelay', Flag<number | undefined>>> = {
  roundTripDelay: optional(
    duration('ms', amount('milliseconds to add to each round trip between servers', 0)),
  ),
  syncDelay: optional(duration('ms', amount('milliseconds to add to each sync', 0))),
}

export const delaysOf = ({ roundTripDelay = 0, syncDelay = 0 }: Values<typeof delayFlags>): SteadyDelays => ({
  roundTripMs: roundTripDelay,
  syncMs: syncDelay,
})
