// The error for scripts that use Lua features which this server does not support.
import { unsupported } from '../commands/arguments.ts'

/** Rejects a script before any of it runs. */
export function unsupportedLua(what: string, line: number): never {
  return unsupported(
    `ERR unsupported Lua: ${what} in line ${line}. ` +
      'This server supports only short scripts that use local, if, for, return and redis.call',
  )
}
