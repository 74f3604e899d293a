// Finds the requests that must not be sent to an older node, which would close the connection.
import {
  FEATURE_KEY_SCANS,
  FEATURE_LARGE_PROGRAMS,
  FEATURE_PROGRAMS,
  FEATURE_SCANS,
  FEATURE_LONG_KEYS,
  isLongKey,
  type GroupId,
  PROTOCOL_ENTRY_CLASSES,
  type ServerFrame,
} from '@quorate/protocol'
import type { Call, Request } from '../calls/call.ts'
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

const noLongKeys: Failure = {
  code: 'MIXED_VERSIONS',
  message: 'the node is too old for keys of over 1,024 bytes',
}

const noPins: Failure = {
  code: 'MIXED_VERSIONS',
  message: 'the node is too old for the options of this write',
}

/** What a node has announced in its welcome. */
export type NodeAbilities = Pick<Extract<ServerFrame, { type: 'welcome' }>, 'features' | 'protocol'>

/** Returns null if the node can decode the request. */
export function unsupportedBy(
  { features, protocol }: NodeAbilities,
  { calls, group }: Request,
): Failure | null {
  const [call] = calls
  const op = call?.op
  if (call?.needsClassesLevel === true && protocol < PROTOCOL_ENTRY_CLASSES) return noPins
  if ((features & FEATURE_LONG_KEYS) === 0 && call !== undefined && hasLongKey(call, group)) return noLongKeys
  if (call instanceof PageCall && call.returns === 'counts' && (features & FEATURE_KEY_SCANS) === 0)
    return noCounts
  if (op === 'scan' && (features & FEATURE_SCANS) === 0) return noScans
  if (!(call instanceof ProgramCall)) return null
  if (call.program.isLarge === true && (features & FEATURE_LARGE_PROGRAMS) === 0) return noLargePrograms
  return (features & FEATURE_PROGRAMS) === 0 ? noPrograms : null
}

function hasLongKey(call: Call, group: GroupId): boolean {
  if (!(call instanceof PageCall)) return call.hasLongKey
  const { prefix, after } = call.sectionFor(group)
  return isLongKey(prefix) || isLongKey(after)
}
