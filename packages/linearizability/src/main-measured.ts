// The checker as a program that prints at its end, on stderr, how much CPU time and memory it took. `main-proof.ts` runs it.
import process from 'node:process'

await import('./main-check.ts')
const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage()
const used = { cpuSeconds: (userCPUTime + systemCPUTime) / 1_000_000, rssMiB: maxRSS / 1_024 }
process.stderr.write(JSON.stringify(used))
