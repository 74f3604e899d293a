// `main-load` is the entry point of a load process. The parent sends it one request at a time over the IPC channel of `fork`.
import process from 'node:process'
import type { LoaderResponse, LoaderRequest } from './load/load-process.ts'
import { LoadGenerator } from './load/load-generator.ts'

const loader = new LoadGenerator()
const answer = (message: LoaderResponse): void => void process.send?.(message)

process.on('disconnect', () => process.exit(1))
process.on('message', ({ method, given }: LoaderRequest) => {
  const called = Reflect.apply(loader[method], loader, given) as Promise<unknown>
  called.then(
    (value) => answer({ value }),
    (error: unknown) => answer({ error: String(error) }),
  )
})
