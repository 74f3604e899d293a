// A reporter of Vitest for `npm test`: counts the tests, and keeps why some failed or were skipped.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { stripVTControlCharacters } from 'node:util'
import { root } from './steps.mjs'

const MESSAGE_LENGTH_MAX = 300

/** Returns the file that has the results of a tier, or of a part of one: `{ passed, failures, skipped, files, lacks }`. */
export const reportFileOf = (tier = 'selected') =>
  path.join(root, 'node_modules', `.quorate-tests-${tier}.json`)

export const writeReport = (file, report) => writeFileSync(file, JSON.stringify(report))

/** Without a report Vitest itself has failed, which must not read as "0 failed". */
export const readReport = (file) =>
  existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : {
        passed: 0,
        failures: [`Vitest did not write ${path.basename(file)}`],
        skipped: 0,
        files: 0,
        lacks: [],
      }

export const addReports = (one, other) => ({
  passed: one.passed + other.passed,
  failures: [...one.failures, ...other.failures],
  skipped: one.skipped + other.skipped,
  files: one.files + other.files,
  lacks: [...one.lacks, ...other.lacks],
})

/** Call this last, because CI services often keep only the end of a long output. */
export function printFailures({ failures }) {
  for (const failure of failures) console.log(`FAILED: ${failure}`)
}

function describeFailure(place, error) {
  const message = stripVTControlCharacters(String(error?.message ?? 'see above'))
  return `${place}: ${message.replaceAll(/\s+/g, ' ').slice(0, MESSAGE_LENGTH_MAX)}`
}

// oxlint-disable-next-line import/no-default-export -- Vitest looks for a reporter there
export default class TestReport {
  onTestRunEnd(modules, unhandledErrors) {
    const counts = { passed: 0, skipped: 0 }
    const failures = unhandledErrors.map((error) => describeFailure('an unhandled error', error))
    const lacks = new Map()
    for (const module of modules) {
      const file = path.relative(root, module.moduleId)
      const failedBefore = failures.length
      for (const test of module.children.allTests()) {
        const { state, note, errors } = test.result()
        if (state === 'failed') failures.push(describeFailure(`${file} > ${test.fullName}`, errors[0]))
        else counts[state] += 1
        // Tests that the caller left out (`-t`) have no note.
        if (state !== 'skipped' || note === undefined) continue
        const places = lacks.get(note) ?? []
        lacks.set(note, [...places, `${module.project.name} ${test.fullName}`])
      }
      // A file that cannot be loaded, or whose preparation failed, has no test that did.
      if (module.state() === 'failed' && failures.length === failedBefore)
        failures.push(describeFailure(file, module.errors()[0]))
    }
    writeReport(reportFileOf(process.env.TEST_PART ?? process.env.TEST_TIER), {
      ...counts,
      failures,
      files: modules.length,
      lacks: [...lacks],
    })
  }
}
