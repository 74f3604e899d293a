// Describes how far a copy is, with its rate and the time that remains.
import { humanBytes, humanDuration, pluralize } from '@quorate/inspection'
import { perSecond } from '../operator/sizes.ts'
import type { MemberCounts } from './large-keys.ts'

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

/** All of it counts from the start of the command. */
export interface CopyWork {
  readonly finishedKeys: number
  readonly counts: { readonly bytes: number }
  readonly members: { readonly counts: MemberCounts }
}

/** The time is that of the current step. Large keys are read beside the others, so the slower of the two decides. */
export function progressLine(step: CopyProgressStep, work: CopyWork, now: number): string {
  const [done, ms] = [work.finishedKeys - step.keysBefore, now - step.startedAt]
  const members = work.members.counts
  if (done === 0 && members.left === 0) return titles[step.name]
  const isKnown = done < step.keys
  const membersMs = members.left === 0 ? 0 : (members.ms * members.left) / members.done
  const leftMs = Math.max(membersMs, isKnown && done > 0 ? (ms * (step.keys - done)) / done : 0)
  const parts = [
    isKnown ? `${done} of ${pluralize(step.keys, 'key')}` : pluralize(done, 'key'),
    members.left > 0 ? `${pluralize(members.left, 'member')} to go` : perSecond(done, ms),
    ...(isKnown && Number.isFinite(leftMs) ? [`${humanDuration(leftMs)} left`] : []),
    ...(step.name === 'copying' || step.name === 'checking' ? [humanBytes(work.counts.bytes)] : []),
  ]
  return `${titles[step.name]}: ${parts.join(', ')}`
}
