// Converts the condition options of a write to their wire format.
import type { Condition, QuorateError } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import { checkedFlag, type SetOptions } from './options.ts'

const always: Condition = { type: 'always' }

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, if more than one condition is given or `ifVersion` is not a valid version. */
export function conditionOf(options: Pick<SetOptions, 'ifVersion' | 'ifAbsent' | 'ifPresent'>): Condition {
  const { ifVersion, ifAbsent, ifPresent } = options
  // An explicit undefined typically comes from `entry?.version` after a miss. Treating it as "no condition" would overwrite any value
  // written since that miss.
  if (ifVersion === undefined && 'ifVersion' in options) throw invalidVersion(ifVersion)
  const count =
    Number(ifVersion !== undefined) +
    Number(checkedFlag(ifAbsent ?? false, 'ifAbsent')) +
    Number(checkedFlag(ifPresent ?? false, 'ifPresent'))
  if (count === 0) return always
  if (count > 1) throw argumentInvalid('ifVersion, ifAbsent and ifPresent are mutually exclusive')
  if (ifVersion !== undefined) return { type: 'ifVersion', version: checkedVersion(ifVersion) }
  return { type: ifAbsent === true ? 'ifAbsent' : 'ifPresent' }
}

function checkedVersion(version: number): number {
  if (Number.isSafeInteger(version) && version > 0) return version
  throw invalidVersion(version)
}

function invalidVersion(version: unknown): QuorateError {
  return argumentInvalid(
    `ifVersion must be a positive integer, got ${String(version)}; to require a missing key, use ifAbsent`,
  )
}
