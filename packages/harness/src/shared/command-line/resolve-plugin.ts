// Resolves a store, workload or nemesis, either by its built-in name or by loading a user's module.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { HarnessUsageError } from '../os/errors.ts'

interface Plugin {
  readonly name: string
}

/** Resolves each item of a list such as `crash,./my-nemesis.mjs`. Throws if a name is unknown. */
export async function resolvePlugins<Kind extends Plugin>(
  what: string,
  list: string,
  known: readonly Kind[],
): Promise<Kind[]> {
  const names = list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')
  return Promise.all(names.map((name) => resolvePlugin(what, name, known)))
}

async function resolvePlugin<Kind extends Plugin>(
  what: string,
  name: string,
  known: readonly Kind[],
): Promise<Kind> {
  if (/[/\\]|\.[cm]?js$/.test(name)) return importPlugin<Kind>(what, name)
  const plugin = known.find((one) => one.name === name.toLowerCase())
  if (plugin !== undefined) return plugin
  const names = known.map((one) => one.name).join(', ')
  throw new HarnessUsageError(
    `unknown ${what} ${name}: use one of ${names}, or a module that exports one (./mine.mjs)`,
  )
}

async function importPlugin<Kind extends Plugin>(what: string, file: string): Promise<Kind> {
  if (!existsSync(file)) throw new HarnessUsageError(`cannot load ${what} ${file}: no such file`)
  const module = (await import(pathToFileURL(path.resolve(file)).href)) as Readonly<Record<string, unknown>>
  const plugin = module[what] ?? module['default']
  if (typeof plugin === 'object' && plugin !== null && 'name' in plugin && typeof plugin.name === 'string')
    return plugin as Kind
  throw new HarnessUsageError(`${file} must export an object named ${what} with a "name" property`)
}
