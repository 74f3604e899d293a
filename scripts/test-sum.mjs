// Prints the end of `.ci/run`: what failed in `npm test` and `npm run test:slow`, and the sum of their counts.
import process from 'node:process'
import { addReports, printFailures, readReport, reportFileOf } from './test-report.mjs'

const report = ['quick', 'slow'].map((tier) => readReport(reportFileOf(tier))).reduce(addReports)
printFailures(report)
console.log(`${report.passed} passed, ${report.failures.length} failed`)
process.exitCode = report.failures.length === 0 ? 0 : 1
