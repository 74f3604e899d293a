// Preloaded into each node on an emulated core. It hides the load of the real machine, because a node accepts leaders only while its
// machine has free CPUs (runtime/src/real/cpu-load.ts).
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'

os.loadavg = () => [0, 0, 0]
fs.readFileSync = new Proxy(fs.readFileSync, {
  apply: (read, _, given: Parameters<typeof fs.readFileSync>) =>
    given[0] === '/proc/stat' ? '' : read(...given),
})
syncBuiltinESMExports()
