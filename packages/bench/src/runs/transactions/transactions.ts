// Measures transfers between accounts with `transaction`, in turns with `stm()` of the package `etcd3` on three etcd members
// (docs/contributing/performance.md, "Transactions"). All clients run in this process.
//
// The run fails if a transfer fails, or if the balances after a load are not those of the acknowledged transfers.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import {
  amount,
  checkRun,
  count,
  etcd,
  type NamedRun,
  optional,
  printLine,
  progress,
  text,
} from '@quorate/harness'
import { backgroundCpuLoad } from '../../host.ts'
import { beginProfile, endProfile, PROFILE_EXTENSION } from '../../profile/recorder.ts'
import { summariseProfiles } from '../../profile/summarise.ts'
import { queryProbe } from '../../quorate/cluster.ts'
import { startEtcd } from '../../systems/etcd.ts'
import { DEFAULT_SHARDS, startCluster } from '../../systems/quorate.ts'
import type { System } from '../../systems/system.ts'
import { choose } from '../list-flags.ts'
import { formatQuantity, formatStats } from '../stat.ts'
import { connectEtcdBank } from './etcd-bank.ts'
import { type Bank, TransferLedger, type TransferLoad } from './ledger.ts'
import { connectQuorateBank } from './quorate-bank.ts'
import {
  BANK_SYSTEMS,
  type BankSystem,
  measureRound,
  rateOf,
  type Side,
  statsOfRounds,
  type TransferRound,
} from './rounds.ts'

const PROFILE_LINES = 25
/** The largest load. It sets the size of each bank, and warms up the compilers fastest. */
const LARGEST: TransferLoad = { callers: 50, clients: 5, accounts: 10_000 }
/** `target` is the wanted multiple of etcd's rate. */
const LOADS = {
  '50-among-10000': { ...LARGEST, target: 6 },
  '50-among-10': { ...LARGEST, accounts: 10, target: 10 },
  '1-among-10000': { callers: 1, clients: 1, accounts: 10_000, target: 2.5 },
  '1-among-10': { callers: 1, clients: 1, accounts: 10, target: 2.5 },
} as const
const LOAD_NAMES = Object.keys(LOADS) as (keyof typeof LOADS)[]

export const transactionBenchmark: NamedRun = checkRun({
  name: 'transactions',
  about: "measure transfers with `transaction` as a multiple of etcd3's stm() on three etcd members",
  flags: {
    systems: text('comma-separated systems', BANK_SYSTEMS.join()),
    loads: text('comma-separated loads: so many callers among so many accounts', LOAD_NAMES.join()),
    settle: amount('seconds of load on each system before the first round', 20),
    rounds: count('rounds of each load, after one that is not counted; medians are reported', 5),
    seconds: amount('length of a round on each system', 2),
    profile: optional(text("directory for CPU profiles of Quorate's nodes and clients in an extra round")),
    seed: count('seed of the transfers', 1),
  },
  packages: { ...etcd.packages },
  check: async (values, directory) => {
    const { settle, rounds, seconds, profile, seed } = values
    const names = choose('--systems', values.systems, BANK_SYSTEMS)
    const loads = choose('--loads', values.loads, LOAD_NAMES)
    const background = await backgroundCpuLoad()
    if (background !== null) printLine(`background CPU load at the start: ${Math.round(background * 100)} %`)
    const systems: System[] = []
    const banks: Bank[] = []
    const sides: Side[] = []
    const violations: string[] = []
    try {
      for (const name of names) {
        const system = await startSystem(name, directory, profile !== undefined)
        systems.push(system)
        const bank = await connectBank(name, system)
        banks.push(bank)
        const ledger = new TransferLedger(bank, LARGEST.accounts, seed)
        await ledger.openAccounts()
        sides.push({ name, system, ledger })
      }
      for (const side of sides) await measureRound(side, LARGEST, settle)
      for (const label of loads) {
        const load = LOADS[label]
        const measured = await roundsInTurns(sides, load, rounds, seconds)
        printLine(`\n${formatStats(label, statsOfRounds(measured, load.target))}\n`)
        for (const side of sides) {
          if (profile !== undefined && side.name === 'quorate')
            await profileRound(side, load, seconds, path.join(profile, label))
          violations.push(...(await side.ledger.audit()).map((found) => `${side.name}, ${label}: ${found}`))
        }
      }
    } finally {
      await Promise.allSettled(banks.map((bank) => bank.close()))
      await Promise.all(systems.map((system) => system.kill()))
    }
    return violations
  },
})

function startSystem(name: BankSystem, directory: string, isProfiled: boolean): Promise<System> {
  if (name === 'etcd') return startEtcd(directory, {})
  return startCluster({ shards: DEFAULT_SHARDS, directory, ...(isProfiled ? { probe: 'samples' } : {}) })
}

function connectBank(name: BankSystem, { machines }: System): Promise<Bank> {
  const endpoints = machines.map((machine) => machine.address('client').listen)
  return (name === 'etcd' ? connectEtcdBank : connectQuorateBank)(endpoints, LARGEST.clients)
}

/** Every second round reverses the order of the systems. Round 0 only warms up the code of this load. */
async function roundsInTurns(
  sides: readonly Side[],
  load: TransferLoad,
  rounds: number,
  seconds: number,
): Promise<Map<BankSystem, TransferRound[]>> {
  const turns = sides.map((side) => ({ side, measured: [] as TransferRound[] }))
  for (let round = 0; round <= rounds; round += 1)
    for (const { side, measured } of round % 2 === 0 ? turns : turns.toReversed()) {
      const result = await measureRound(side, load, seconds)
      if (round === 0) continue
      measured.push(result)
      progress(`round ${round}, ${side.name}: ${formatQuantity(rateOf(result), '/s')}`)
    }
  return new Map(turns.map(({ side, measured }) => [side.name, measured]))
}

/** The profiler slows the processes down, so its round is not among the measured rounds. */
async function profileRound(side: Side, load: TransferLoad, seconds: number, folder: string): Promise<void> {
  const { machines } = side.system
  const save = (name: string, profile: unknown): void =>
    writeFileSync(path.join(folder, `${name}${PROFILE_EXTENSION}`), JSON.stringify(profile))
  mkdirSync(folder, { recursive: true })
  for (const machine of machines) await queryProbe(machine, 'beginProfile')
  await beginProfile()
  await measureRound(side, load, seconds)
  save('client', await endProfile())
  for (const machine of machines) save(machine.name, await queryProbe(machine, 'endProfile'))
  printLine(`${summariseProfiles(folder, PROFILE_LINES)}\n`)
}
