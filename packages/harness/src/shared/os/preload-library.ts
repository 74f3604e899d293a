// Libraries that are preloaded before the C library, to alter the results of a process's system calls.
import { existsSync } from 'node:fs'
import { installPackages } from './debian-package.ts'

interface PreloadLibrary {
  readonly debianPackage: string
  readonly paths: readonly string[]
}

/** libfaketime, which overrides the wall clock according to `FAKETIME`. */
export const fakeTime: PreloadLibrary = {
  debianPackage: 'libfaketime',
  paths: inLibraryDirectories('faketime/libfaketime.so.1'),
}

/** Returns the library's path, or null if it is missing and `install` is false. Throws if the installation fails. */
export function findLibrary({ debianPackage, paths }: PreloadLibrary, install: boolean): string | null {
  const find = (): string | null => paths.find((place) => existsSync(place)) ?? null
  const known = find()
  if (known !== null || !install) return known
  installPackages(debianPackage)
  return find()
}

function inLibraryDirectories(name: string): string[] {
  const directories = ['/usr/lib/x86_64-linux-gnu', '/usr/lib/aarch64-linux-gnu', '/usr/lib64', '/usr/lib']
  return directories.map((directory) => `${directory}/${name}`)
}
