#!/usr/bin/env node
// The launcher of the harness.
'use strict'
import('../src/main-harness.ts').catch((error) => {
  process.stderr.write(`${error?.stack ?? error}\n`)
  process.exitCode = 2
})
