// Writes a sample TypeScript program, with one project for each of TypeScript's module resolution modes.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

/** A program that uses the client and a node. It compiles only if the types of both are found and precise. */
const PROGRAM = `import { type Cache, connect, type Keyspace, QuorateError, type Transaction } from 'quorate'
import { checkHistory, readHistory, type Verdict } from 'quorate/checker'
import { QuorateKeyv } from 'quorate/keyv'
import { createCacheHandler } from 'quorate/next'
import { createNode, type QuorateNode } from 'quorate/node'
import { type CommitFailure, createTestCache } from 'quorate/testing'

export const verdictOf = (file: string): Verdict => checkHistory(readHistory(file)).verdict
export const inMemory = (): Promise<Cache> => createTestCache({ timeout: '1s' })
export const storeOf = (cache: Cache): QuorateKeyv => new QuorateKeyv(cache).on('error', (error) => error.code)
export const handlerOf = (cache: Cache) => createCacheHandler(cache, { ttl: '1d' })

interface User {
  name: string
}

export const failNext = async (failure: CommitFailure) => (await createTestCache()).failNextCommit(failure)
export function rename(tx: Transaction, users: Keyspace<User>): void {
  tx.set(users, '1', { name: 'Ada' })
  // @ts-expect-error -- a user needs a name
  tx.set(users, '1', {})
}

export async function nameOf(id: string): Promise<string | undefined> {
  const node: QuorateNode = createNode({ name: 'n1', dataDirectory: 'data' })
  await node.start()
  const cache: Cache = await connect(node.endpoint, { timeout: 1_000 })
  const users = cache.keyspace<User>('user:')
  try {
    const set = await users.set(id, { name: 'Ada' }, { ifAbsent: true })
    return set.applied ? (await users.get(id))?.name : set.value?.name
  } catch (error) {
    return error instanceof QuorateError && error.code === 'TIMEOUT' ? error.outcome : undefined
  } finally {
    await cache.close()
  }
}
`

/** Each project's compiler options and package.json `type`. TypeScript 7 no longer supports node10. */
const projects = {
  node10: [{ module: 'commonjs', moduleResolution: 'node10' }, 'commonjs'],
  'node16-commonjs': [{ module: 'node16' }, 'commonjs'],
  'node16-module': [{ module: 'node16' }, 'module'],
  'nodenext-commonjs': [{ module: 'nodenext' }, 'commonjs'],
  'nodenext-module': [{ module: 'nodenext' }, 'module'],
  bundler: [{ module: 'esnext', moduleResolution: 'bundler' }, 'module'],
} as const

/** Writes the projects under a directory in which `quorate` is installed, and returns their paths for `tsc -b`. */
export function writeTypeProjects(directory: string, options: object = {}): string[] {
  return Object.entries(projects).map(([name, [resolution, type]]) => {
    const project = path.join(directory, name)
    mkdirSync(project, { recursive: true })
    const compilerOptions = { target: 'es2022', strict: true, ...resolution, ...options }
    writeFileSync(path.join(project, 'package.json'), JSON.stringify({ type }))
    writeFileSync(path.join(project, 'program.ts'), PROGRAM)
    writeFileSync(path.join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
    return project
  })
}
