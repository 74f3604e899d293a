// The `redis` table of Redis 7.4.
import { createHash } from 'node:crypto'
import { asciiBytes, formatFuel, formatShortest } from '../c-numbers.ts'
import { ScriptLimitError, scriptLimits } from '../limits.ts'
import { pushRecord, pushReply } from '../push-reply.ts'
import { trimLineBreaksAtEnd } from '../result-reader.ts'
import { CallerException, type RunState, type ScriptCommand } from '../run-state.ts'
import { type LuaReply, WAITS } from '../script-call.ts'
import type { CallOutcome, ThreadStack } from '../thread-stack.ts'
import { type Thread, luaType, stateLayout, stringLayout, valueLayout } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import type { WorkMeter } from '../work-meter.ts'

const CONSTANTS = {
  LOG_DEBUG: 0,
  LOG_VERBOSE: 1,
  LOG_NOTICE: 2,
  LOG_WARNING: 3,
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
}
const COMMAND_FUEL = 300
const HASH_FUEL = 2_000
const BYTE_FUEL = 2

interface RedisLibraryDeps {
  readonly lua: LuaInstance
  readonly meter: WorkMeter
  readonly threads: ThreadStack
  readonly state: RunState
}

/** Adds the library's functions and constants to the table on top of the stack. */
export function openRedis(deps: RedisLibraryDeps, main: Thread): void {
  const { lua } = deps
  const { api } = lua
  const answer = (L: Thread, value: boolean): number => {
    api.lua_pushboolean(L, Number(value))
    return 1
  }
  lua.setFields(main, {
    ...CONSTANTS,
    call: (L) => callCommand(deps, L, true),
    pcall: (L) => callCommand(deps, L, false),
    sha1hex: (L) => sha1hex(lua, L),
    error_reply: (L) => makeReply(lua, L, 'err'),
    status_reply: (L) => makeReply(lua, L, 'ok'),
    log: (L) => checkLogArguments(lua, L),
    setresp: (L) => {
      if (api.lua_gettop(L) !== 1) raise(lua, L, 'ERR redis.setresp() requires one argument.')
      const resp = Math.trunc(api.lua_tonumber(L, 1))
      if (resp !== 2 && resp !== 3) raise(lua, L, 'ERR RESP version must be 2 or 3.')
      deps.state.resp = resp
      return 0
    },
    // Replicas must be equal, so every write is replicated whatever the script asks for.
    set_repl: (L) => {
      if (api.lua_gettop(L) !== 1) raise(lua, L, 'ERR redis.set_repl() requires one argument.')
      if ((api.lua_tonumber(L, 1) & ~CONSTANTS.REPL_ALL) === 0) return 0
      return raise(
        lua,
        L,
        'ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.',
      )
    },
    replicate_commands: (L) => answer(L, true),
    acl_check_cmd: (L) => {
      const argv = takeArguments(lua, L)
      if (!Array.isArray(argv)) raise(lua, L, argv.error)
      const isAllowed = deps.state.script.mayCall?.(argv)
      if (typeof isAllowed === 'object') raise(lua, L, isAllowed.error)
      return answer(L, isAllowed ?? true)
    },
    // These two behave as they do in Redis outside its debugger.
    breakpoint: (L) => answer(L, false),
    debug: () => 0,
  })
}

/** Sets the version in the library's table, which is on top of the stack. */
export function setRedisVersion(lua: LuaInstance, main: Thread, version: string): void {
  const number = version.split('.').reduce((high, part) => high * 256 + Number(part), 0)
  lua.setFields(main, { REDIS_VERSION: version, REDIS_VERSION_NUM: number })
}

function callCommand(deps: RedisLibraryDeps, L: Thread, raises: boolean): number {
  const { lua, meter, threads } = deps
  const canYield = threads.canYield(L)
  const step = (): CallOutcome => {
    lua.charge(COMMAND_FUEL)
    const argv = takeArguments(lua, L)
    if (Array.isArray(argv)) return runCommand(deps, L, { argv, raises }, canYield)
    pushRecord(lua, L, 'err', argv.error)
    meter.check()
    return raises ? 'raises' : 'returns'
  }
  const outcome = canYield ? meter.exempt(step) : step()
  if (outcome === 'returns') return 1
  return outcome === 'raises' ? lua.api.lua_error(L) : lua.api.lua_yield(L, 0)
}

/** Calls the command again in which the script is suspended, and continues the script unless the command still waits. */
export function resumeCommand(deps: RedisLibraryDeps, command: ScriptCommand): number {
  deps.state.waiting = null
  return deps.threads.resume((L) => deps.meter.exempt(() => runCommand(deps, L, command, true)))
}

