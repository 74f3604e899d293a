// The parent's handle on a child process of a benchmark, which runs main-child.ts.
import { RpcChildProcess } from '@quorate/harness'

export type ChildRole = 'counted' | 'greedy' | 'load' | 'near' | 'steady'

export class BenchChild<Command extends { readonly do: string }, Answer> extends RpcChildProcess<
  Command,
  Answer
> {
  readonly #role: ChildRole

  constructor(role: ChildRole, environment?: Readonly<Record<string, string>>) {
    super(new URL('main-child.ts', import.meta.url), environment)
    this.#role = role
  }

  override request(command: Command): Promise<Answer> {
    return super.request({ ...command, role: this.#role })
  }
}
