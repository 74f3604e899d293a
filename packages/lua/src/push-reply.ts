// Converts the reply of a command to a Lua value, by Redis's rules for the protocol that the script has chosen.
import type { LuaReply } from './script-call.ts'
import type { Thread } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

export type ScriptRespVersion = 2 | 3
type TaggedReply = Exclude<Extract<LuaReply, object>, Buffer | readonly LuaReply[]>

const isList = (reply: LuaReply): reply is readonly LuaReply[] => Array.isArray(reply)

export function pushReply(lua: LuaInstance, L: Thread, reply: LuaReply, resp: ScriptRespVersion): void {
  const { api } = lua
  if (reply === null) return resp === 3 ? api.lua_pushnil(L) : api.lua_pushboolean(L, 0)
  if (typeof reply === 'boolean' && resp === 3) return api.lua_pushboolean(L, Number(reply))
  if (typeof reply !== 'object') return api.lua_pushnumber(L, Number(reply))
  if (reply instanceof Uint8Array) return lua.pushString(L, reply)
  lua.reserve(L, 5, 'the reply is too deep')
  return isList(reply) ? pushList(lua, L, reply, resp) : pushTagged(lua, L, reply, resp)
}

export function pushList(
  lua: LuaInstance,
  L: Thread,
  items: readonly LuaReply[],
  resp: ScriptRespVersion,
): void {
  lua.api.lua_createtable(L, items.length, 0)
  let index = 0
  for (const item of items) {
    pushReply(lua, L, item, resp)
    lua.api.lua_rawseti(L, -2, ++index)
  }
}

/** Pushes a table with one field. */
export function pushRecord(lua: LuaInstance, L: Thread, field: string, text: string): void {
  lua.api.lua_createtable(L, 0, 1)
  lua.pushString(L, text)
  lua.setField(L, field)
}

function pushTagged(lua: LuaInstance, L: Thread, reply: TaggedReply, resp: ScriptRespVersion): void {
  const { api } = lua
  if ('status' in reply) return pushRecord(lua, L, 'ok', reply.status)
  if ('error' in reply) return pushRecord(lua, L, 'err', reply.error)
  if ('bigNumber' in reply)
    return resp === 2 ? lua.pushString(L, reply.bigNumber) : pushRecord(lua, L, 'big_number', reply.bigNumber)
  if ('double' in reply) {
    if (resp === 2) return lua.pushString(L, reply.double)
    api.lua_createtable(L, 0, 1)
    return lua.setFields(L, { double: Number(reply.double.replace('inf', 'Infinity')) })
  }
  if ('verbatim' in reply) {
    if (resp === 2) return lua.pushString(L, reply.verbatim)
    api.lua_createtable(L, 0, 1)
    pushRecord(lua, L, 'string', reply.verbatim.toString('latin1'))
    lua.setFields(L, { format: reply.format })
    return lua.setField(L, 'verbatim_string')
  }
  if (resp === 2) return pushList(lua, L, 'map' in reply ? reply.map : reply.set, resp)
  api.lua_createtable(L, 0, 1)
  api.lua_createtable(L, 0, 0)
  const items = 'map' in reply ? reply.map : reply.set.flatMap((member) => [member, true])
  for (const [index, item] of items.entries()) {
    pushReply(lua, L, item, resp)
    if (index % 2 === 1) api.lua_rawset(L, -3)
  }
  return lua.setField(L, 'map' in reply ? 'map' : 'set')
}
