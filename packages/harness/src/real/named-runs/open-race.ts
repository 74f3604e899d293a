// Two processes, each in its own PID namespace, repeatedly open the same empty data directory at the same moment. This is much faster than
// starting full nodes (first-start.ts), and makes the race tighter. One process must win, and the other must be refused without changing
// anything. Data that the winner has synced must be present when the loser opens the directory afterwards.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { checkRun } from '../command-line/check-run.ts'
import { count } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { hasNamespaces, NamespacedProcess } from '../processes/namespaced-process.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { removeWorkDirectory } from '../processes/work-directory.ts'

const ANSWER_WITHIN_MS = 60_000
/** The open is scheduled this far ahead, so that both processes have time to read the command and can busy-wait for the same instant. */
const AHEAD_MS = 20
const OPENER = fileURLToPath(new URL('open-race-opener.ts', import.meta.url))

export const openRace: NamedRun = checkRun({
  name: 'open-race',
  about: 'like first-start, but storage only and ten times as fast; the refused process must change nothing',
  flags: { rounds: count('number of attempts', 200) },
  check: async ({ rounds }, directory) => {
    const isNamespaced = hasNamespaces()
    if (!isNamespaced) progress('PID namespaces are unavailable (they need root); using plain processes')
    const openers = [0, 1].map(
      () => new Opener(new NamespacedProcess([process.execPath, OPENER], isNamespaced)),
    )
    const wrong: string[] = []
    for (let round = 1; round <= rounds; round += 1) {
      const data = path.join(directory, `round-${round}`)
      mkdirSync(data)
      const faults = await race(data, openers)
      if (faults.length === 0) removeWorkDirectory(data)
      else wrong.push(`round ${round}: ${faults.join('; ')}`)
    }
    printLine(`${rounds} directories opened by two processes at once, ${wrong.length} failed`)
    return wrong
  },
})

/** Makes both processes open the same directory, and returns the problems found. */
async function race(data: string, openers: readonly Opener[]): Promise<string[]> {
  const moment = Date.now() + AHEAD_MS
  const answers = await Promise.all(openers.map((opener) => opener.request(`open ${moment} ${data}`)))
  const winner = openers[answers.indexOf('open 0')]
  const loser = openers[answers.indexOf('IN_USE')]
  const faults: string[] = []
  if (winner === undefined || loser === undefined)
    faults.push(`expected one success and one IN_USE, got ${answers.join(', ')}`)
  else {
    const deleted = winner.process.deletedFiles(data)
    if (deleted.length > 0) faults.push(`open files were deleted: ${deleted.join(', ')}`)
    const written = await winner.request('write')
    const before = contentOf(data)
    const refused = await loser.request(`open 0 ${data}`)
    const after = contentOf(data)
    const changed = [...before, ...after].filter((file) => !(before.includes(file) && after.includes(file)))
    if (refused !== 'IN_USE') faults.push(`a later start returned ${refused}, expected IN_USE`)
    if (changed.length > 0) faults.push(`a refused start changed ${changed.join(', ')}`)
    await winner.request('close')
    const found = await loser.request(`open 0 ${data}`)
    if (written !== 'written' || found !== 'open 7')
      faults.push(`expected "written" and then "open 7", got "${written}" and "${found}"`)
  }
  await Promise.all(openers.map((opener) => opener.request('close')))
  return faults
}

/**
 * Lists every file with its inode and content hash. The log is excluded, because the process that owns the directory may be writing to it.
 */
function contentOf(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  return names
    .filter((name) => !name.startsWith('log'))
    .map((name) => {
      const file = path.join(directory, name)
      const stats = statSync(file)
      const hash = stats.isFile() ? createHash('sha256').update(readFileSync(file)).digest('hex') : ''
      return `${name} ${stats.ino} ${hash}`
    })
}

class Opener {
  readonly process: NamespacedProcess
  #linesRead = 0

  constructor(opener: NamespacedProcess) {
    this.process = opener
  }

  /** Sends a line and returns the line that answers it. */
  async request(line: string): Promise<string> {
    this.process.write(line)
    for (;;) {
      const lines = this.process.output.split('\n')
      const answer = lines.length > this.#linesRead + 1 ? lines[this.#linesRead] : undefined
      if (answer !== undefined) {
        this.#linesRead += 1
        return answer
      }
      const isLate = await Promise.race([
        this.process.nextOutput(),
        sleep(ANSWER_WITHIN_MS, true, { ref: false }),
      ])
      if (isLate === true) throw new Error(`no answer to "${line}": ${this.process.output}`)
    }
  }
}
