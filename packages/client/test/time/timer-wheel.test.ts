// Compares the wheel with a model: every alarm that is set rings once, in time and in order, and a cancelled one never does.
import { VirtualTime } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { WHEEL_STEP_MS } from '../../src/limits.ts'
import { type Alarm, type AlarmStep, TimerWheel } from '../../src/time/timer-wheel.ts'

class TestAlarm implements Alarm<TestAlarm> {
  step: AlarmStep<TestAlarm> | null = null
  previous: TestAlarm | null = null
  next: TestAlarm | null = null
  readonly name: number
  constructor(name: number) {
    this.name = name
  }
}

const ALARMS = 6
const action = fc.oneof(
  fc.record({ type: fc.constant('set' as const), alarm: fc.nat(ALARMS - 1), afterMs: fc.nat(40) }),
  fc.record({ type: fc.constant('cancel' as const), alarm: fc.nat(ALARMS - 1) }),
)
type Action = typeof action extends fc.Arbitrary<infer One> ? One : never
/** The actions of one moment, and the time since the last one. */
const moment = fc.record({ waitMs: fc.nat(20), actions: fc.array(action, { maxLength: 6 }) })

test('the timer wheel behaves like a list of alarms, even if callbacks set, move or cancel alarms', async () => {
  const property = fc.property(
    fc.array(moment, { maxLength: 12 }),
    fc.array(fc.array(action, { maxLength: 3 }), { maxLength: 8 }),
    async (moments, insideRings) => {
      const time = new VirtualTime()
      const alarms = Array.from({ length: ALARMS }, (_, name) => new TestAlarm(name))
      /** The step at which each alarm has to ring, in the order in which they were set. */
      const model = new Map<TestAlarm, number>()
      const rung: number[] = []
      const isSet = (): string => names(model.keys())
      const perform = (actions: readonly Action[]): void => {
        for (const one of actions) {
          const alarm = alarms[one.alarm]
          if (alarm === undefined) continue
          if (one.type === 'cancel') {
            wheel.cancel(alarm)
            model.delete(alarm)
            continue
          }
          const step = Math.ceil((time.nowMs + one.afterMs) / WHEEL_STEP_MS)
          wheel.set(alarm, time.nowMs + one.afterMs)
          if (model.get(alarm) === step) continue
          model.delete(alarm)
          model.set(alarm, step)
        }
        expect(names(wheel.alarms())).toBe(isSet())
      }
      const wheel = new TimerWheel<TestAlarm>(time.clock, time.timers, (alarm) => {
        const step = model.get(alarm)
        if (step === undefined) throw new Error(`alarm ${alarm.name} was not set`)
        expect(step * WHEEL_STEP_MS).toBeLessThanOrEqual(time.nowMs)
        expect(time.nowMs).toBeLessThanOrEqual((step + 1) * WHEEL_STEP_MS)
        // Alarms of the same step ring in the order in which they were set.
        const first = [...model].find(([, other]) => other === Math.min(...model.values()))
        expect(first?.[0]).toBe(alarm)
        model.delete(alarm)
        rung.push(alarm.name)
        expect(alarm.step).toBeNull()
        perform(insideRings.shift() ?? [])
      })
      for (const { waitMs, actions } of moments) {
        await time.run(waitMs)
        perform(actions)
        await time.run(0)
        // The process must stay alive exactly as long as an alarm is set.
        expect(time.armed() > 0).toBe(model.size > 0)
      }
      await time.run(1_000)
      expect(isSet()).toBe('')
      expect(wheel.alarms()).toEqual([])
    },
  )
  await fc.assert(property, { numRuns: 300 })
})

test('the callback of an alarm sees the other alarms that are due in the same step, and can cancel them', async () => {
  const time = new VirtualTime()
  const [one, two, three] = [new TestAlarm(1), new TestAlarm(2), new TestAlarm(3)]
  const seen: string[] = []
  const wheel = new TimerWheel<TestAlarm>(time.clock, time.timers, (alarm) => {
    seen.push(`${alarm.name}: ${names(wheel.alarms())}`)
    if (alarm === one) wheel.cancel(two)
  })
  for (const alarm of [one, two, three]) wheel.set(alarm, time.nowMs + 10)
  await time.run(20)
  expect(seen).toEqual(['1: 2 3', '3: '])
})

test('an alarm that a callback sets for the current step still fires if the step’s last alarm is cancelled', async () => {
  const time = new VirtualTime()
  const [one, two] = [new TestAlarm(1), new TestAlarm(2)]
  const rung: number[] = []
  const wheel = new TimerWheel<TestAlarm>(time.clock, time.timers, (alarm) => {
    rung.push(alarm.name)
    if (rung.length > 1) return
    wheel.set(alarm, time.nowMs)
    wheel.cancel(two)
  })
  wheel.set(one, time.nowMs + 8)
  wheel.set(two, time.nowMs + 8)
  await time.run(20)
  expect(rung).toEqual([1, 1])
})

test('operations with pauses between them share one timer, which lets an idle process exit', async () => {
  const time = new VirtualTime()
  let armed = 0
  const after: typeof time.timers.after = (delayMs, callback) => {
    armed += 1
    return time.timers.after(delayMs, callback)
  }
  const wheel = new TimerWheel<TestAlarm>(time.clock, { ...time.timers, after }, () => {})
  for (let operation = 0; operation < 5; operation += 1) {
    const alarm = new TestAlarm(operation)
    wheel.set(alarm, time.nowMs + 1_000)
    await time.run(1)
    expect(time.armed()).toBe(1)
    wheel.cancel(alarm)
    await time.run(10)
    expect(time.armed()).toBe(0)
  }
  expect(armed).toBe(1)
})

test('the wheel cancels its idle timer if the runtime has no other way to let the process exit', () => {
  const time = new VirtualTime()
  const after: typeof time.timers.after = (delayMs, callback) => {
    const timer = time.timers.after(delayMs, callback)
    return { cancel: () => timer.cancel() }
  }
  const wheel = new TimerWheel<TestAlarm>(time.clock, { ...time.timers, after }, () => {})
  const alarm = new TestAlarm(1)
  wheel.set(alarm, time.nowMs + 1_000)
  wheel.cancel(alarm)
  expect(time.armed()).toBe(0)
})

function names(alarms: Iterable<TestAlarm>): string {
  return [...alarms]
    .map(({ name }) => name)
    .toSorted((left, right) => left - right)
    .join(' ')
}
