// The refusal of scripts that need more of Lua than this server has.
import { missing } from '../commands/read-argument.ts'

/** Refuses a script before any of it is carried out. */
export function notOffered(what: string, line: number): never {
  return missing(
    `ERR unsupported Lua: ${what} in line ${line}. ` +
      'This server supports only short scripts that use local, if, for, return and redis.call',
  )
}
