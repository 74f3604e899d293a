// Keeps one core busy, until it is killed or its parent has gone (runs/starvation.ts).
import process from 'node:process'
import { setImmediate as nextTurn } from 'node:timers/promises'

const SLICE_MS = 100

while (process.connected) {
  const endsAt = performance.now() + SLICE_MS
  while (performance.now() < endsAt);
  await nextTurn()
}
