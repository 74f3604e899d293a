// Finds a module in the build of another checkout, which may be older than the module's last move.
import { existsSync } from 'node:fs'
import path from 'node:path'

/** Returns the first of the paths below `packages` that exists, or else the first one, which is today's. */
export function builtFile(checkout: string, current: string, ...former: string[]): string {
  const pathOf = (file: string): string => path.resolve(checkout, 'packages', file)
  return pathOf([current, ...former].find((file) => existsSync(pathOf(file))) ?? current)
}
