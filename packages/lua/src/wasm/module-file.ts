// In the published package, scripts/package.mjs replaces this module with one that contains the file.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

export function readModuleFile(): Buffer {
  return readFileSync(createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm'))
}
