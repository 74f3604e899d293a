// Describes how far a copy is, with its rate and the time that remains.
import { humanBytes, humanDuration, pluralize } from '@quorate/inspection'
import { perSecond } from '../operator/sizes.ts'

export interface CopyProgressStep {
  readonly name: 'connecting' | 'checking' | 'copying' | 'comparing' | 'sweeping'
  /** On the clock of `performance.now`. */
  readonly startedAt: number
  /** The keys that earlier steps have finished. */
  readonly keysBefore: number
  /** About how many keys the step will take, or 0 if that is unknown. */
  readonly keys: number
}

const titles: Readonly<Record<CopyProgressStep['name'], string>> = {
  connecting: 'connecting',
  checking: 'checking',
  copying: 'copying (1/3)',
  comparing: 'comparing (2/3)',
  sweeping: 'listing the target (3/3)',
}

/** `finishedKeys` and `bytes` count from the start of the command. The time is that of the current step. */
export function progressLine(
  step: CopyProgressStep,
  finishedKeys: number,
  bytes: number,
  now: number,
): string {
  const [done, ms] = [finishedKeys - step.keysBefore, now - step.startedAt]
  if (done === 0) return titles[step.name]
  const isKnown = done < step.keys
  const parts = [
    isKnown ? `${done} of ${pluralize(step.keys, 'key')}` : pluralize(done, 'key'),
    perSecond(done, ms),
    ...(isKnown ? [`${humanDuration((ms * (step.keys - done)) / done)} left`] : []),
    ...(step.name === 'copying' || step.name === 'checking' ? [humanBytes(bytes)] : []),
  ]
  return `${titles[step.name]}: ${parts.join(', ')}`
}
