#!/usr/bin/env node
// The launcher. It is CommonJS on purpose (see package.json beside it): Node loads ES modules through libuv's thread pool, and
// the pool reads its size once, when it first starts. File system, LevelDB and DNS share that pool. With its usual four threads a
// few slow calls would hold up the sync of the log.
//
// Restarting with another environment would double start-up time. For the same reason, `serve` and `bench` set V8's
// `--heap-growing-percent` at run time, unless the command line has it; NODE_OPTIONS does not accept it. Node warns against changing V8
// flags at run time, but V8 reads this one only to schedule collections. The pool size can still come too late, after an `--import`.
'use strict'
const refusal = require('./node-version.js').refusalOf(process.version)
if (refusal !== null) {
  process.stderr.write(`${refusal}\n`)
  process.exit(2)
}
// The kernel drops a signal that process 1 has no handler for, so a container that is stopped now would run until it is killed.
const early =
  process.pid === 1
    ? Object.entries({ SIGINT: () => process.exit(130), SIGTERM: () => process.exit(143) })
    : []
for (const [signal, exit] of early) process.on(signal, exit)
const environment = { ...process.env }
// libuv would read an empty variable as one thread.
process.env.UV_THREADPOOL_SIZE ||= '12'
require('./compile-cache.js').enableCompileCache()
// What users install, in a few files. It starts in half the time that hundreds of modules take, and a node that comes back is waited for.
import('../../../dist/cli.js')
  .then(({ main }) => {
    // `main` has its own handlers by the time that it returns its promise.
    const ended = main(process.argv.slice(2), { environment })
    for (const [signal, exit] of early) process.off(signal, exit)
    return ended
  })
  .catch((error) => {
    process.stderr.write(`${error?.stack ?? error}\n`)
    process.exitCode = 1
  })
