// Compiles a small program against the declarations of the package, as a user's compiler does.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const declarations = fileURLToPath(new URL('../../../../dist/index.js', import.meta.url))
const compiler = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin/tsc')

const program = `
import { connect } from ${JSON.stringify(declarations)}
export async function nameOf(key: string): Promise<string> {
  const cache = await connect('127.0.0.1:7400')
  const user = await cache.get<{ name: string }>(key)
  await cache[Symbol.asyncDispose]()
  return user?.name ?? ''
}
`

test('a program without @types/node compiles, with all declaration files checked', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-types-'))
  try {
    const compilerOptions = { strict: true, module: 'nodenext', target: 'es2023', types: [], noEmit: true }
    writeFileSync(join(directory, 'program.mts'), program)
    writeFileSync(
      join(directory, 'tsconfig.json'),
      JSON.stringify({ compilerOptions, files: ['program.mts'] }),
    )
    const { status, stdout, stderr } = spawnSync(process.execPath, [compiler, '-p', directory], {
      encoding: 'utf8',
    })
    expect(stdout + stderr).toBe('')
    expect(status).toBe(0)
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test('TypeScript infers the types of results from their keyspace, loader or event', () => {
  const { status, stdout } = spawnSync(process.execPath, [
    compiler,
    '-p',
    join(import.meta.dirname, '../types'),
  ])
  expect([status, stdout.toString()]).toEqual([0, ''])
})
