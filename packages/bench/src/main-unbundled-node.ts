// Runs the `quorate` command of a checkout from its sources instead of its bundle, so that V8 knows each function's source file.
// The environment variable `QUORATE_BENCH_BUILD` names the checkout.
import path from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'

const module = path.resolve(process.env['QUORATE_BENCH_BUILD'] ?? '.', 'packages/cli/src/index.ts')
const { main } = (await import(pathToFileURL(module).href)) as {
  readonly main: (args: readonly string[], launch: object) => Promise<void>
}
await main(process.argv.slice(2), { environment: { ...process.env } })
