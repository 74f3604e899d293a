// Installs programs that Debian lacks from conda-forge, with micromamba.
import { missingPackages } from '../../shared/os/debian-package.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { progress } from '../../shared/command-line/output.ts'

export const isOnPath = (program: string): boolean =>
  missingPackages([{ name: program, packages: { [program]: program } }]).length === 0

/** Puts the programs of the packages into the folder `bin` of `prefix`. Returns false if micromamba is not on the PATH. */
export async function installFromCondaForge(prefix: string, packages: readonly string[]): Promise<boolean> {
  if (!isOnPath('micromamba')) return false
  progress(`installing ${packages.join(' ')} from conda-forge`)
  await outputOf('micromamba', [
    'create',
    '--yes',
    '--prefix',
    prefix,
    '--channel',
    'conda-forge',
    ...packages,
  ])
  return true
}
