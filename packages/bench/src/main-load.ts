// `main-load` is a load process. Its parent gives it one order at a time, over the channel of `fork`.
import process from 'node:process'
import type { Answer, Order } from './load/load-process.ts'
import { Loader } from './load/loader.ts'

const loader = new Loader()
const answer = (message: Answer): void => void process.send?.(message)

process.on('disconnect', () => process.exit(1))
process.on('message', ({ method, given }: Order) => {
  const called = Reflect.apply(loader[method], loader, given) as Promise<unknown>
  called.then(
    (value) => answer({ value }),
    (error: unknown) => answer({ error: String(error) }),
  )
})
