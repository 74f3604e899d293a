// The `quorate` CLI. The launcher in bin/ calls `main`, and tests call `run` with their own terminal and cache.
export { main } from './main.ts'
export { type CliContext, run } from './run.ts'
