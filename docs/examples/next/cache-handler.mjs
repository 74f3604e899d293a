import { connect } from 'quorate'
import { createCacheHandler } from 'quorate/next'

const cache = await connect({ lazy: true, consistency: 'lease', nearCacheBytes: 64 * 2 ** 20 })

export default createCacheHandler(cache)
