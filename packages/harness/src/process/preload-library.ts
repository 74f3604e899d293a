// Libraries that change what the system tells a process, loaded in front of the C library.
import { existsSync } from 'node:fs'
import { installPackages } from './debian-package.ts'

interface PreloadLibrary {
  readonly debianPackage: string
  readonly paths: readonly string[]
}

/** Sets the wall clock to what `FAKETIME` says. */
export const fakeTime: PreloadLibrary = {
  debianPackage: 'libfaketime',
  paths: inLibraryDirectories('faketime/libfaketime.so.1'),
}

/** Returns the library's path; null if it is missing and must not be installed. Throws if the installation fails. */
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
