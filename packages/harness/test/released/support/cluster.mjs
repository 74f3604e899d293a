// Runs `quorate dev` with the given flags for a test: prints the endpoints, and stops the cluster when standard input ends.
import { startDev } from './dev.mjs'

const stop = await startDev(...process.argv.slice(2))
console.log(process.env.QUORATE_ENDPOINTS)
for await (const _ of process.stdin);
await stop()
