// Lengths of time, as a number of milliseconds or as text with the units of the command line (docs/guide/client.md, "Durations").
//
// Applications compute with options, as in `options.ttl * 2`, so each option type has a parameter that defaults to `number`. Code that
// derives a type from a method's parameters gets `Duration`; preventing that would double every overload, and break applications that
// implement `Cache` themselves. Keyv's `ttl` takes no text, because Keyv computes an expiry only from a number.
import { millisecondsOf } from '@quorate/runtime'
import { argumentInvalid } from './argument-invalid.ts'

/**
 * A length of time: a number of milliseconds, or text such as `'250ms'`, `'30s'`, `'10m'`, `'1.5h'` or `'7d'`. Every method takes both. An
 * option type has only numbers by default, so that you can compute with its fields; write `SetOptions<Duration>` to allow text.
 */
export type Duration = number | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`

/**
 * Converts a duration to milliseconds. A number is returned as it is, and text is rounded up to whole milliseconds. The caller checks the
 * range. Any string is accepted and checked, so it may come from the environment. `name` is the option's name, for the error.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function durationMs(duration: number | string, name: string): number {
  return typeof duration === 'number' ? duration : parse(duration, name)
}

/**
 * Converts a duration to whole milliseconds from `minMs` to `maxMs`. A fraction is rounded up after the range check, because a `ttl`
 * of 0.5 was probably meant as seconds.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function checkedDuration(duration: Duration, name: string, minMs: number, maxMs: number): number {
  const ms = durationMs(duration, name)
  // `+ 0` turns -0 into 0, because the wire format cannot represent -0.
  if (ms >= minMs && ms <= maxMs) return Math.ceil(ms) + 0
  throw argumentInvalid(`${name} must be from ${minMs} to ${maxMs} ms, got ${duration}`)
}

function parse(text: unknown, name: string): number {
  const ms = typeof text === 'string' ? millisecondsOf(text) : Number.NaN
  if (!Number.isNaN(ms)) return Math.ceil(ms)
  const shown = typeof text === 'string' ? JSON.stringify(text) : text === null ? 'null' : typeof text
  throw argumentInvalid(
    `${name} must be a duration such as "250ms", "30s", "10m", "12h" or "7d", got ${shown}`,
  )
}
