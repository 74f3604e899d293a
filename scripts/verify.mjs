// `npm run verify [-- STEP...]` checks everything that can be said of the sources without running them. It changes no tracked file.
import { existsSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { changedFiles } from './changed-files.mjs'
import { ONE_CHECKER, root, runHarness, runScript, runTool } from './steps.mjs'

/** More paths might not fit into a command line on Windows. */
const CHANGED_FILES_MAX = 200

const tsc = (...args) => runTool('tsc', ...args, ...ONE_CHECKER)
const lint = (...args) => runTool('oxlint', '--deny-warnings', '--report-unused-disable-directives', ...args)

const steps = {
  types: () => tsc('-b') || tsc('-p', 'scripts'),
  lint: () => lint(),
  format: () => runTool('oxfmt', '--check', '.'),
  wrap: () => runScript('wrap.mjs'),
  unused: () => runTool('knip', '--no-config-hints'),
  catalogue: () => runScript('catalogue.mjs'),
  api: () => runScript('api.mjs', '--check'),
  mutants: () => runHarness('main-mutants', '--check'),
}

/** These steps do a part of another step, so they run only when they are named. */
const partialSteps = {
  // The rules that need types make the linter check the types of every file that it is given, which is most of its time.
  'lint-changed': () => {
    const files = changedFiles(root)?.filter(
      (file) => /\.[cm]?[jt]sx?$/.test(file) && existsSync(path.join(root, file)),
    )
    if (files === undefined || files.length > CHANGED_FILES_MAX) return lint()
    return files.length === 0 ? 0 : lint('--no-error-on-unmatched-pattern', ...files)
  },
}
const allSteps = { ...steps, ...partialSteps }

const names = process.argv.slice(2)
const unknown = names.filter((name) => !Object.hasOwn(allSteps, name))
if (unknown.length > 0) {
  console.error(`unknown step ${unknown.join(', ')}; there are ${Object.keys(allSteps).join(', ')}`)
  process.exit(2)
}
// Every step runs, so that one run tells everything that is wrong.
const failed = Object.entries(names.length === 0 ? steps : allSteps)
  .filter(([name]) => names.length === 0 || names.includes(name))
  .filter(([, step]) => step() !== 0)
  .map(([name]) => name)
if (failed.length > 0) {
  console.error(`verify failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
