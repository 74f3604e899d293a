// A built checkout of this repository: this one, or the one that `--against` names.
import { existsSync } from 'node:fs'
import path from 'node:path'

export interface Build {
  readonly directory: string
  /** What starts its nodes. */
  readonly launcher: string
  /** The module of its client. */
  readonly client: string
}

const LAUNCHER = 'packages/cli/bin/quorate.js'
const CLIENT = 'packages/client/dist/index.js'
/** What `npm run setup` leaves, and a node or a client needs. */
const BUILT = ['node_modules', 'dist/cli.js', CLIENT]

export const thisBuild = (): Build => buildIn(path.resolve(import.meta.dirname, '../../../..'))

/** @throws if the directory is no checkout, or is not built. */
export function buildIn(given: string): Build {
  const directory = path.resolve(given)
  const lacks = (file: string): boolean => !existsSync(path.join(directory, file))
  if (lacks(LAUNCHER)) throw new Error(`${directory} is no checkout of Quorate: it has no ${LAUNCHER}`)
  const missing = BUILT.find(lacks)
  if (missing !== undefined)
    throw new Error(`${directory} is not built: it has no ${missing}. Run \`npm run setup\` there.`)
  return { directory, launcher: path.join(directory, LAUNCHER), client: path.join(directory, CLIENT) }
}
