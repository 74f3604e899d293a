// Reads the manual: the sentences that limits cite, and the code of the recipes.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { compileFunction } from 'node:vm'

const docs = path.resolve(import.meta.dirname, '../../../../docs')

/** Returns a page as one line, without emphasis and the targets of links. */
export function wordsOf(page: string): string {
  return readFileSync(path.join(docs, page), 'utf8')
    .replaceAll(/\s+/g, ' ')
    .replaceAll('**', '')
    .replaceAll(/\[([^\]]+)\]\([^)]+\)/g, '$1')
}

/** The first block of code under each title. */
const recipes = new Map(
  readFileSync(path.join(docs, 'guide/recipes.md'), 'utf8')
    .split(/^## /m)
    .flatMap((section) => {
      const code = /^```js\n(.*?)^```$/ms.exec(section)?.[1]
      return code === undefined ? [] : [[section.slice(0, section.indexOf('\n')), code] as const]
    }),
)

export const recipeTitles = (): string[] => [...recipes.keys()]

/** Returns a function that a recipe declares, as the manual prints it. `variables` are those that it uses, such as `cache`. */
export function recipeFunction(
  title: string,
  name: string,
  variables: Readonly<Record<string, unknown>>,
): (...args: unknown[]) => Promise<unknown> {
  const code = new RegExp(`^(?:async )?function ${name}\\(.*?^}$`, 'ms').exec(recipes.get(title) ?? '')?.[0]
  if (code === undefined) throw new Error(`the recipe "${title}" declares no function ${name}`)
  const create = compileFunction(`return ${code}`, Object.keys(variables))
  return Reflect.apply(create, undefined, Object.values(variables)) as (
    ...args: unknown[]
  ) => Promise<unknown>
}
