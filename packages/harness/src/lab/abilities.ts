// What a fault may need of a lab, and why a lab may not have it.
import { fakeTime, findLibrary } from '../process/preload-library.ts'
import { type Disk, imageUnsupportedReason } from './disk.ts'
import { isInNamespaces, networkPackages } from './enter-namespaces.ts'
import type { Network } from './network.ts'

/** Every lab can kill and pause nodes, wipe their disks and flip bits on them. */
export type Ability =
  | 'simulation'
  | 'kernel'
  | 'links'
  | 'slow-links'
  | 'lossy-links'
  | 'client-links'
  | 'own-disks'
  | 'syncs'
  | 'clocks'

interface AbilityRequirements {
  /** Why the virtual lab lacks the ability; missing if it has it. */
  readonly virtual?: string
  /** Returns why a real lab of these parts lacks it; null if it has it. */
  real(network: Network, disks: readonly Disk[]): string | null
  /** Returns the Debian packages that the real lab needs for it, with a program or file of each. */
  packages?(): Readonly<Record<string, string>>
}

export const abilities: Readonly<Record<Ability, AbilityRequirements>> = {
  simulation: { real: () => 'it needs access to nodes, disks or frames that only the simulator has' },
  kernel: { virtual: 'it needs real processes and their TCP connections', real: () => null },
  links: { real: (network) => network.unsupportedReason({ cut: 'drop' }), packages: () => networkPackages() },
  'slow-links': {
    real: (network) => network.unsupportedReason({ delayMs: 1 }),
    packages: () => networkPackages(true),
  },
  'lossy-links': {
    real: (network) => network.unsupportedReason({ loss: 1 }),
    packages: () => networkPackages(),
  },
  'client-links': {
    virtual: 'a simulated client can only be partitioned together with its local node',
    real: ({ hasClients }) => (hasClients ? null : 'faults on client links need root on Linux'),
    packages: () => networkPackages(),
  },
  /** A file system for each machine, which can lose power and fill up. Without the need, real machines get folders, which are faster. */
  'own-disks': { real: (_, disks) => imageUnsupportedReason(disks) },
  syncs: {
    real: () =>
      process.platform === 'linux' && process.getuid?.() === 0 ? null : 'strace needs root on Linux',
    packages: () => ({ strace: 'strace' }),
  },
  clocks: {
    // libfaketime leaves shared memory behind when a process is killed.
    real: () => (isInNamespaces ? null : 'it needs root on Linux, and namespaces'),
    packages: () => ({ libfaketime: findLibrary(fakeTime, false) ?? fakeTime.paths[0] ?? '' }),
  },
}

export const virtualLabLacks = (ability: Ability): string | null => abilities[ability].virtual ?? null