function runCommand(
  { lua, meter, state }: RedisLibraryDeps,
  L: Thread,
  command: ScriptCommand,
  mayWait: boolean,
): CallOutcome {
  const reply = execute(state, command.argv, mayWait)
  if (reply === WAITS) {
    state.waiting = command
    return 'waits'
  }
  pushReply(lua, L, reply, state.resp)
  meter.check()
  if (!isError(reply)) return 'returns'
  // Redis adds this field to the error of a command, and scripts can see it.
  lua.api.lua_pushboolean(L, 1)
  lua.setField(L, 'ignore_error_stats_update')
  return command.raises ? 'raises' : 'returns'
}

/** The test for a field is slow on objects of many shapes, so it comes last. */
const isError = (reply: LuaReply): boolean =>
  typeof reply === 'object' &&
  reply !== null &&
  !(reply instanceof Uint8Array) &&
  !Array.isArray(reply) &&
  'error' in reply

function execute(
  { script, resp }: RunState,
  argv: readonly Buffer[],
  mayWait: boolean,
): LuaReply | typeof WAITS {
  try {
    return script.call(argv, resp, mayWait)
  } catch (cause) {
    throw new CallerException('a command threw', { cause })
  }
}

/** Reads Lua's stack in memory, because the C interface would take three calls into WebAssembly for each string. */
function takeArguments(lua: LuaInstance, L: Thread): Buffer[] | { error: string } {
  const { api } = lua
  const count = api.lua_gettop(L)
  if (count === 0) return { error: 'ERR Please specify at least one argument for this redis lib call' }
  const argv: Buffer[] = []
  let bytes = 0
  for (let index = 1; index <= count; index++) {
    const address = lua.int32At(L + stateLayout.base) + (index - 1) * valueLayout.bytes
    const type = lua.int32At(address + valueLayout.type)
    if (type === luaType.number) {
      // Lua's own conversion would keep only 14 digits. Adding 0 turns -0 into 0, as Redis does.
      const value = api.lua_tonumber(L, index)
      lua.charge(formatFuel(value))
      argv.push(asciiBytes(formatShortest(value + 0)))
    } else if (type === luaType.string) {
      const string = lua.int32At(address)
      const length = lua.int32At(string + stringLayout.length)
      bytes += length
      if (bytes > scriptLimits.commandBytes)
        throw new ScriptLimitError(
          'argument_bytes',
          `one of its commands has more than ${scriptLimits.commandBytes} bytes`,
        )
      argv.push(lua.bytesAt(string + stringLayout.text, length))
    } else return { error: 'ERR Lua redis lib command arguments must be strings or integers' }
  }
  api.lua_settop(L, 0)
  return argv
}

function sha1hex(lua: LuaInstance, L: Thread): number {
  if (lua.api.lua_gettop(L) !== 1) raise(lua, L, 'ERR wrong number of arguments')
  const bytes = lua.api.lua_isstring(L, 1) === 0 ? '' : lua.bytes(L, 1)
  lua.charge(HASH_FUEL + bytes.length * BYTE_FUEL)
  lua.pushString(L, createHash('sha1').update(bytes).digest('hex'))
  return 1
}

function makeReply(lua: LuaInstance, L: Thread, field: 'ok' | 'err'): number {
  if (lua.api.lua_gettop(L) !== 1 || lua.api.lua_type(L, 1) !== luaType.string) {
    pushRecord(lua, L, 'err', 'ERR wrong number or type of arguments')
    return 1
  }
  lua.charge(lua.api.lua_objlen(L, 1) * BYTE_FUEL)
  pushRecord(lua, L, field, field === 'ok' ? lua.text(L, 1) : withErrorCode(lua.cText(L, 1)))
  return 1
}

/** Takes the first of several words as the error's code, and gives a single word the code `ERR`. */
function withErrorCode(text: string): string {
  const line = text.replace(/^-/, '')
  const space = line.indexOf(' ')
  const message = trimLineBreaksAtEnd(line.slice(space + 1)).replace(/^[\r\n]+/, '')
  return `${space < 0 ? 'ERR' : line.slice(0, space)} ${message}`
}

/** Validates the arguments of `redis.log` but logs nothing. A script may run several times, so a run must have no side effects. */
function checkLogArguments(lua: LuaInstance, L: Thread): number {
  const { api } = lua
  if (api.lua_gettop(L) < 2) raise(lua, L, 'ERR redis.log() requires two arguments or more.')
  if (api.lua_isnumber(L, 1) === 0) raise(lua, L, 'ERR First argument must be a number (log level).')
  const level = Math.trunc(api.lua_tonumber(L, 1))
  return level >= CONSTANTS.LOG_DEBUG && level <= CONSTANTS.LOG_WARNING
    ? 0
    : raise(lua, L, 'ERR Invalid log level.')
}

function raise(lua: LuaInstance, L: Thread, error: string): never {
  pushRecord(lua, L, 'err', error)
  return lua.api.lua_error(L)
}
