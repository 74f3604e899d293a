// A reporter of Vitest for `npm test`: counts the tests, and keeps why some were skipped.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { root } from './steps.mjs'

/** Returns the file that has the counts of a tier, or of a part of one, when Vitest has ended: `{ passed, failed, skipped, files, lacks }`. */
export const reportFileOf = (tier = 'selected') =>
  path.join(root, 'node_modules', `.quorate-tests-${tier}.json`)

export const writeReport = (file, report) => writeFileSync(file, JSON.stringify(report))

/** Without a report Vitest itself has failed, which must not read as "0 failed". */
export const readReport = (file) =>
  existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : { passed: 0, failed: 1, skipped: 0, files: 0, lacks: [] }

export const addReports = (one, other) => ({
  passed: one.passed + other.passed,
  failed: one.failed + other.failed,
  skipped: one.skipped + other.skipped,
  files: one.files + other.files,
  lacks: [...one.lacks, ...other.lacks],
})

// oxlint-disable-next-line import/no-default-export -- Vitest looks for a reporter there
export default class TestReport {
  onTestRunEnd(modules, unhandledErrors) {
    const counts = { passed: 0, failed: unhandledErrors.length, skipped: 0 }
    const lacks = new Map()
    for (const module of modules) {
      const failedBefore = counts.failed
      for (const test of module.children.allTests()) {
        const { state, note } = test.result()
        counts[state] += 1
        // Tests that the caller left out (`-t`) have no note.
        if (state !== 'skipped' || note === undefined) continue
        const places = lacks.get(note) ?? []
        lacks.set(note, [...places, `${module.project.name} ${test.fullName}`])
      }
      // A file that cannot be loaded, or whose preparation failed, has no test that did.
      if (module.state() === 'failed' && counts.failed === failedBefore) counts.failed += 1
    }
    writeReport(reportFileOf(process.env.TEST_PART ?? process.env.TEST_TIER), {
      ...counts,
      files: modules.length,
      lacks: [...lacks],
    })
  }
}
