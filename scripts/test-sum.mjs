// Prints the last line of `.ci/run`: the sum of what `npm test` and `npm run test:slow` have counted.
import process from 'node:process'
import { readReport, reportFileOf } from './test-report.mjs'

const reports = ['quick', 'slow'].map((tier) => readReport(reportFileOf(tier)))
const sum = (count) => reports.reduce((total, report) => total + report[count], 0)
console.log(`${sum('passed')} passed, ${sum('failed')} failed`)
process.exitCode = sum('failed') === 0 ? 0 : 1
