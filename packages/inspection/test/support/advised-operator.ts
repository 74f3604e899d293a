// An operator who knows only what `quorate doctor` prints. Commands run through the real command line, against real nodes in virtual time.
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { NodeOptions } from '@quorate/node'
import { createSeededRandom } from '@quorate/runtime'
import { expect } from 'vitest'
import type { TestCluster } from '../../../node/test/support/cluster.ts'
import { clientAddress, type Machine } from '../../../node/test/support/machine.ts'
import { anyCodec } from '../../src/entries/any-codec.ts'
import { parseDuration } from '../../../cli/src/usage/arguments.ts'
import { connectFromHere } from '../../../cli/src/connection/container-client.ts'
import type { CliContext } from '../../../cli/src/context.ts'
import type { Diagnosis } from '../../src/doctor/examine.ts'
import { run } from '../../../cli/src/run.ts'

const ROUNDS_MAX = 30
/** Long enough for the nodes to notice a step, and for an election. */
const PAUSE_MS = 2_000
const WAIT_MS = 4_000
const COMMAND_MS_MAX = 120_000

const UNITS = ['B', 'KiB', 'MiB', 'GiB']
const NAMES = String.raw`(n\d+(?:, n\d+)*)`

type Step = readonly [words: RegExp, act: (...found: string[]) => unknown]

export class AdvisedOperator {
  readonly cluster: TestCluster
  /** Every finding that `doctor` has printed. */
  readonly seen: Diagnosis[] = []
  /** The nodes whose machines no longer exist. */
  readonly gone = new Set<string>()
  /** The options with which a node is started, in place of its configuration file. */
  readonly options = new Map<string, Partial<NodeOptions>>()
  readonly #transcript: string[] = []
  #clients = 0

  constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  get transcript(): string {
    return this.#transcript.join('\n')
  }

  start(name: string): void {
    expect(this.gone, `${name} cannot be started\n${this.transcript}`).not.toContain(name)
    this.cluster.machine(name).start({ allowAdmin: true, ...this.options.get(name) })
  }

  kill(name: string): Machine {
    const machine = this.cluster.machine(name)
    if (machine.process.alive) machine.crash({ powerLoss: false })
    return machine
  }

  async restart(name: string, change: Partial<NodeOptions> = {}): Promise<void> {
    this.options.set(name, { ...this.options.get(name), ...change })
    this.kill(name)
    this.start(name)
    await this.cluster.run(PAUSE_MS)
  }

  readonly connect: CliContext['connect'] = (endpoints, options) => {
    this.#clients += 1
    const { time, hub } = this.cluster
    const random = createSeededRandom(this.#clients)
    const network = hub.networkFor(`client${this.#clients}`)
    const runtime = { clock: time.clock, timers: time.timers, random, network }
    return connectFromHere({}, endpoints, { codec: anyCodec, ...options, runtime })
  }

  get endpoints(): string[] {
    return this.cluster.machines.map(({ place }) => clientAddress(place))
  }

  /** Types a command line at a terminal, and confirms if the command asks. Calls `meanwhile` with the output so far, while the command runs. */
  async type(
    line: string,
    meanwhile?: (out: string) => Promise<void>,
  ): Promise<{ readonly code: number; readonly out: string }> {
    let [out, err] = ['', '']
    const context: CliContext = {
      out: (text) => (out += text),
      outBytes: (bytes) => (out += Buffer.from(bytes).toString()),
      drainOutput: async () => true,
      err: (text) => (err += text),
      prompt: async () => 'y',
      input: async () => Buffer.alloc(0),
      inputChunks: async function* () {},
      signal: new AbortController().signal,
      launch: {},
      screen: { inIsTerminal: true, outIsTerminal: false, errIsTerminal: true, columns: 120, rows: 24 },
      connect: this.connect,
    }
    const running = run([...line.split(' ').slice(1), '--endpoints', this.endpoints.join()], context)
    // Some commands pause on the real clock, so the event loop must turn while virtual time passes.
    let code: number | null = null
    for (let ms = 0; code === null && ms < COMMAND_MS_MAX; ms += 10) {
      await this.cluster.run(10)
      await meanwhile?.(out)
      code = await Promise.race([running, nextTurn(null)])
    }
    this.#transcript.push(`$ ${line}`, ...(code === 0 || err === '' ? [] : [err]))
    return { code: code ?? expect.unreachable(`"${line}" does not end\n${this.transcript}`), out }
  }

  /** Runs a command line that must succeed. */
  async succeed(line: string): Promise<string> {
    const { code, out } = await this.type(line)
    expect(code, `${this.transcript}\n${out}`).toBe(0)
    return out
  }

  async findings(): Promise<Diagnosis[]> {
    const { out } = await this.type('quorate doctor -o json')
    expect(out, this.transcript).not.toBe('')
    const { findings } = JSON.parse(out) as { findings: Diagnosis[] }
    this.seen.push(...findings)
    for (const { what, means, do: advice } of findings)
      this.#transcript.push(`  ${what} | ${means} | ${advice}`)
    return findings
  }

  /**
   * Follows one finding after another until `doctor` has none: that of `check` if there is one, and otherwise the first. Of the
   * alternatives in an advice, the operator takes the one that matches `choice`, and otherwise the first.
   */
  async followAdvice(check: string, choice?: RegExp): Promise<void> {
    let hasChosen = choice === undefined
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const findings = await this.findings()
      const finding = findings.find((one) => one.check === check) ?? findings[0]
      if (finding === undefined)
        return expect(hasChosen, `no advice matches ${choice}\n${this.transcript}`).toBe(true)
      const alternatives = finding.do.split('; ')
      const chosen = alternatives.find((one) => choice?.test(one))
      hasChosen ||= chosen !== undefined
      await this.#follow(chosen ?? alternatives[0] ?? '')
      await this.cluster.run(PAUSE_MS)
    }
    expect.unreachable(`the advice leads in a circle\n${this.transcript}`)
  }

