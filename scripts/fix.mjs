// `npm run fix [-- PATH...]` repairs what a tool can repair: lint, format, long lines of Markdown, and the generated tables.
import process from 'node:process'
import { runScript, runTool } from './steps.mjs'

// The test of the tables writes them too.
const tables = ['--config', 'vitest.workspace.ts', '--project', 'scripts:unit', 'test/tables.test.ts']
const paths = process.argv.slice(2)
const codes = [
  runTool('oxlint', '--fix', ...paths),
  runTool('oxfmt', ...(paths.length > 0 ? paths : ['.'])),
  runScript('catalogue.mjs', '--write'),
  runTool('vitest', 'run', ...tables, '--update'),
  runScript('wrap.mjs', '--write'),
]
process.exitCode = codes.some((code) => code !== 0) ? 1 : 0
