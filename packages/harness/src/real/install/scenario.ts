// What the scenarios of the named run `install` share.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { runIn } from './package.ts'

/** Gets the path of a folder that it may create, and the package's tarball. Throws if it fails. */
export type Scenario = (folder: string, file: string) => Promise<void>

/** Statements that write and read `value` through an embedded node. */
export const USE = `
  const node = createNode({ name: 'n1', dataDirectory: 'data' })
  await node.start()
  const cache = await connect(node.endpoint, { timeout: 60_000 })
  await cache.set('key', 'value')
  const value = await cache.get('key')
  await cache.close()
  await node.stop()`

/** Writes `program.mjs`, which prints "value". */
export function writeProgram(folder: string): void {
  const text = `import { connect } from 'quorate'
    import { createNode } from 'quorate/node'
    ${USE}
    console.log(value)`
  writeFileSync(path.join(folder, 'program.mjs'), text)
}

/** Runs an embedded node and a client of the package that is installed in the folder. */
export async function use(folder: string): Promise<void> {
  writeProgram(folder)
  expectText(await runIn(folder, process.execPath, 'program.mjs'), /^value\n$/)
}

export function expectText(text: string, pattern: RegExp): void {
  if (!pattern.test(text)) throw new Error(`unexpected output: ${JSON.stringify(text)}`)
}
