// Takes examples from the guide, for the runs that try them with real libraries.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { checkout } from './package.ts'

export const readPage = (page: string): string => readFileSync(path.join(checkout, page), 'utf8')

/** Returns the first block of code in this language. */
export function blockOf(text: string, language: string): string {
  const block = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(text)?.[1]
  if (block === undefined) throw new Error(`the guide lacks a block of ${language}`)
  return block
}

/** JavaScript cannot annotate a parameter, so the examples need not. */
const UNTYPED_PARAMETER = /: error TS(?:7006|7019|7031):/

/** Compiles files of the project with the checks of `tsc --init`, as a reader who pastes examples into a TypeScript module would. */
export function typeErrorsOf(project: string, files: readonly string[]): string[] {
  const tsc = path.join(checkout, 'node_modules/typescript/bin/tsc')
  const checks =
    '--strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --verbatimModuleSyntax --skipLibCheck'
  const flags = `${checks} --module nodenext --target es2023 --types node --pretty false`.split(' ')
  const { status, stdout, stderr } = spawnSync(process.execPath, [tsc, ...flags, ...files], {
    cwd: project,
    encoding: 'utf8',
  })
  if (status !== 0 && !stdout.includes('error TS')) throw new Error(`tsc failed: ${stdout}${stderr}`)
  return (stdout.match(/^\S.*(?:\n .*)*/gm) ?? []).filter((error) => !UNTYPED_PARAMETER.test(error))
}
