// The entry point for running programs. A runner holds what outlives a run: the Lua engine and the texts of scripts.
import { LuaEngine } from '@quorate/lua'
import {
  decodeProgram,
  encodeProgramReply,
  ErrorReply,
  type ProgramBody,
  type ProgramReply,
} from '@quorate/protocol'
import { NO_LOOKUPS, type ProgramHost, type ProgramOutcome } from '../host.ts'
import { BODY_BYTES_PER_WORK } from '../work-limit.ts'
import { ScriptLru } from '../scripts/script-lru.ts'
import { ProgramExecution } from './execution.ts'
import { ProgramLane, type LaneOutcome, type LaneSharing, type BodyAt } from './lane.ts'

/** The size of the script cache (32 MiB). An evicted script costs its next caller one extra round trip. */
const SCRIPTS_BYTES_MAX = 33_554_432

/** Lets read-only programs with one host share a draft, so that they look each row up once. */
export interface ReadLane {
  /** Set by the runner. Invariant: another program follows only if the last one was complete and `mayShareDraft`. */
  last: ProgramExecution | null
}

/** All ways to run a program yield after about every 5 ms of work, and while they wait for rows. To abandon a run, call the generator's `return`. */
export class ProgramRunner {
  readonly #deps: { readonly engine: LuaEngine; readonly scripts: ScriptLru }

  /** For `hasRoom`, see `LuaEngine`. */
  constructor(hasRoom?: (bytes: number) => boolean) {
    this.#deps = { engine: new LuaEngine(hasRoom), scripts: new ScriptLru(SCRIPTS_BYTES_MAX) }
  }

  /** Runs a program at a leader. It never throws, because no body and no stored value may stop a node. */
  *run(body: Uint8Array, host: ProgramHost, lane?: ReadLane): Generator<void, ProgramOutcome> {
    const bodyWork = body.length / BODY_BYTES_PER_WORK
    let execution: ProgramExecution | undefined
    try {
      execution = new ProgramExecution(this.#deps, decodeProgram(body), host, 'leader', lane?.last)
      if (lane !== undefined) lane.last = execution
      const {
        reply,
        effects,
        events,
        removesFirst,
        work,
        blocks,
        isComplete = false,
        lookups = NO_LOOKUPS,
      } = yield* execution.run()
      const outcome = {
        reply: encodeProgramReply(reply),
        effects,
        events,
        removesFirst,
        work: work + bodyWork,
        isComplete,
        lookups,
      }
      return blocks === undefined ? outcome : { ...outcome, blocks }
    } catch (cause) {
      const error = new ErrorReply(
        `ERR the leader could not run the command: ${String(cause)}; nothing was done`,
      )
      return {
        reply: encodeProgramReply({ type: 'failed', error }),
        effects: [],
        removesFirst: false,
        work: (execution?.work ?? 0) + bodyWork,
      }
    }
  }

  /** Runs the first programs of a bundle together. Returns only the wasted work if one of them cannot run, which `run` then reports. */
  *runLane(bodyAt: BodyAt, sharing: LaneSharing, host: ProgramHost): Generator<void, LaneOutcome | number> {
    const lane = new ProgramLane(this.#deps, bodyAt, host)
    try {
      const outcome = yield* lane.run(sharing)
      // A program with too many events must not cost the others theirs.
      const hasLostEvents = (host.enabledEvents ?? 0) !== 0 && outcome.events === undefined
      return hasLostEvents && outcome.results.length > 1 ? lane.work : outcome
    } catch {
      return lane.work
    }
  }

  /** Runs a program at the Redis port. No shard waits for it, so it is `tooLarge` only if a single command needs a large program. Exceptions of the host propagate. */
  runAtPort(body: ProgramBody, host: ProgramHost): Generator<void, ProgramOutcome<ProgramReply>> {
    return new ProgramExecution(this.#deps, body, host, 'port').run()
  }

  /** Returns the error with which a script fails to compile, or null. */
  checkScript(sha: string, source: Buffer): string | null {
    return this.#deps.engine.check(sha, source)
  }
}
