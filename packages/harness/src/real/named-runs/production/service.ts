// One process of the guide's example (docs/guide/production.md).
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Launch, RestartableProcess } from '../../../shared/os/restartable-process.ts'

export const SERVICE_FILE = 'service.mjs'
const START_TIMEOUT_MS = 30_000
const POLL_MS = 100

export class Service extends RestartableProcess {
  readonly port: number
  readonly #launch: Launch

  constructor(project: string, port: number, servers: Readonly<Record<string, string>>) {
    super(`the service at port ${port}`, path.join(project, `service-${port}.log`))
    this.port = port
    const environment = { ...servers, HOST: '127.0.0.1', PORT: String(port) }
    this.#launch = { program: process.execPath, arguments: [SERVICE_FILE], environment, directory: project }
  }

  /** Starts the process, and waits for its first answer. */
  async open(): Promise<void> {
    this.start()
    const deadline = performance.now() + START_TIMEOUT_MS
    while ((await fetch(`http://127.0.0.1:${this.port}/`).catch(() => null)) === null) {
      if (!this.running || performance.now() > deadline)
        throw new Error(`${this.name} does not answer:\n${this.logTail(20)}`)
      await sleep(POLL_MS)
    }
  }

  /** Sends SIGTERM. Resolves with a message for each duty that the process has not done: to report the outages, and to exit with 0. */
  async close(): Promise<string[]> {
    const [code] = await Promise.all([this.ended(), this.stop()])
    const log = readFileSync(this.logFile, 'utf8')
    const missing = ['the cache is away', 'the cache is back'].filter((line) => !log.includes(line))
    return [
      ...missing.map((line) => `${this.name} never logged "${line}"`),
      ...(code === 0 ? [] : [`${this.name} did not exit with 0:\n${this.logTail()}`]),
    ]
  }

  protected launches(): readonly Launch[] {
    return [this.#launch]
  }
}
