// The `os` table, which has only `clock` in Redis.
import type { RunState } from '../run-state.ts'
import type { Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import type { WorkMeter } from '../work-meter.ts'

const WORK_PER_SECOND = 1e6

/** Adds `clock` to the table on top. It reads the counted work instead of a timer, so that a repeated run sees the same times. */
export function openOs(
  deps: { readonly lua: LuaInstance; readonly meter: WorkMeter; readonly state: RunState },
  main: Thread,
): void {
  deps.lua.setFields(main, {
    clock: (L) => {
      deps.meter.check()
      deps.lua.api.lua_pushnumber(L, deps.state.script.budget.spent / WORK_PER_SECOND)
      return 1
    },
  })
}
