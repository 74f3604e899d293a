// Runs a private MongoDB server on a free loopback port. Debian has no package of it, so it comes from the PATH or from conda-forge.
import path from 'node:path'
import { freePorts } from './free-ports.ts'
import { type Launch, RestartableProcess } from '../../shared/os/restartable-process.ts'
import { installFromCondaForge, isOnPath } from './conda-forge.ts'

/** Returns the path of `mongod`, which micromamba installs into `directory` if necessary. Returns null if neither program is found. */
export async function findMongod(directory: string): Promise<string | null> {
  if (isOnPath('mongod')) return 'mongod'
  const prefix = path.join(directory, 'mongodb')
  return (await installFromCondaForge(prefix, ['mongodb'])) ? path.join(prefix, 'bin/mongod') : null
}

/** It accepts connections a moment after `start`. MongoDB's drivers wait 30 s for that. */
export class MongoServer extends RestartableProcess {
  readonly uri: string
  readonly #launch: Launch

  /** `data` is an empty directory. */
  static async open(program: string, data: string): Promise<MongoServer> {
    const [port] = await freePorts(1)
    return new MongoServer(program, data, String(port))
  }

  private constructor(program: string, data: string, port: string) {
    super('mongod', `${data}.log`)
    this.uri = `mongodb://127.0.0.1:${port}/shop`
    const flags = ['--dbpath', data, '--bind_ip', '127.0.0.1', '--port', port, '--nounixsocket']
    this.#launch = { program, arguments: flags, environment: {} }
  }

  protected launches(): readonly Launch[] {
    return [this.#launch]
  }
}
