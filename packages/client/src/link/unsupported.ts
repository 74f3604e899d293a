// Finds the requests that must not be sent to an older node, which would close the connection.
import { FEATURE_KEY_SCANS, FEATURE_LARGE_PROGRAMS, FEATURE_PROGRAMS, FEATURE_SCANS } from '@quorate/protocol'
import type { Request } from '../calls/call.ts'
import type { Failure } from '../calls/outcome.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { PageCall } from '../scan/page-call.ts'

/** A scan is retried, because another node may be newer. */
const noScans: Failure = { code: 'UNKNOWN_COMMAND', message: 'the node is too old for scans' }
const noPrograms: Failure = { code: 'MIXED_VERSIONS', message: 'the node is too old to run Redis commands' }
const noLargePrograms: Failure = {
  code: 'MIXED_VERSIONS',
  message: 'the node is too old for a command of this size',
}
/** A count fails at once too, so that the Redis port can list the keys instead. */
const noCounts: Failure = { code: 'MIXED_VERSIONS', message: 'the node is too old to count keys' }

/** Returns null if a node with these feature bits can decode the request. */
export function unsupportedBy(features: number, { calls }: Request): Failure | null {
  const [call] = calls
  const op = call?.op
  if (call instanceof PageCall && call.returns === 'counts' && (features & FEATURE_KEY_SCANS) === 0)
    return noCounts
  if (op === 'scan' && (features & FEATURE_SCANS) === 0) return noScans
  if (!(call instanceof ProgramCall)) return null
  if (call.program.isLarge === true && (features & FEATURE_LARGE_PROGRAMS) === 0) return noLargePrograms
  return (features & FEATURE_PROGRAMS) === 0 ? noPrograms : null
}
