// Trial runs: `quorate-harness run` with a user-selected workload and nemeses, and its presets.
import { rerunInNamespaces } from '../../shared/os/enter-namespaces.ts'
import type { Workload } from '../../shared/workload/workload.ts'
import { workloads } from '../../shared/workload/workloads.ts'
import { nemeses, nemesesAndFaults } from '../../shared/nemesis/nemeses.ts'
import type { Nemesis } from '../../shared/nemesis/fault.ts'
import { swarmFaults } from '../../shared/nemesis/faults.ts'
import { HarnessUsageError, UnsupportedEnvironmentError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { quorateStore } from '../store/quorate.ts'
import type { Store } from '../../shared/store/store.ts'
import { stores } from '../store/stores.ts'
import type { Verdict } from '../trial/result.ts'
import { resolvePlugins } from '../../shared/command-line/resolve-plugin.ts'
import {
  count,
  duration,
  type FlagTable,
  installFlag,
  location,
  optional,
  reproduceCommand,
  text,
  toggle,
  trialFlags,
  type Values,
} from '../../shared/command-line/flags.ts'
import { delayFlags, delaysOf } from './delay-flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { ensurePackages } from '../../shared/os/debian-package.ts'
import { EXIT_CODES, runOnce } from './run.ts'

const NODES = 3
/** Presets allow more time for recovery than a plain `run`, because they have more clients. */
const PRESET_RECOVERY_SECONDS = 30

const nearFlag = toggle('give half of the clients a near cache, and inject faults into them')

const flags = {
  workload: text('workloads to run: names from `list`, or modules (./mine.mjs)', 'register'),
  nemesis: text('faults to inject: names from `list`, none or all', 'crash'),
  system: text('the store to test', 'quorate'),
  nodes: optional(count('number of machines (default: 3, or as many as the nemeses need)', NODES, 1, 9)),
  clients: count('clients per workload', 8, 1, 1_000),
  time: duration('s', count('duration in seconds', 60, 5, 86_400)),
  recovery: duration(
    's',
    count('seconds allowed from healing a fault until all keys are available', 15, 1, 600),
  ),
  near: nearFlag,
  ...delayFlags,
  ...trialFlags,
  install: installFlag,
}

interface Trial {
  /** Comma-separated names or module paths, in the same format as the flags. */
  readonly workload: string
  readonly nemesis: string
  /** The duration in seconds. */
  readonly time: number
  readonly store: Store
  /**
   * For a run that tests the harness itself, the verdict that it must reach to pass: `illegal` if the harness is expected to find a bug.
   */
  readonly expected?: Verdict
  /** If set, even root gets proxies instead of namespaces, so that the run needs no Debian package. */
  readonly isUnprivileged?: true
}

type Settings = Pick<
  Values<typeof flags>,
  'nodes' | 'clients' | 'recovery' | 'near' | keyof typeof delayFlags | 'seed' | 'out' | 'install'
>

/** `quorate-harness run` without a name. */
export const customTrial: NamedRun = {
  name: 'run',
  about: 'run one test; exit code 0: ok, 1: violation or invalid run, 3: undecided',
  flags,
  run: async (values: Values<typeof flags>) => {
    const [store, ...others] = await resolvePlugins('system', values.system, stores)
    if (store === undefined || others.length > 0) throw new HarnessUsageError('--system takes one system')
    return runWithNemeses({ ...values, store }, values, reproduceCommand(values))
  },
}

export interface Preset<Table extends FlagTable> extends Omit<NamedRun<Table>, 'run'> {
  /** Overrides the defaults of 3 nodes, 4 shards and 16 clients. */
  readonly size?: { readonly nodes?: number; readonly shards?: number; readonly clients?: number }
  /** The default of `--out`, instead of a temporary directory. */
  readonly out?: string
  /** Describes the trial. The store under test defaults to the current build of Quorate. */
  trial(values: Values<Table> & { readonly shards: number }): Omit<Trial, 'store'> & Partial<Trial>
}

export function presetRun<Table extends FlagTable>(preset: Preset<Table>): NamedRun {
  const { nodes = NODES, shards = 4, clients = 16 } = preset.size ?? {}
  const shared = {
    nodes: count('number of machines', nodes, 1, 9),
    shards: count('number of shards', shards),
    clients: count('clients per workload', clients),
    time: optional({ ...flags.time, about: "duration in seconds, instead of the preset's own" }),
    near: nearFlag,
    ...delayFlags,
    ...trialFlags,
    ...(preset.out !== undefined && { out: location('output directory', preset.out) }),
    install: installFlag,
  }
  return {
    ...preset,
    flags: { ...preset.flags, ...shared },
    run: (values: Values<Table> & Values<typeof shared>) => {
      const trial = { store: quorateStore({ shards: values.shards }), ...preset.trial(values) }
      const settings = { ...values, recovery: PRESET_RECOVERY_SECONDS }
      return runWithNemeses(
        { ...trial, time: values.time ?? trial.time },
        settings,
        reproduceCommand(values, preset.name),
      )
    },
  }
}

/** Runs the trial, in its own Linux namespaces if possible. Resolves with the exit code. */
async function runWithNemeses(trial: Trial, settings: Settings, repeat: string): Promise<number> {
  const { store, expected } = trial
  const { clients, seed, install } = settings
  const loads = await resolvePlugins('workload', trial.workload, workloads)
  const faults = await findNemeses(trial.nemesis)
  refuseSimulated(loads, faults)
  if (trial.isUnprivileged !== true) {
    ensurePackages([store, ...faults], install)
    const code = await rerunInNamespaces([], install)
    if (code !== null) return code
  }
  const verdict = await runOnce({
    store,
    workloads: loads,
    nemeses: faults,
    nodes: settings.nodes ?? Math.max(NODES, ...faults.map(({ nodesMin = NODES }) => nodesMin)),
    clients,
    hasNearCaches: settings.near,
    lengthMs: trial.time * 1_000,
    seed,
    repeat,
    recoveryMsMax: settings.recovery * 1_000,
    delays: delaysOf(settings),
    out: settings.out,
  })
  if (expected === undefined) return EXIT_CODES[verdict]
  const isExpected = verdict === expected
  printLine(
    `verdict of the control: ${isExpected ? `ok, it is ${expected}` : `failed, expected ${expected}`}`,
  )
  return isExpected ? 0 : 1
}

/** Throws an error that names the simulator's command if a workload or fault exists only there. */
function refuseSimulated(loads: readonly Workload[], faults: readonly Nemesis[]): void {
  const advice = 'runs only in the simulator; type: npm run sim -- --seeds 1..3'
  for (const { name, needs = [] } of loads)
    if (needs.includes('simulated-ports')) throw new HarnessUsageError(`${name} ${advice} --workload ${name}`)
  const name = faults.find(({ abilities }) => abilities?.includes('simulation'))?.name
  if (name === undefined) return
  throw new UnsupportedEnvironmentError(
    swarmFaults.includes(name)
      ? `${name} ${advice} --faults ${name}`
      : `${name} runs only in the simulator, with a flag or a schedule; type: npm run sim -- --help`,
  )
}

async function findNemeses(list: string): Promise<readonly Nemesis[]> {
  if (list === 'none') return []
  return list === 'all' ? nemeses : resolvePlugins('nemesis', list, nemesesAndFaults)
}
