// `math.random` with POSIX's `lrand48`, so that a script with its own seed draws the same numbers as in Redis.
import { createHash } from 'node:crypto'
import { toInt32 } from '../c-numbers.ts'
import type { RunState } from '../run-state.ts'
import type { Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

const RANDOM_MAX = 0x7fff_ffff
const DRAW_FUEL = 150

/** Replaces `random` and `randomseed` in the table on top. */
export function installRandom(
  deps: { readonly lua: LuaInstance; readonly state: RunState },
  main: Thread,
): void {
  const { lua } = deps
  const integer = (L: Thread, argument: number): number => toInt32(lua.api.luaL_checknumber(L, argument))
  const scale = (L: Thread, fraction: number): number => {
    const count = lua.api.lua_gettop(L)
    if (count === 0) return fraction
    if (count > 2) lua.raise(L, 'wrong number of arguments')
    const low = count === 1 ? 1 : integer(L, 1)
    const high = integer(L, count)
    if (low > high) lua.raiseBadArgument(L, count, 'interval is empty')
    return Math.floor(fraction * (high - low + 1)) + low
  }
  lua.setFields(main, {
    random: (L) => {
      lua.charge(DRAW_FUEL)
      lua.api.lua_pushnumber(L, scale(L, draw(deps.state)))
      return 1
    },
    randomseed: (L) => {
      deps.state.random = (BigInt(integer(L, 1) >>> 0) << 16n) | 0x330en
      return 0
    },
  })
}

function draw(state: RunState): number {
  // Without the hash, consecutive seeds would give related first numbers.
  state.random ??= createHash('sha1').update(String(state.seed)).digest().readBigUInt64BE()
  state.random = BigInt.asUintN(48, state.random * 0x5_deec_e66dn + 11n)
  return (Number(state.random >> 17n) % RANDOM_MAX) / RANDOM_MAX
}
