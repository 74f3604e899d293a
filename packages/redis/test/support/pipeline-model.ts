// Answers the inline commands of one connection one after the other, as Redis does. An error is only its code.

/** The scripts that the model knows. They have no spaces, at which the model splits a command. */
export const scripts = {
  copy: "return(redis.call('set',KEYS[2],redis.call('get',KEYS[1])or'0'))",
  fail: "redis.call('set',KEYS[1],'lost')redis.call('publish','lost','')error()",
  createAndPublish: "redis.call('set',KEYS[1],1)return(redis.call('publish','news',ARGV[1]))",
  publish: "return(redis.call('publish','news',ARGV[1]))",
} as const

const NIL = '$-1'

export class PipelineModel {
  readonly #strings = new Map<string, number>()
  readonly #isPlainPort: boolean
  #database = '0'
  #queue: (readonly string[])[] | null = null
  #replies = 'ON'

  constructor(isPlainPort: boolean) {
    this.#isPlainPort = isPlainPort
  }

  /** Returns the lines of the reply. Each channel has one subscriber, and no collection is used twice. */
  answer(line: string): string[] {
    const words = line.replaceAll('"', '').split(' ')
    if (words[0] === 'CLIENT') {
      this.#replies = words[2] ?? ''
      return this.#replies === 'ON' ? ['+OK'] : []
    }
    const reply = this.#queueOrRun(words)
    const isSent = this.#replies === 'ON'
    if (this.#replies === 'SKIP') this.#replies = 'ON'
    return isSent ? reply : []
  }

  #queueOrRun(words: readonly string[]): string[] {
    const queue = this.#queue
    if (queue === null) return this.#run(words)
    if (words[0] !== 'EXEC') {
      queue.push(words)
      return [words[0] === 'UNKNOWN' ? '-ERR' : '+QUEUED']
    }
    this.#queue = null
    if (queue.some(([name]) => name === 'UNKNOWN')) return ['-EXECABORT']
    const tags = new Set(queue.flatMap((one) => /\{.\}/.exec(one.join(' '))?.[0] ?? []))
    if (!this.#isPlainPort && tags.size > 1) return ['-CROSSSLOT']
    return [`*${queue.length}`, ...queue.flatMap((one) => this.#run(one))]
  }

  #run([name, first = '', ...rest]: readonly string[]): string[] {
    const old = this.#get(first)
    switch (name) {
      case 'MULTI':
        this.#queue = []
        return ['+OK']
      case 'SELECT':
        this.#database = first
        return ['+OK']
      case 'PING':
        return ['+PONG']
      case 'GET':
        return [String(old ?? NIL)]
      case 'MGET':
        return ['*2', ...[first, ...rest].map((key) => String(this.#get(key) ?? NIL))]
      case 'STRLEN':
        return [`:${String(old ?? '').length}`]
      case 'LLEN':
        return [old === undefined ? ':0' : '-WRONGTYPE']
      case 'SET':
      case 'GETSET':
        this.#set(first, Number(rest[0]))
        return [name === 'SET' ? '+OK' : String(old ?? NIL)]
      case 'INCR':
        this.#set(first, (old ?? 0) + 1)
        return [`:${(old ?? 0) + 1}`]
      case 'DEL':
        return [`:${Number(this.#strings.delete(`${this.#database} ${first}`))}`]
      case 'EVAL':
        if (first !== scripts.copy) return [first === scripts.fail ? '-ERR' : ':1']
        this.#set(rest[2] ?? '', this.#get(rest[1] ?? '') ?? 0)
        return ['+OK']
      default:
        return [name === 'UNKNOWN' ? '-ERR' : ':1']
    }
  }

  #get(key: string): number | undefined {
    return this.#strings.get(`${this.#database} ${key}`)
  }

  #set(key: string, value: number): void {
    this.#strings.set(`${this.#database} ${key}`, value)
  }
}
