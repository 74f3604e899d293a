// Checks, compiles and instantiates Lua's WebAssembly module. A process compiles it once, at its first script.
import { createHash } from 'node:crypto'
import type { LuaApi } from './c-api.ts'
import { addMetering } from './metering.ts'
import { readModuleFile } from './module-file.ts'

/** The part of this global that is used here. TypeScript declares it only for browsers. */
declare const WebAssembly: {
  Module: { new (bytes: Uint8Array): object; imports(module: object): { module: string; name: string }[] }
  Instance: new (module: object, imports: object) => { exports: unknown }
}

/** The file of wasmoon-lua5.1 1.18.10. The metering and the offsets in `c-api.ts` are right for this build only. */
const TESTED_SHA256 = 'cba969b97e8a319eba8996b5df488aed5cdd22a56f2de53b42598e474014e610'

type Import = (...values: number[]) => unknown

let luaModule: object | undefined
const adapters = new Map<string, object>()

/** Throws unless Lua's WebAssembly file is the tested one. */
export function verifyLuaModule(file: Uint8Array = readModuleFile()): void {
  const found = createHash('sha256').update(file).digest('hex')
  if (found === TESTED_SHA256) return
  throw new Error(
    `Lua's WebAssembly file has the SHA-256 ${found} instead of ${TESTED_SHA256}. Install Quorate again.`,
  )
}

/** Makes an instance. Every import that is not given throws, so Lua reaches no file, clock or process. */
export function instantiate(given: Readonly<Record<string, Import>>): LuaApi {
  luaModule ??= compile()
  const imports: Record<string, Record<string, Import>> = {}
  for (const { module, name } of WebAssembly.Module.imports(luaModule)) {
    const refuse = (): never => {
      throw new Error(`Lua called ${name}`)
    }
    imports[module] = { ...imports[module], [name]: given[name] ?? refuse }
  }
  return new WebAssembly.Instance(luaModule, imports).exports as LuaApi
}

function compile(): object {
  const file = readModuleFile()
  verifyLuaModule(file)
  return new WebAssembly.Module(addMetering(file))
}

const I32 = 0x7f
/** The parameters and results of `lua_CFunction` and `lua_Hook`, each after their count. */
const SIGNATURES = { function: [1, I32, 1, I32], hook: [2, I32, I32, 0] }

/** A table takes only WebAssembly functions, so this passes `callback` through a module that exports its one import. */
export function toWasmFunction(kind: 'function' | 'hook', callback: Import): unknown {
  let adapter = adapters.get(kind)
  if (adapter === undefined) {
    const header = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]
    const name = [1, 'f'.charCodeAt(0)]
    const types = [1, 6, 1, 0x60, ...SIGNATURES[kind]]
    const imports = [2, 7, 1, ...name, ...name, 0, 0]
    const exported = [7, 5, 1, ...name, 0, 0]
    adapter = new WebAssembly.Module(Uint8Array.from([header, types, imports, exported].flat()))
    adapters.set(kind, adapter)
  }
  return (new WebAssembly.Instance(adapter, { f: { f: callback } }).exports as { f: unknown }).f
}
