#!/usr/bin/env node
// The launcher of the checker.
'use strict'
import('../src/main-check.ts').catch((error) => {
  process.stderr.write(`${error?.stack ?? error}\n`)
  process.exitCode = 2
})
