// Two web servers, one session. With Express, write `app.use(session(...))`; the middleware also works without Express.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'quorate'
import { QuorateSessionStore } from 'quorate/express-session'
import session from 'express-session'

const cache = await connect(process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400', { lazy: true })

async function startServer() {
  const withSession = session({
    secret: 'keep this out of the source',
    resave: false,
    saveUninitialized: false,
    store: new QuorateSessionStore(cache),
    cookie: { maxAge: 600_000 },
  })
  const server = createServer((request, response) =>
    withSession(request, response, (error) => {
      // While the cluster is away, the request has no session.
      if (error) {
        console.error(error)
        response.statusCode = 503
        response.end()
        return
      }
      request.session.visits = (request.session.visits ?? 0) + 1
      response.end(`visit ${request.session.visits}`)
    }),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { url: `http://127.0.0.1:${server.address().port}/`, server }
}

const servers = [await startServer(), await startServer()]
let cookie = ''
for (const { url } of [...servers, ...servers]) {
  const response = await fetch(url, { headers: { cookie } })
  cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie
  console.log(await response.text())
}

for (const { server } of servers) {
  server.close()
  server.closeAllConnections()
}
await cache.close()

// Prints:
// visit 1
// visit 2
// visit 3
// visit 4
