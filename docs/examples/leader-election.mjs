// One of many processes does the work. A real `work` runs until its `signal` is aborted, and sends its `token` with each write.
import { connect } from 'quorate'

const cache = await connect(process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400')
const stop = new AbortController()
await cache.lead('example:leader', work, { signal: stop.signal })
await cache.close()

function work({ token }) {
  console.log('leading, with a token:', token > 0)
  stop.abort()
}

// Prints:
// leading, with a token: true
