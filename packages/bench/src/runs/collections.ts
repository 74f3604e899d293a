// Measures the CPU time of commands on small and on large collections. The commands run as programs on entries in memory, so that the
// constant costs of the network and the log do not hide how the cost grows.
//
// The run fails if 1,000,000 members cost over three times as much as 10,000.
import {
  decodeProgramReply,
  encodeProgram,
  ErrorReply,
  type ProgramHost,
  ProgramRunner,
} from '@quorate/commands'
import { checkRun, type NamedRun, percentile, toggle } from '@quorate/harness'
import { type ProgramEntry, slotOf } from '@quorate/protocol'
import { ResultTable } from './result-table.ts'

const SIZES = [10, 10_000, 1_000_000] as const
const RATIO_MAX = 3
const ROUNDS = 7
const ROUND_PROGRAMS = 1000
/** The number of members added per command. It is small enough to stay within the limit on the pages that one command may read. */
const FILL_MEMBERS = 3000
const KEY = 'key'

type Words = readonly (string | number)[]

interface Workload {
  /** Returns the commands that add these members. */
  readonly fill: (members: readonly number[]) => Words[]
  /** Builders for the measured commands. Each receives an existing member, and its command barely changes the collection's size. */
  readonly commands: readonly ((member: number, size: number) => Words)[]
}

const workloads: readonly Workload[] = [
  {
    fill: (members) => [['HSET', KEY, ...members.flatMap((member) => [`m${member}`, member])]],
    commands: [
      (member) => ['HGET', KEY, `m${member}`],
      (member, size) => ['HSET', KEY, `m${member}`, randomBelow(size)],
    ],
  },
  {
    fill: (members) => [['ZADD', KEY, ...members.flatMap((member) => [member, `m${member}`])]],
    commands: [
      (member) => ['ZRANK', KEY, `m${member}`],
      (member) => ['ZRANGEBYSCORE', KEY, member, '+inf', 'LIMIT', 0, 10],
      (member, size) => ['ZADD', KEY, randomBelow(size), `m${member}`],
    ],
  },
  {
    fill: (members) => [['RPUSH', KEY, ...members]],
    commands: [(member) => ['LINDEX', KEY, member], () => ['RPOPLPUSH', KEY, KEY]],
  },
]

const streamWorkload: Workload = {
  fill: (members) => members.map((member) => ['XADD', KEY, '*', 'job', member]),
  commands: [(member, size) => ['XADD', KEY, 'MAXLEN', '~', size, '*', 'job', member]],
}

const randomBelow = (end: number): number => Math.floor(Math.random() * end)
const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')

const programOf = (commands: readonly Words[]): Uint8Array =>
  encodeProgram({
    isTransaction: true,
    commands: commands.map((words) => ({
      database: 0,
      argv: words.map((word) => Buffer.from(String(word))),
    })),
  })

class BenchSlot implements ProgramHost {
  readonly now = Date.now()
  readonly slot = slotOf(Buffer.from(KEY))
  readonly isReadOnly = false
  readonly collectionBytesMax = Infinity
  readonly pageBytes = 2048
  readonly random = Math.random
  readonly may = (): boolean => true
  readonly receivers = (): number => 0
  readonly #entries = new Map<string, ProgramEntry>()
  readonly #runner = new ProgramRunner()

  read(key: Uint8Array): ProgramEntry | null {
    return this.#entries.get(nameOf(key)) ?? null
  }

  /** Runs a program and applies its effects. Throws if a command fails. */
  run(body: Uint8Array): void {
    const run = this.#runner.run(body, this)
    let step = run.next()
    while (step.done !== true) step = run.next()
    const reply = decodeProgramReply(step.value.reply)
    const failure = reply.type === 'ran' ? reply.replies.find((each) => each instanceof ErrorReply) : reply
    if (failure !== undefined) throw new Error(`a program failed: ${JSON.stringify(failure)}`)
    for (const effect of step.value.effects) {
      if (effect.op === 'put')
        this.#entries.set(nameOf(effect.key), {
          value: effect.value,
          version: 1,
          expiresAt: 0,
          pinned: false,
        })
      else if (effect.op === 'delete') this.#entries.delete(nameOf(effect.key))
    }
  }
}

function filledSlot({ fill }: Workload, size: number): BenchSlot {
  const slot = new BenchSlot()
  for (let from = 0; from < size; from += FILL_MEMBERS)
    slot.run(
      programOf(
        fill(Array.from({ length: Math.min(FILL_MEMBERS, size - from) }, (_, index) => from + index)),
      ),
    )
  return slot
}

/** Returns microseconds of CPU time for each program. */
function measureRound(slot: BenchSlot, command: () => Words): number {
  const bodies = Array.from({ length: ROUND_PROGRAMS }, () => programOf([command()]))
  const before = process.cpuUsage()
  for (const body of bodies) slot.run(body)
  const { user, system } = process.cpuUsage(before)
  return (user + system) / ROUND_PROGRAMS
}

export const collectionBenchmark: NamedRun = checkRun({
  name: 'collections',
  about: 'measure the CPU time of commands on collections with up to 1,000,000 members',
  flags: { streams: toggle('measure XADD too; filling the stream takes a million commands') },
  check: async ({ streams }) => {
    const violations: string[] = []
    const table = new ResultTable(['command', ...SIZES.map((size) => size.toLocaleString('en')), 'ratio'])
    for (const workload of streams ? [...workloads, streamWorkload] : workloads) {
      const slots = SIZES.map((size) => ({ size, slot: filledSlot(workload, size) }))
      for (const command of workload.commands) {
        // The sizes take turns, so that other load on the machine affects them alike.
        const rounds = Array.from({ length: ROUNDS }, () =>
          slots.map(({ size, slot }) => measureRound(slot, () => command(randomBelow(size), size))),
        )
        const [tiny = 0, small = 0, large = 0] = SIZES.map((_, index) =>
          percentile(
            rounds.map((round) => round[index] ?? 0),
            0.5,
          ),
        )
        const name = String(command(0, 1)[0])
        table.add(name, ...[tiny, small, large, large / small].map((figure) => figure.toFixed(1)))
        if (large > RATIO_MAX * small)
          violations.push(`${name} costs more than ${RATIO_MAX} times as much on the largest collection`)
      }
    }
    table.print('µs, by members')
    return violations
  },
})
