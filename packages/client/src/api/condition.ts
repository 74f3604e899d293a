// The condition of a write, as its user gives it and as it travels.
import type { Condition, QuorateError } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import type { SetOptions } from './options.ts'

const always: Condition = { type: 'always' }

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, for two conditions at once and for an `ifVersion` that is no version. */
export function conditionOf(options: Pick<SetOptions, 'ifVersion' | 'ifAbsent' | 'ifPresent'>): Condition {
  const { ifVersion, ifAbsent, ifPresent } = options
  // An explicit undefined is the version of an entry that was not there. Without a condition the write would replace what came since.
  if (ifVersion === undefined && 'ifVersion' in options) throw invalidVersion(ifVersion)
  const count = Number(ifVersion !== undefined) + Number(ifAbsent === true) + Number(ifPresent === true)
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
