// The soak test loads this module into each node with `--import`, so that the product needs no switch that forces a collection.
import { renameSync, writeFileSync } from 'node:fs'
import { measureLiveMemory, PROBE_FILE, PROBE_SIGNAL } from './live-memory.ts'

process.on(PROBE_SIGNAL, () => {
  writeFileSync(`${PROBE_FILE}.tmp`, JSON.stringify(measureLiveMemory()))
  renameSync(`${PROBE_FILE}.tmp`, PROBE_FILE)
})
