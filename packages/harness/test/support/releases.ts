// The releases that `test/released` keeps.
import { readdirSync } from 'node:fs'
import path from 'node:path'

export const released: string = path.join(import.meta.dirname, '../released')

/** The commits of all releases, which name their folders. */
export const releases: readonly string[] = readdirSync(released).filter((name) => /^[\da-f]+$/.test(name))

/** The highest level that the last release supports, and so the level of a cluster that it founds. */
export const LAST_RELEASE_LEVEL: number = 16