  async #follow(advice: string): Promise<void> {
    const commands = /(?:^|: )(quorate .*)/.exec(advice)?.[1]?.split(' && ') ?? []
    const steps = this.#manualSteps().filter(([words]) => words.test(advice))
    expect(steps.length + commands.length, `"${advice}" names no step`).toBeGreaterThan(0)
    for (const [words, act] of steps) await act(...(words.exec(advice) ?? []).slice(1))
    for (const command of commands) await this.succeed(command)
  }

  /** The steps that are no `quorate` command, by the words that ask for them. */
  #manualSteps(): Step[] {
    const { cluster } = this
    const each =
      (act: (name: string, detail: string) => unknown) =>
      async (names = '', detail = ''): Promise<void> => {
        for (const name of names.split(', ')) await act(name, detail)
      }
    const step = (words: string, act: Step[1]): Step => [new RegExp(words), act]
    return [
      step('^wait[: ]', () => cluster.run(WAIT_MS)),
      step(
        `\\bstart ${NAMES} with (?:its|their) data director`,
        each((name) => this.start(name)),
      ),
      step(
        `\\bstart ${NAMES} on an empty data directory`,
        each((name) => this.#startEmpty(name)),
      ),
      step(
        String.raw`^(in another zone)?.*start (a|\d) new nodes? with --join (\S+)`,
        (zone, count, addresses = '') =>
          this.#join(Number(count) || 1, addresses.split(','), zone !== undefined),
      ),
      step('wait until it has served for ten seconds', () => cluster.run(10_000)),
      step(
        `restart ${NAMES}(?: one at a time)?$`,
        each((name) => this.restart(name)),
      ),
      step(
        String.raw`^restart ${NAMES} one at a time with --replace-after (\S+)`,
        each((name, after) =>
          this.restart(name, {
            settings: { ...cluster.options.settings, replaceAfterMs: parseDuration(after) },
          }),
        ),
      ),
      step(
        `^upgrade ${NAMES}`,
        each((name) => this.restart(name, { settings: cluster.options.settings })),
      ),
      step(String.raw`^free (\S+) (\S+) on the disk of ${NAMES}`, (amount, unit = '', name = '') => {
        cluster.machine(name).disk.capacityBytes += Math.round(Number(amount) * 1024 ** UNITS.indexOf(unit))
      }),
      step(
        `^(?:relieve|repair) the disk of ${NAMES}`,
        each((name) => {
          cluster.machine(name).disk.syncLatencyMs = [1, 1]
          return cluster.run(WAIT_MS)
        }),
      ),
      step(
        `^synchronize the clock of ${NAMES}`,
        each((name) => (cluster.machine(name).process.wallOffsetMs = 0)),
      ),
      step('^repair the network between|^make n\\d+:7400 reachable from this machine', () => cluster.heal()),
    ]
  }

  #startEmpty(name: string): void {
    this.kill(name).wipe()
    this.start(name)
  }

  async #join(count: number, join: readonly string[], isInNewZone: boolean): Promise<void> {
    const { cluster } = this
    for (let added = 0; added < count; added += 1) {
      const machine = cluster.extra(`n${cluster.machines.length + 1}`)
      const { name } = machine
      cluster.machines.push(machine)
      this.options.set(name, { bootstrap: [], join, ...(isInNewZone && { labels: { zone: name } }) })
      this.start(name)
      await cluster.until(`${name} has joined`, () => machine.status()?.state === 'serving')
    }
  }
}
