// The first start of a trial's nodes.
import { messageOf } from '@quorate/runtime'
import type { Machine } from '../../shared/lab/machine.ts'
import { StartError } from '../../shared/os/errors.ts'

/** Starts the nodes and waits for `isServed`. Throws a `StartError` as soon as a node exits, or if `isServed` resolves with false. */
export async function startNodes(
  machines: readonly Machine[],
  isServed: () => Promise<boolean>,
): Promise<void> {
  for (const machine of machines) machine.start()
  const exits = machines.map((machine) =>
    machine.ended().then(
      (code) => ({ machine, cause: code === null ? 'a signal ended it' : `it exited with code ${code}` }),
      (error: unknown) => ({ machine, cause: messageOf(error) }),
    ),
  )
  const first = await Promise.race([isServed(), ...exits])
  if (first === true) return
  if (first === false) {
    const logs = machines.map((machine) => machine.describeLog())
    throw new StartError(['the nodes run, but the store did not become available', ...logs].join('\n'))
  }
  throw new StartError(
    `${first.machine.name} could not start: ${first.cause}\n${first.machine.describeLog()}`,
  )
}
