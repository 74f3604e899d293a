// The quick and the slow tier preload this file into every process, to make V8 optimize only very hot functions. A node under test lives
// for seconds, and would spend over half of its CPU time in the compiler. The long and the nightly tier keep the settings of production.
'use strict'

const FLAG = '--interrupt-budget=500000'
/** After a flag has changed, Node cannot use the precompiled code of its own modules. A process has loaded them by this time. */
const DELAY_MS = 500

// Only Node 20 has this flag.
if (process.versions.node.startsWith('20.')) {
  // `serve` sets its own budget unless it finds the flag here.
  if (process.argv[2] === 'serve') process.execArgv.push(FLAG)
  setTimeout(() => require('node:v8').setFlagsFromString(FLAG), DELAY_MS).unref()
}
