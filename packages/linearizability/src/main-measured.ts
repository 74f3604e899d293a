// Runs the checker, then prints its CPU time and peak memory to stderr. Used by `main-proof.ts`.
import process from 'node:process'

await import('./main-check.ts')
const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage()
const used = { cpuSeconds: (userCPUTime + systemCPUTime) / 1_000_000, rssMiB: maxRSS / 1_024 }
process.stderr.write(JSON.stringify(used))
