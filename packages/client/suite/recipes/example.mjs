// Loads an example of the guide (docs/guide/rows.md) for a program of this folder, and prints that program's results.
// Usage: node PROGRAM EXAMPLE LIBRARY. The example exports its constants, and `useQuery`, which replaces its `query`.
import { pathToFileURL } from 'node:url'
import { inspect } from 'node:util'

export const example = await import(pathToFileURL(process.argv[2]).href)
export const library = process.argv[3]
/** The keys of each example begin with the name of its library. */
export const prefix = `${library.replace('.js', '').toLowerCase()}:`

export const show = (value) => inspect(value, { breakLength: Infinity, compact: true, depth: 4 })

/** Prints a line of JSON. `recipe` is `guide` or a way that the guide warns of, and `fault` is null if the check passed. */
export const report = (recipe, check, fault) => console.log(JSON.stringify({ recipe, check, fault }))

/** Ends the process, because the part of the example that closes its connections has been cut off. */
export const finish = () => process.stdout.write('', () => process.exit(0))
