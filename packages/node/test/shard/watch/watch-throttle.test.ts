import { describe, expect, it } from 'vitest'
import { WatchThrottle } from '../../../src/shard/watch/throttle.ts'

/** A node whose time passes only in `pass` and `wave`. */
class FakeNode {
  readonly #pace: WatchThrottle
  readonly #endOfTurn: (() => void)[] = []
  #timer: { readonly ms: number; readonly fire: () => void } | null = null
  #now = 0
  #busyMs = 0

  constructor() {
    this.#pace = new WatchThrottle({
      now: () => this.#now,
      effort: { busyMs: () => this.#busyMs },
      timers: {
        after: (ms, fire) => {
          this.#timer = { ms, fire }
          return { cancel: () => void (this.#timer = null) }
        },
      },
      turn: { at: (_phase, work) => void this.#endOfTurn.push(work) },
    })
    this.wave(0)
  }

  /** `load` is the fraction of time in which the node is busy. */
  pass(ms: number, load: number): void {
    this.#now += ms
    this.#busyMs += ms * load
  }

  wave(ms: number): void {
    this.#pace.wave(() => this.pass(ms, 1))
  }

  /** Lets two feeds ask for a wave, and returns after how many ms both got it. */
  pause(load: number): number {
    const requestedAt = this.#now
    const feeds = [(): void => {}, (): void => {}]
    for (const feed of feeds) this.#pace.soon(feed)
    while (this.#timer !== null) {
      this.pass(this.#timer.ms, load)
      this.#timer.fire()
    }
    expect(this.#endOfTurn.splice(0)).toEqual(feeds)
    return this.#now - requestedAt
  }
}

describe('pauses between waves to watchers', () => {
  it.each([
    { node: 'an idle node', before: 0.1, waveMs: 20, after: 0.1, pauseMs: 20 },
    { node: 'an idle node with very many watchers', before: 0.1, waveMs: 200, after: 0.1, pauseMs: 200 },
    { node: 'a busy node', before: 0.8, waveMs: 20, after: 0.8, pauseMs: 640 },
    { node: 'a busy node with very many watchers', before: 0.8, waveMs: 60, after: 0.8, pauseMs: 1_000 },
    { node: 'a busy node with one watcher', before: 0.8, waveMs: 0.02, after: 0.8, pauseMs: 0 },
    { node: 'a node whose load has just ended', before: 0.8, waveMs: 20, after: 0, pauseMs: 50 },
    { node: 'a node whose load has just begun', before: 0, waveMs: 100, after: 0.5, pauseMs: 1_000 },
  ])('after a wave to its watchers, $node pauses for $pauseMs ms', ({ before, waveMs, after, pauseMs }) => {
    const node = new FakeNode()
    node.pass(100, before)
    node.wave(waveMs)
    expect(node.pause(after)).toBe(pauseMs)
  })

  it('a busy node adds up the waves of several feeds to compute its pause', () => {
    const node = new FakeNode()
    node.pass(100, 0.8)
    node.wave(5)
    node.wave(5)
    expect(node.pause(0.8)).toBe(320)
  })
})
