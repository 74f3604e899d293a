// The capabilities that a fault may require from a lab (the simulated or real test machines), and the reasons why a lab may lack them.
//
// A real lab uses ext4 images for `own-disks`, strace for `syncs`, libfaketime for `clocks`, and nftables for `links` and `lossy-links`.
// `slow-links` take a detour through the harness, because Debian's kernel lacks netem. Without root, proxies provide `links` and
// `slow-links`. `kernel` allows `resets` together with `links`, and `bytesPerSecond` together with `slow-links`.
import { fakeTime, findLibrary } from '../os/preload-library.ts'
import { type Disk, imageUnsupportedReason } from './disk.ts'
import { isInNamespaces, networkPackages } from '../os/enter-namespaces.ts'
import type { Network } from './network.ts'

/** The optional capabilities of a lab. Every lab can kill and pause nodes, wipe disks and flip bits on disk, so these are not listed. */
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
  /** The reason why the virtual lab lacks this ability. Absent if it is supported. */
  readonly virtual?: string
  /** Returns the reason why a real lab with this network and these disks lacks the ability, or null if it is supported. */
  real(network: Network, disks: readonly Disk[]): string | null
  /** Returns the Debian packages that a real lab needs for this ability, each with a program or file that shows whether it is installed. */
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
  /**
   * Each machine has its own file system, which can lose power and fill up. Unless a fault needs this, real machines use plain directories,
   * which are faster.
   */
  'own-disks': { real: (_, disks) => imageUnsupportedReason(disks) },
  syncs: {
    real: () =>
      process.platform === 'linux' && process.getuid?.() === 0 ? null : 'strace needs root on Linux',
    packages: () => ({ strace: 'strace' }),
  },
  clocks: {
    // Namespaces are required because libfaketime leaks shared memory when a process is killed.
    real: () => (isInNamespaces ? null : 'it needs root on Linux, and namespaces'),
    packages: () => ({ libfaketime: findLibrary(fakeTime, false) ?? fakeTime.paths[0] ?? '' }),
  },
}

export const virtualLabLacks = (ability: Ability): string | null => abilities[ability].virtual ?? null
