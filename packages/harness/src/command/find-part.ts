// Finds a store, workload or nemesis: by its name, or in a module of the user's own.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { UsageError } from '../process/refusal.ts'

interface Part {
  readonly name: string
}

/** Returns the parts of a list like `crash,./my-nemesis.mjs`. Throws if there is none of a name. */
export async function findParts<Kind extends Part>(
  what: string,
  list: string,
  known: readonly Kind[],
): Promise<Kind[]> {
  const names = list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')
  return Promise.all(names.map((name) => findPart(what, name, known)))
}

async function findPart<Kind extends Part>(
  what: string,
  name: string,
  known: readonly Kind[],
): Promise<Kind> {
  if (/[/\\]|\.[cm]?js$/.test(name)) return importPart<Kind>(what, name)
  const part = known.find((one) => one.name === name.toLowerCase())
  if (part !== undefined) return part
  const names = known.map((one) => one.name).join(', ')
  throw new UsageError(
    `unknown ${what} ${name}: use one of ${names}, or a module that exports one (./mine.mjs)`,
  )
}

async function importPart<Kind extends Part>(what: string, file: string): Promise<Kind> {
  if (!existsSync(file)) throw new UsageError(`cannot load ${what} ${file}: no such file`)
  const module = (await import(pathToFileURL(path.resolve(file)).href)) as Readonly<Record<string, unknown>>
  const part = module[what] ?? module['default']
  if (typeof part === 'object' && part !== null && 'name' in part && typeof part.name === 'string')
    return part as Kind
  throw new UsageError(`${file} must export an object named ${what} with a "name" property`)
}
