import { describe, expect, test } from 'vitest'
import { type EventOwner, UNTRACED, VirtualTime } from '../../src/index.ts'

/** A chain of promise callbacks that ends with `last`. */
async function chain(last: () => void): Promise<void> {
  for (let round = 0; round < 100; round++) await Promise.resolve()
  last()
}

describe('events', () => {
  test('events run in order of time, and in order of creation at the same time', async () => {
    const time = new VirtualTime()
    const seen: string[] = []
    const note = (name: string) => (): void => void seen.push(`${name} ${time.nowMs}`)
    time.timers.after(20, note('d'))
    time.timers.after(10, note('a'))
    time.timers.endOfTurn(note('now'))
    time.timers.after(10, note('b'))
    time.timers.after(10, note('c')).cancel()
    await time.run(100)
    expect(seen).toEqual(['now 0', 'a 10', 'b 10', 'd 20'])
    expect(time.nowMs).toBe(100)
    expect(time.clock.monotonicMs()).toBe(100)
  })

  test('an event runs only after all promise callbacks of the previous event, even at the same instant', async () => {
    const time = new VirtualTime()
    const seen: string[] = []
    time.timers.after(1, () => void chain(() => seen.push('promises')))
    time.timers.after(1, () => seen.push('next'))
    await time.run(10)
    expect(seen).toEqual(['promises', 'next'])
  })

  test('a timer never fires before its delay has passed, however small the delay is', async () => {
    const time = new VirtualTime()
    const early: number[] = []
    for (let delay = 0; delay < 1; delay += 0.001) {
      const from = time.nowMs
      time.timers.after(delay, () => {
        if (time.nowMs < from + delay || (delay > 0 && time.nowMs === from)) early.push(delay)
      })
      await time.run(0.3)
    }
    expect(early).toEqual([])
  })

  test('events of a dead process never run, and events of a paused process run when they are released', async () => {
    const time = new VirtualTime()
    const seen: string[] = []
    const dead: EventOwner = { name: 'dead', alive: false, defer: () => false }
    let paused = true
    const sleeper: EventOwner = {
      name: 'sleeper',
      alive: true,
      defer: (event) => {
        if (paused) time.schedule(50, dead, UNTRACED, () => {})
        if (paused) time.timers.after(50, () => time.release(event))
        return paused
      },
    }
    time.schedule(1, dead, 'timer', () => seen.push('dead'))
    time.schedule(1, sleeper, 'timer', () => seen.push(`sleeper ${time.nowMs}`))
    expect([time.armed(), time.armed(dead), time.armed(sleeper)]).toEqual([2, 1, 1])
    await time.run(10)
    paused = false
    await time.run(100)
    expect(seen).toEqual(['sleeper 50'])
  })

  test('events are reported to the trace before they run, unless they are marked UNTRACED', async () => {
    const reported: unknown[][] = []
    const time = new VirtualTime({ event: (...event) => reported.push(event) })
    const owner: EventOwner = { name: 'n1', alive: true, defer: () => false }
    time.schedule(2, owner, 'frame', () => time.arrived(owner, 'inner', 8), 7)
    time.schedule(3, owner, UNTRACED, () => {})
    await time.run(10)
    expect(reported).toEqual([
      [2, 'n1', 'frame', 7],
      [2, 'n1', 'inner', 8],
    ])
  })
})

describe('run', () => {
  test('run stops at the event that makes its condition true, and returns false if its time runs out', async () => {
    const time = new VirtualTime()
    let count = 0
    const tick = (): void => {
      count += 1
      time.timers.after(10, tick)
    }
    tick()
    expect(await time.run(1_000, () => count === 4)).toBe(true)
    expect([time.nowMs, count]).toEqual([30, 4])
    expect(await time.run(15, () => count === 6)).toBe(false)
    expect([time.nowMs, count]).toEqual([45, 5])
    expect(await time.run(0, () => true)).toBe(true)
  })

  test('run checks an expensive condition only at the given interval and at the end', async () => {
    const time = new VirtualTime()
    for (let at = 1; at <= 100; at += 1) time.timers.after(at, () => {})
    const checkedAt: number[] = []
    expect(await time.run(95, () => checkedAt.push(time.nowMs) === 0, 20)).toBe(false)
    expect(checkedAt).toEqual([0, 20, 40, 60, 80, 95])
  })

  test('run(Infinity) stops at the last event', async () => {
    const time = new VirtualTime()
    time.timers.after(70, () => {})
    await time.run(Infinity)
    expect(time.nowMs).toBe(70)
  })

  test('two runs can be in progress at the same time, and each ends at its own time', async () => {
    const time = new VirtualTime()
    const ends: string[] = []
    for (const at of [10, 20, 30]) time.timers.after(at, () => {})
    await Promise.all(
      [30, 10].map((budgetMs) => time.run(budgetMs).then(() => ends.push(`${budgetMs} ${time.nowMs}`))),
    )
    expect(ends).toEqual(['10 10', '30 30'])
  })

  test('run rejects with the error that an event throws', async () => {
    const time = new VirtualTime()
    time.timers.after(1, () => {
      throw new Error('broken')
    })
    await expect(time.run(10)).rejects.toThrow('broken')
  })

  test('run rejects if events keep coming without time advancing', async () => {
    const time = new VirtualTime()
    const again = (): void => time.timers.endOfTurn(again)
    again()
    await expect(time.run(10)).rejects.toThrow('virtual time is stuck')
  }, 30_000)
})

describe('waiting for promises', () => {
  test('until advances time as far as a promise needs, and rejects when its budget runs out', async () => {
    const time = new VirtualTime()
    const after = (ms: number): Promise<number> =>
      new Promise((resolve) => void time.timers.after(ms, () => resolve(ms)))
    expect(await time.until(after(500))).toBe(500)
    expect(time.nowMs).toBe(500)
    await expect(time.until(Promise.reject(new Error('refused')))).rejects.toThrow('refused')
    await expect(time.until(after(500), 400)).rejects.toThrow('within 400 ms')
  })

  test('with autoAdvance, a promise can be awaited directly, and one event runs in each turn', async () => {
    const time = new VirtualTime().autoAdvance()
    const seen: string[] = []
    setImmediate(() => seen.push('turn'))
    for (const name of ['a', 'b'])
      await new Promise<void>((resolve) => {
        time.timers.after(1_000, () => {
          seen.push(name)
          resolve()
        })
      })
    expect(seen).toEqual(['turn', 'a', 'b'])
    expect(time.nowMs).toBe(2_000)
  })
})
