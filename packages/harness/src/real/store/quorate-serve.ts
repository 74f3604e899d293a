// Builds the command that runs one Quorate node on a machine. Tests and benchmarks start every node of a cluster with it.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Command, Machine } from '../../shared/lab/machine.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { type Flags, flagsOf } from './flags.ts'

/** `bin/quorate.js` of this build. */
export const launcher: string = fileURLToPath(new URL('../../../../cli/bin/quorate.js', import.meta.url))

/** The size of libuv's thread pool, which serves the file system, LevelDB and DNS. It must be set before the process starts. */
export const THREADPOOL_SIZE = '12'

export interface ServeOptions {
  readonly shards: number
  /** Extra flags for `quorate serve`, either for all machines or per machine. They override the flags that `serveCommand` sets. */
  readonly flags?: Flags | ((machine: Machine) => Flags)
  readonly environment?: Readonly<Record<string, string>>
  /** `bin/quorate.js` of another build. */
  readonly launcher?: string | undefined
  /** Arguments for Node.js itself, placed before the launcher. */
  readonly nodeArguments?: readonly string[]
}

/** Runs a `quorate` subcommand against a cluster and resolves with its output. Pass `program` to use another build's launcher. */
export function runQuorate(
  given: readonly string[],
  endpoints: readonly string[],
  program: string = launcher,
): Promise<string> {
  return outputOf(process.execPath, [program, ...given, '--endpoints', endpoints.join()])
}

const peerOf = (machine: Machine): string => machine.address('peer').advertise

export const dataDirectoryOf = (machine: Machine): string => path.resolve(machine.disk.directory, 'data')

/**
 * Returns the `quorate serve` command with default settings, for a machine that has the ports `client` and `peer`. A machine that is not in
 * `bootstrapNodes` joins the cluster through those nodes.
 */
export function serveCommand(
  machine: Machine,
  bootstrapNodes: readonly Machine[],
  options: ServeOptions,
): Command {
  const { shards, flags = {}, environment, nodeArguments = [] } = options
  const peer = machine.address('peer')
  const entry = bootstrapNodes.includes(machine)
    ? { bootstrap: bootstrapNodes.map((one) => `${one.name}=${peerOf(one)}`).join(), shards }
    : { join: bootstrapNodes.map(peerOf).join() }
  const serveArguments = flagsOf({
    id: machine.name,
    data: dataDirectoryOf(machine),
    listen: machine.address('client').listen,
    'peer-listen': peer.listen,
    ...(peer.advertise === peer.listen ? {} : { 'peer-advertise': peer.advertise }),
    ...entry,
    ...(typeof flags === 'function' ? flags(machine) : flags),
  })
  return {
    program: process.execPath,
    arguments: [...nodeArguments, path.resolve(options.launcher ?? launcher), 'serve', ...serveArguments],
    environment: { UV_THREADPOOL_SIZE: THREADPOOL_SIZE, ...environment },
  }
}
