// Runs a private server of Debian's PostgreSQL on a free loopback port.
import { chmodSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { freePorts } from './free-ports.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { makeWorkDirectory, removeWorkDirectory } from './work-directory.ts'

/** Debian installs each major version into a folder of this one. */
const VERSIONS = '/usr/lib/postgresql'

export const postgresPackages: Readonly<Record<string, string>> = { postgresql: VERSIONS }

/**
 * Starts an empty server, runs `setup` in it, and calls `work` with the environment variables that clients need. `stop` ends the
 * server early, as a crash would.
 */
export async function withPostgres<T>(
  setup: string,
  work: (env: Readonly<Record<string, string>>, stop: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const version = Math.max(...readdirSync(VERSIONS).map(Number))
  const [port] = await freePorts(1)
  const directory = makeWorkDirectory('postgres')
  const data = path.join(directory, 'data')
  const env = { PGHOST: '127.0.0.1', PGPORT: String(port), PGUSER: 'postgres', PGDATABASE: 'postgres' }
  // PostgreSQL refuses to run as root. Others may create the data directory, but cannot list or replace it.
  const isRoot = process.getuid?.() === 0
  if (isRoot) chmodSync(directory, 0o1733)
  const run = (name: string, ...args: string[]): Promise<string> => {
    const program = path.join(VERSIONS, String(version), 'bin', name)
    const options = { cwd: directory, env: { ...process.env, ...env } }
    return isRoot
      ? outputOf(
          'setpriv',
          ['--reuid=postgres', '--regid=postgres', '--clear-groups', program, ...args],
          options,
        )
      : outputOf(program, args, options)
  }
  try {
    await run(
      'initdb',
      '--no-sync',
      '--auth=trust',
      '--username=postgres',
      '--encoding=UTF8',
      '--no-locale',
      data,
    )
    const flags = `-h ${env.PGHOST} -p ${env.PGPORT} -k ''`
    await run('pg_ctl', 'start', '--wait', '-D', data, '-l', path.join(data, 'log'), '-o', flags)
    let stopping: Promise<string> | undefined
    const stop = async (): Promise<void> => {
      await (stopping ??= run('pg_ctl', 'stop', '--wait', '-D', data, '-m', 'immediate'))
    }
    try {
      await run('psql', '--no-psqlrc', '--command', setup)
      return await work(env, stop)
    } finally {
      await stop()
    }
  } finally {
    removeWorkDirectory(directory)
  }
}
