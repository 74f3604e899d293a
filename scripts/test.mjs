// Runs one tier of the tests (docs/contributing/testing.md, "The tiers"), names its slowest files and what it left out, and ends with one line of counts.
// With more arguments it passes them to Vitest, which then looks in all tiers: `npm test -- --project raft:unit -t election`.
// `affected` is the quick tier without the packages that the changed files cannot break.
//
// Some lint rules need the types of every file, which is slow. The quick tier therefore lints only the files that differ from the upstream
// branch, or from the last commit without one. System tests on real clocks run one at a time, because several would starve each other's
// nodes. The slow tier runs its unit tests and the simulator beside them, at a lower priority, and prints that output afterwards.
import { readdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { affectedPackages, readDependencies } from './affected-packages.mjs'
import { changedFiles } from './changed-files.mjs'
import { beginRecord } from './release-record.mjs'
import { packageNames, root, runHarness, runTool, startScript, startToolInBackground } from './steps.mjs'
import {
  addReports,
  printFailures,
  printSlowestFiles,
  readReport,
  reportFileOf,
  writeReport,
} from './test-report.mjs'

const VERIFY_STEPS = {
  quick: ['types', 'lint-changed', 'format', 'wrap'],
  slow: ['types', 'lint', 'unused', 'catalogue', 'api', 'mutants'],
}
const CONTENTS = {
  quick: '`npm test` has types, formatting and the quick test files',
  slow: '`npm run test:slow` has faults on real processes, a rolling upgrade, a seed of every simulated workload, released programs, the package, long properties, the lint of unchanged files, the search for unused code and the check of the API reference',
  long: '`npm run test:long` has more faults on real processes, large clusters, the tests of the benchmark and the fuzzer, and a few mutants',
  nightly:
    '`npm run test:nightly` has fresh seeds, long properties at full length, fuzzing, a part of the mutants, the benchmarks and the named runs',
}
const REPORTERS = ['--reporter=default', '--reporter=./scripts/test-report.mjs']

const [selection, ...args] = process.argv.slice(2)
const isAffected = selection === 'affected'
if (isAffected && args.length > 0) {
  console.error('`npm run test:affected` takes no arguments; give them to `npm test`')
  process.exit(2)
}
const tier = isAffected ? 'quick' : selection
const isWhole = args.length === 0
const vitestArgs = [
  'run',
  '--config',
  'vitest.workspace.ts',
  ...REPORTERS,
  ...(isAffected ? affectedFolders() : args),
]
if (isWhole) process.env.TEST_TIER = tier
else delete process.env.TEST_TIER
delete process.env.TEST_PART
const reportFile = reportFileOf(process.env.TEST_TIER)
rmSync(reportFile, { force: true })
const isLong = isWhole && tier === 'long'
const endRecord = isLong ? beginRecord() : null
// With this variable Node parses all root certificates at its start, which takes three times as long as the rest of the start. The tests start
// thousands of processes, and only the test of the package reaches a server that it has not made.
if (process.env.NODE_EXTRA_CA_CERTS !== undefined) {
  process.env.REGISTRY_CA_CERTS = process.env.NODE_EXTRA_CA_CERTS
  delete process.env.NODE_EXTRA_CA_CERTS
}

// Every step runs, so that one run shows everything that is wrong.
const failures = []
// These steps leave a core idle for much of their time, so they run beside the tests.
const endVerify = isWhole && tier in VERIFY_STEPS ? startScript('verify.mjs', ...VERIFY_STEPS[tier]) : () => 0
const reports =
  isWhole && tier === 'slow'
    ? await runSideBySide()
    : [checkedReport(runTool('vitest', ...vitestArgs), reportFile)]
if ((await endVerify()) !== 0) failures.push('verify failed: see above; `npm run verify` repeats it alone')
const report = reports.reduce(addReports)
const leftOut = countTestFiles() - report.files.length
delete process.env.TEST_TIER
if (isLong && runHarness('main-mutants', '--short', '--jobs', '2') !== 0)
  failures.push('a mutant was not found: see above; `npm run mutants -- --short` repeats it alone')
// CI has to be able to run every test. Elsewhere a skipped test says what the machine lacks.
if (isWhole && process.env.CI === 'true' && report.skipped > 0) failures.push('CI must not skip a test')

// A failed step counts as a failed test, so that a run that fails never ends with "0 failed".
report.failures.push(...failures)
writeReport(reportFile, report)
if (isWhole) printSlowestFiles(report)
for (const [lack, tests] of report.lacks) console.log(`NOT TESTED HERE: ${lack}\n  ${tests.join('\n  ')}`)
if (isWhole) printLeftOut()
if (endRecord !== null) console.log(endRecord(report))
printFailures(report)
console.log(`${report.passed} passed, ${report.failures.length} failed, ${report.skipped} skipped`)
process.exitCode = report.failures.length === 0 ? 0 : 1

/** Prints the affected packages, and returns their test folders. The checks of the repository read all files, so they always run. */
function affectedFolders() {
  const files = changedFiles(root)
  const names = files === null ? packageNames : affectedPackages(files, readDependencies(root, packageNames))
  console.log(`AFFECTED: ${names.join(', ') || 'no package'}`)
  return [...names.map((name) => `packages/${name}`), 'scripts'].map((folder) =>
    path.join(root, folder, 'test/'),
  )
}

/** Runs the two parts of the slow tier (test-tiers.ts). The background's output follows that of the foreground. */
async function runSideBySide() {
  const endBackground = inPart('background', startToolInBackground)
  const codes = { foreground: inPart('foreground', runTool), background: await endBackground() }
  return Object.entries(codes).map(([part, code]) => checkedReport(code, reportFileOf(part)))
}

function inPart(part, launch) {
  rmSync(reportFileOf(part), { force: true })
  process.env.TEST_PART = part
  const result = launch('vitest', ...vitestArgs)
  delete process.env.TEST_PART
  return result
}

function checkedReport(vitestCode, file) {
  const counts = readReport(file)
  if (vitestCode !== 0 && counts.failures.length === 0)
    failures.push('Vitest failed outside of any test: see above')
  return counts
}

function printLeftOut() {
  console.log(`LEFT OUT: ${leftOut} test files`)
  for (const [other, content] of Object.entries(CONTENTS))
    if (other !== selection) console.log(`  ${content}`)
}

function countTestFiles() {
  const packages = packageNames.map((name) => `packages/${name}`)
  return [...packages, 'scripts']
    .flatMap((folder) => readdirSync(path.join(root, folder, 'test'), { recursive: true, encoding: 'utf8' }))
    .filter((file) => file.endsWith('.test.ts')).length
}
