// Stands in for your database: PUT /TOPIC stores a headline, and GET /TOPIC returns it.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const headlines = new Map()

async function answer(request, response) {
  console.log(request.method, request.url)
  if (request.method === 'PUT') headlines.set(request.url, await text(request))
  response.end(headlines.get(request.url) ?? 'No news yet')
}

createServer((request, response) => void answer(request, response).catch(() => response.destroy())).listen(
  process.env.CMS_PORT ?? 4000,
  '127.0.0.1',
)
