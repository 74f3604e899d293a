// Named runs that follow a fixed script of steps (trial/script.ts). These runs also measure the impact on clients, so their nodes use the
// default settings and plain loopback ports.
import type { Violation } from '../../shared/check/violation.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { type ClusterOptions, QuorateCluster } from '../store/quorate-cluster.ts'
import { compareReplicas } from '../store/quorate-replicas.ts'
import { serveCommand } from '../store/quorate-serve.ts'
import { quorateStore } from '../store/quorate.ts'
import type { ScriptContext, ScriptedLoad } from '../trial/script.ts'
import { type FlagTable, reproduceCommand, trialFlags, type Values } from '../../shared/command-line/flags.ts'
import { delayFlags, delaysOf } from './delay-flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { EXIT_CODES, runOnce } from './run.ts'

/** Generous, because a node must read its log before it serves, and the machine may be busy. */
export const SERVED_TIMEOUT_MS = 60_000

export interface Scenario extends ClusterOptions {
  /** The number of machines, including machines that join later. */
  readonly nodes: number
  /** The number of machines still running after the last step. Default: all. */
  readonly survivors?: number
  readonly clients: number
  /** The names of each machine's ports in addition to `client` and `peer`. */
  readonly extraPorts?: readonly string[]
  /** Fills the machines' disks before their first start. */
  prepare?(machines: readonly Machine[]): void
  /** Starts the clients. Called once all bootstrap nodes respond and every shard is served. */
  start(context: ScriptContext, cluster: QuorateCluster): Promise<ScriptedLoad>
}

export interface Scripted<Table extends FlagTable> extends Omit<NamedRun<Table>, 'run'> {
  scenario(values: Values<Table>): Scenario
}

export function scriptedRun<Table extends FlagTable>(scripted: Scripted<Table>): NamedRun {
  const { name } = scripted
  return {
    ...scripted,
    flags: { ...scripted.flags, ...delayFlags, ...trialFlags },
    run: async (values: Values<Table> & Values<typeof delayFlags & typeof trialFlags>) => {
      const scenario = scripted.scenario(values)
      const { nodes, clients, bootstrapNodes = nodes } = scenario
      const store = quorateStore()
      const verdict = await runOnce({
        store: {
          ...store,
          ports: [...store.ports, ...(scenario.extraPorts ?? [])],
          command: (machine, machines) => serveCommand(machine, machines.slice(0, bootstrapNodes), scenario),
          settle: (machines, timeoutMs) => compareStates(machines, scenario, timeoutMs),
        },
        workloads: [],
        nemeses: [],
        script: {
          name,
          bootstrapNodes,
          prepare: (machines) => scenario.prepare?.(machines),
          start: async (context) => {
            const cluster = new QuorateCluster(context.machines, scenario)
            await cluster.waitUntilServed(SERVED_TIMEOUT_MS)
            return scenario.start(context, cluster)
          },
        },
        nodes,
        clients,
        // The script takes as long as its steps do, and each step has its own time limit.
        lengthMs: 0,
        recoveryMsMax: Infinity,
        seed: values.seed,
        repeat: reproduceCommand(values, name),
        delays: delaysOf(values),
        out: values.out,
      })
      return EXIT_CODES[verdict]
    },
  }
}

/** Waits until the replicas of each group reach the same index, and returns a violation for each difference in their state. */
async function compareStates(
  machines: readonly Machine[],
  scenario: Scenario,
  timeoutMs: number,
): Promise<readonly Violation[]> {
  const cluster = new QuorateCluster(machines, scenario)
  const hashes = await compareReplicas(cluster, scenario.survivors ?? scenario.nodes, timeoutMs)
  await cluster.close()
  printLine(`state hashes compared ${hashes.compared}`)
  return hashes.violations
}
