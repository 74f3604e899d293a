// The refusal of scripts that need more of Lua than this server has.
import { unsupported } from '../commands/arguments.ts'

/** Refuses a script before any of it is carried out. */
export function unsupportedLua(what: string, line: number): never {
  return unsupported(
    `ERR unsupported Lua: ${what} in line ${line}. ` +
      'This server supports only short scripts that use local, if, for, return and redis.call',
  )
}
